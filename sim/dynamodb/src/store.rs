//! Injects a request's faults between the endpoint and its node. The endpoint has no code for them: it treats them as it would in production.
//!
//! Faults that only change the answer are in `session`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use parking_lot::{Mutex, MutexGuard};
use stormglass_dynamodb::Error;
use stormglass_dynamodb::store::{
    Address, Cut, Effect, NodeStore, Page, Pending, Range, Returned, Store, Stored, Token, Transacted, Write,
};
use stormglass_node::access::Need;
use stormglass_node::client::{Change, Cursor, Start};
use stormglass_node::metadata::TableDefinition;
use stormglass_node::tables;

use crate::faults::FaultKind;
use crate::injector::Injector;

pub(crate) struct FaultyStore {
    pub(crate) node: NodeStore,
    pub(crate) injector: Arc<Mutex<Injector>>,
}

fn position(range: &Range<'_>, key: &Bytes, item: &[u8]) -> Option<Bytes> {
    let Some(index) = &range.index else { return Some(key.clone()) };
    if range.keys.as_ref().is_some_and(|(from, until)| key < from || (!until.is_empty() && key >= until)) {
        return None;
    }
    let attributes = index.iter().map(|attribute| (attribute.name.as_str(), attribute.kind as u8));
    Some(tables::position(&tables::indexed(item, attributes)?, key))
}

impl FaultyStore {
    fn injector(&self) -> MutexGuard<'_, Injector> {
        self.injector.lock()
    }

    /// Admits writes, and returns what their keys have before them.
    async fn prepare(&self, writes: &[Write]) -> Result<Vec<(Write, Stored)>, Error> {
        writes.iter().try_for_each(|write| self.injector().admit(&write.address))?;
        let mut all = Vec::new();
        for write in writes.iter().filter(|write| write.effect != Effect::Keep) {
            self.injector().attempt.pass(FaultKind::is_deferral)?;
            self.injector().dirty.insert(write.address.table.clone());
            all.push((write.clone(), self.node.get(&write.address, true).await?));
        }
        Ok(all)
    }

    fn applied(&self, writes: Vec<(Write, Stored)>) {
        for (write, before) in writes {
            let after = if let Effect::Put(item) = write.effect { Some(item) } else { None };
            self.injector().note_write(write.address, before, after);
        }
    }

    /// Undoes the seed's number of recent writes in a page, or all of them if those do not change it.
    fn lag(&self, range: &Range<'_>, page: &mut Page) {
        let kind = if range.index.is_some() { FaultKind::IndexLag } else { FaultKind::StaleRead };
        let mut injector = self.injector();
        let writes: Vec<_> = injector.recent.iter().rev().filter(|write| write.address.table == range.table).collect();
        if writes.is_empty() || !injector.attempt.eligible.contains(&kind) {
            return;
        }
        let without = |count: usize| {
            let earlier = writes[..count].iter().map(|write| (&write.address.key, &write.before));
            with_earlier_items(range, page, &earlier.collect())
        };
        let differs = |stale: &Page| !stale.rows.iter().map(|row| &row.1).eq(page.rows.iter().map(|row| &row.1));
        let stale = [injector.extent(writes.len()), writes.len()].into_iter().map(without).find(differs);
        if let Some(stale) = stale
            && injector.misses(kind, range.is_consistent)
        {
            *page = stale;
        }
    }
}

/// The page as a replica would have it whose keys still have these items.
fn with_earlier_items(range: &Range<'_>, page: &Page, earlier: &BTreeMap<&Bytes, &Stored>) -> Page {
    let (from, until) = match (&page.next, range.is_descending) {
        (None, _) => (&range.from, &range.until),
        (Some(next), true) => (next, &range.until),
        (Some(next), false) => (&range.from, next),
    };
    let unchanged = page.rows.iter().filter(|(key, ..)| !earlier.contains_key(key)).cloned();
    let restored =
        earlier.iter().filter_map(|(&key, &stored)| stored.clone().map(|(item, version)| (key.clone(), item, version)));
    let placed = unchanged.chain(restored).filter_map(|row| Some((position(range, &row.0, &row.1)?, row)));
    let sorted: BTreeMap<_, _> = placed.filter(|(at, _)| at >= from && (until.is_empty() || at < until)).collect();
    let mut rows: Vec<_> = sorted.into_values().collect();
    if range.is_descending {
        rows.reverse();
    }
    Page { rows, next: page.next.clone() }
}

impl Store for FaultyStore {
    fn now_micros(&self) -> u64 {
        let injector = self.injector();
        if injector.shows_date { injector.date.as_micros() as u64 } else { self.node.now_micros() }
    }

    fn agreed_micros(&self) -> BoxFuture<'_, u64> {
        Box::pin(async {
            let mut injector = self.injector();
            injector.has_used_date = true;
            injector.date.as_micros() as u64
        })
    }

    fn is_late(&self) -> bool {
        self.node.is_late() || self.injector().attempt.struck.contains(&FaultKind::ShortPage)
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
        self.injector().key_names.extend(table.key.iter().map(|attribute| attribute.name.clone()));
        self.node.define(name, table, has_feed)
    }

    fn drop_table<'a>(&'a self, name: &'a str) -> Pending<'a, ()> {
        self.injector().recent.retain(|write| write.address.table != name);
        self.injector().creating.remove(name);
        self.node.drop_table(name)
    }

    fn archive_table<'a>(&'a self, name: &'a str, archive: TableDefinition) -> Pending<'a, bool> {
        self.injector().recent.retain(|write| write.address.table != name);
        self.injector().creating.remove(name);
        self.node.archive_table(name, archive)
    }

    fn unbuilt_indexes<'a>(&'a self, table: &'a str) -> Pending<'a, Vec<String>> {
        self.node.unbuilt_indexes(table)
    }

    fn get<'a>(&'a self, address: &'a Address, is_consistent: bool) -> Pending<'a, Stored> {
        Box::pin(async move {
            self.injector().admit(address)?;
            let current = self.node.get(address, is_consistent).await?;
            let mut injector = self.injector();
            let earlier = injector.earlier(address, &current);
            Ok(earlier.filter(|_| injector.misses(FaultKind::StaleRead, is_consistent)).unwrap_or(current))
        })
    }

    fn get_together<'a>(&'a self, addresses: &'a [Address]) -> Pending<'a, Vec<Option<Bytes>>> {
        Box::pin(async move {
            addresses.iter().try_for_each(|address| self.injector().admit(address))?;
            self.node.get_together(addresses).await
        })
    }

    fn page<'a>(&'a self, range: &'a Range<'a>) -> Pending<'a, Page> {
        Box::pin(async move {
            self.injector().admit_table(range.table)?;
            let mut page = self.node.page(range).await?;
            self.lag(range, &mut page);
            let mut injector = self.injector();
            injector.attempt.searched_table = Some(range.table.to_string());
            let rows = page.rows.len().min(range.limit);
            if rows > 1 && injector.attempt.strikes(FaultKind::ShortPage) {
                page.rows.truncate(injector.extent(rows - 1));
                // A late request answers with the rows that it has, whatever the boundary.
                page.next = Some(Bytes::new());
            }
            Ok(page)
        })
    }

    fn write(&self, write: Write) -> Pending<'_, Result<(), Stored>> {
        Box::pin(async move {
            if matches!(write.effect, Effect::Expire(_)) && !self.injector().attempt.strikes(FaultKind::Expiry) {
                return Ok(Ok(()));
            }
            let prepared = self.prepare(std::slice::from_ref(&write)).await?;
            Ok(self.node.write(write).await?.map(|()| self.applied(prepared)))
        })
    }

    fn change<'a>(
        &'a self,
        address: &'a Address,
        change: Bytes,
        returned: Returned,
    ) -> Pending<'a, Result<Option<Bytes>, Stored>> {
        self.node.change(address, change, returned)
    }

    fn transact(&self, writes: Vec<Write>, token: Option<Token>) -> Pending<'_, Transacted> {
        Box::pin(async move {
            let prepared = self.prepare(&writes).await?;
            let alias = |(name, digest): Token| (self.injector().token(&name).alias.to_string().into(), digest);
            let ended = self.node.transact(writes, token.clone().map(alias)).await?;
            if ended == Transacted::Committed {
                self.applied(prepared);
            }
            if let (Some((name, _)), Transacted::Committed | Transacted::Replayed) = (token, &ended) {
                self.injector().token(&name).is_committed = true;
            }
            Ok(ended)
        })
    }

    fn evaluates_changes(&self) -> bool {
        // Stale reads are made from the items of recent writes, so the endpoint must compute those.
        false
    }

    fn cut_feed<'a>(&'a self, table: &'a str) -> Pending<'a, Cut> {
        self.node.cut_feed(table)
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
