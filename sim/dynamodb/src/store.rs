//! Injects a request's faults between the endpoint and its node. The endpoint has no code for them: it treats them as it would in production.
//!
//! A stale read returns an item as it was before the writes of the last second, so it returns only what was committed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use engine::world::Rng;
use futures_util::future::BoxFuture;
use stormglass_dynamodb::store::{
    Address, Effect, NodeStore, Page, Pending, Range, Store, Stored, Token, Transacted, Write,
};
use stormglass_dynamodb::{Error, ErrorKind};
use stormglass_node::access::Need;
use stormglass_node::client::{Change, Cursor, Start};
use stormglass_node::metadata::TableDefinition;
use stormglass_node::tables;

use crate::faults::FaultKind;

/// For how many requests a write can be missed.
const LAG_REQUESTS: u64 = 50;

/// What the requests of a session share.
pub(crate) struct Injector {
    /// For each recent write: its request, its key, and what that had before.
    undo: Vec<(u64, Address, Stored)>,
    /// The current request.
    request: u64,
    armed: BTreeSet<FaultKind>,
    pub(crate) struck: BTreeSet<FaultKind>,
    /// Whether each key of a batch is throttled.
    throttled: BTreeMap<Address, bool>,
    rng: Rng,
}

impl Injector {
    pub(crate) fn new() -> Self {
        let (armed, struck) = (BTreeSet::new(), BTreeSet::new());
        Self { undo: Vec::new(), request: 0, armed, struck, throttled: BTreeMap::new(), rng: Rng::from_seed(0) }
    }

    pub(crate) fn begin(&mut self, armed: BTreeSet<FaultKind>, rng: Rng) {
        self.request += 1;
        let request = self.request;
        self.undo.retain(|(at, ..)| at + LAG_REQUESTS >= request);
        (self.armed, self.rng) = (armed, rng);
        self.struck.clear();
        self.throttled.clear();
    }

    fn strikes(&mut self, kind: FaultKind) -> bool {
        self.armed.contains(&kind) && (self.struck.insert(kind), true).1
    }

    /// What the keys of a table had before its last few writes.
    fn earlier(&mut self, is_wanted: impl Fn(&Address) -> bool) -> BTreeMap<Bytes, Stored> {
        let writes = Vec::from_iter(self.undo.iter().filter(|(_, address, _)| is_wanted(address)));
        let undone = 1 + self.rng.below(writes.len().max(1) as u64) as usize;
        writes
            .into_iter()
            .rev()
            .take(undone)
            .map(|(_, address, before)| (address.key.clone(), before.clone()))
            .collect()
    }
}

pub(crate) struct FaultyStore {
    pub(crate) node: NodeStore,
    pub(crate) injector: Arc<Mutex<Injector>>,
    pub(crate) is_batch: bool,
}

fn position(range: &Range<'_>, key: &Bytes, item: &[u8]) -> Option<Bytes> {
    let Some(index) = &range.index else { return Some(key.clone()) };
    Some(tables::position(&tables::indexed(item, index.iter().map(|it| (it.name.as_str(), it.kind as u8)))?, key))
}

impl FaultyStore {
    fn injector(&self) -> MutexGuard<'_, Injector> {
        self.injector.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// In a batch, the first key is never left unprocessed, and the second always.
    fn admit(&self, address: Option<&Address>) -> Result<(), Error> {
        let injector = &mut *self.injector();
        let (count, rng) = (injector.throttled.len(), &mut injector.rng);
        let mut is_drawn = |address: &Address| {
            *injector.throttled.entry(address.clone()).or_insert_with(|| count == 1 || (count > 1 && rng.chance(1, 3)))
        };
        let is_left_out = address.filter(|_| self.is_batch).is_some_and(&mut is_drawn);
        if injector.strikes(FaultKind::Throttling) || (is_left_out && injector.strikes(FaultKind::Unprocessed)) {
            let message = "The level of configured provisioned throughput for the table was exceeded. \
                           Consider increasing your provisioning level with the UpdateTable API.";
            return Err(Error::new(ErrorKind::ProvisionedThroughputExceeded, message));
        }
        Ok(())
    }

    /// What the keys have before these writes.
    async fn before(&self, writes: &[Write]) -> Result<Vec<(Address, Stored)>, Error> {
        let mut all = Vec::new();
        for Write { address, .. } in writes.iter().filter(|write| write.effect != Effect::Keep) {
            all.push((address.clone(), self.node.get(address, true).await?));
        }
        Ok(all)
    }

    fn applied(&self, before: Vec<(Address, Stored)>) -> Result<(), Error> {
        let mut injector = self.injector();
        let request = injector.request;
        injector.undo.extend(before.into_iter().map(|(address, stored)| (request, address, stored)));
        match injector.strikes(FaultKind::LostResponse) {
            true => Err(Error::new(ErrorKind::InternalServerError, "Internal server error")),
            false => Ok(()),
        }
    }

    /// The page as a replica that lags would have it.
    fn lag(&self, range: &Range<'_>, page: &mut Page) {
        let kind = if range.index.is_some() { FaultKind::IndexLag } else { FaultKind::StaleRead };
        let mut injector = self.injector();
        let earlier = injector.earlier(|address| address.table == range.table);
        let (from, until) = match (&page.next, range.is_descending) {
            (None, _) => (&range.from, &range.until),
            (Some(next), true) => (next, &range.until),
            (Some(next), false) => (&range.from, next),
        };
        let unchanged = page.rows.iter().filter(|(key, ..)| !earlier.contains_key(key)).cloned();
        let restored = earlier
            .iter()
            .filter_map(|(key, stored)| stored.clone().map(|(item, version)| (key.clone(), item, version)));
        let placed = unchanged.chain(restored).filter_map(|row| Some((position(range, &row.0, &row.1)?, row)));
        let mut rows = Vec::from_iter(
            BTreeMap::from_iter(placed.filter(|(at, _)| at >= from && (until.is_empty() || at < until))).into_values(),
        );
        if range.is_descending {
            rows.reverse();
        }
        if rows != page.rows && injector.strikes(kind) {
            page.rows = rows;
        }
    }
}

impl Store for FaultyStore {
    fn now_micros(&self) -> u64 {
        self.node.now_micros()
    }

    fn agreed_micros(&self) -> BoxFuture<'_, u64> {
        self.node.agreed_micros()
    }

    fn is_late(&self) -> bool {
        self.node.is_late() || self.injector().struck.contains(&FaultKind::ShortPage)
    }

    fn sleep(&self, time: Duration) -> BoxFuture<'_, ()> {
        self.node.sleep(time)
    }

    fn authorize(&self, need: Need<'_>) -> Result<(), Error> {
        self.node.authorize(need)
    }

    fn catch_up(&self) -> Pending<'_, ()> {
        self.node.catch_up()
    }

    fn table(&self, name: &str) -> Option<Arc<TableDefinition>> {
        self.node.table(name)
    }

    fn feed(&self, name: &str) -> Option<u32> {
        self.node.feed(name)
    }

    fn table_names(&self) -> Vec<String> {
        self.node.table_names()
    }

    fn define<'a>(&'a self, name: &'a str, table: TableDefinition, has_feed: Option<bool>) -> Pending<'a, bool> {
        self.node.define(name, table, has_feed)
    }

    fn drop_table<'a>(&'a self, name: &'a str) -> Pending<'a, ()> {
        self.injector().undo.retain(|(_, address, _)| address.table != name);
        self.node.drop_table(name)
    }

    fn unbuilt_indexes<'a>(&'a self, table: &'a str) -> Pending<'a, Vec<String>> {
        self.node.unbuilt_indexes(table)
    }

    fn get<'a>(&'a self, address: &'a Address, is_consistent: bool) -> Pending<'a, Stored> {
        Box::pin(async move {
            self.admit(Some(address))?;
            let now = self.node.get(address, is_consistent).await?;
            let mut injector = self.injector();
            let earlier = injector.earlier(|other| other == address).into_values().next();
            Ok(earlier
                .filter(|earlier| !is_consistent && *earlier != now && injector.strikes(FaultKind::StaleRead))
                .unwrap_or(now))
        })
    }

    fn get_together<'a>(&'a self, addresses: &'a [Address]) -> Pending<'a, Vec<Option<Bytes>>> {
        Box::pin(async move {
            self.admit(None)?;
            if self.injector().strikes(FaultKind::Conflict) {
                return Err(Error::new(ErrorKind::TransactionConflict, ""));
            }
            self.node.get_together(addresses).await
        })
    }

    fn page<'a>(&'a self, range: &'a Range<'a>) -> Pending<'a, Page> {
        Box::pin(async move {
            self.admit(None)?;
            let mut page = self.node.page(range).await?;
            if !range.is_consistent {
                self.lag(range, &mut page);
            }
            let mut injector = self.injector();
            if page.rows.len() > 1 && injector.strikes(FaultKind::ShortPage) {
                page.rows.truncate(injector.rng.within(1..page.rows.len() as u64) as usize);
                // A late request answers with the rows that it has, whatever the boundary.
                page.next = Some(Bytes::new());
            }
            Ok(page)
        })
    }

    fn write(&self, write: Write) -> Pending<'_, Result<(), Stored>> {
        Box::pin(async move {
            self.admit(Some(&write.address))?;
            let before = self.before(std::slice::from_ref(&write)).await?;
            match self.node.write(write).await? {
                Ok(()) => self.applied(before).map(Ok),
                differs => Ok(differs),
            }
        })
    }

    fn transact(&self, writes: Vec<Write>, token: Option<Token>) -> Pending<'_, Transacted> {
        Box::pin(async move {
            self.admit(None)?;
            if self.injector().strikes(FaultKind::Conflict) {
                return Ok(Transacted::Conflict(vec![self.injector().rng.below(writes.len() as u64) as usize]));
            }
            let before = self.before(&writes).await?;
            match self.node.transact(writes, token).await? {
                Transacted::Committed => self.applied(before).map(|()| Transacted::Committed),
                other => Ok(other),
            }
        })
    }

    fn supports(&self, feature: stormglass_node::Feature) -> bool {
        self.node.supports(feature)
    }

    fn feed_ends<'a>(&'a self, table: &'a str) -> Pending<'a, Vec<u64>> {
        self.node.feed_ends(table)
    }

    fn shards(&self) -> usize {
        self.node.shards()
    }

    fn changes<'a>(
        &'a self,
        table: &'a str,
        shard: u16,
        start: Start,
        limit: usize,
    ) -> Pending<'a, (Vec<Change>, Cursor)> {
        self.node.changes(table, shard, start, limit)
    }
}
