//! The store of a node, in any world. Each call is a request of an in-process client, so the node's service admits, authorizes and
//! counts it. A call that was certainly not applied is repeated for a second, because a node may be a moment behind the others.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, World};
use futures_util::future::BoxFuture;
use stormglass_node::access::{Caller, Credential, Need, Origin};
use stormglass_node::client::{
    Change, Client, Condition, Cursor, Events, Expiry, Item, Requirement, Search, Start, Transaction, Watch,
};
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_node::metadata::{Answer, Refused, TableDefinition};
use stormglass_node::metadata::{Command, Request};
use stormglass_node::node::Node;
use stormglass_node::outcome::{self, ErrorCode, Level};
use stormglass_node::tables::index_name;

use super::{Address, Cut, Effect, Page, Pending, Range, Returned, Store, Stored, Token, Transacted, Write};
use crate::error::{Error, ErrorKind, Result};
use crate::table::{Entry, Table};

const TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_FOR: Duration = Duration::from_secs(1);
const POLL: Duration = Duration::from_millis(2);

/// The tables of a cluster, as one request reaches them through the node in this process.
pub struct NodeStore {
    node: Node,
    origin: Origin,
    caller: Caller,
    began: Instant,
    /// Of new tables, instead of the cluster's default.
    pub replication: Option<usize>,
}

/// A read changes nothing, whatever became of it.
fn of_read(error: impl Into<outcome::Error>) -> outcome::Error {
    let error = error.into();
    outcome::Error::not_applied(error.code, error.message)
}

fn level(is_consistent: bool) -> Level {
    if is_consistent { Level::Quorum } else { Level::ONE }
}

impl NodeStore {
    /// For one request of this client.
    ///
    /// # Errors
    ///
    /// The node does not accept its credential.
    pub fn new(node: &Node, origin: Origin) -> Result<Self> {
        let caller = node.authenticate_from(&origin, "dynamodb")?;
        Ok(Self { node: node.clone(), origin, caller, began: node.world().clock().now(), replication: None })
    }

    fn elapsed(&self) -> Duration {
        self.node.world().clock().now().saturating_since(self.began)
    }

    async fn call<T, F>(&self, table: &str, attempt: impl Fn(Client) -> F) -> std::result::Result<T, outcome::Error>
    where
        F: Future<Output = std::result::Result<T, outcome::Error>>,
    {
        let until = (self.elapsed() + RETRY_FOR).min(TIMEOUT / 2);
        let mut pause = POLL;
        loop {
            let Some(left) = TIMEOUT.checked_sub(self.elapsed()).filter(|left| *left > POLL) else {
                return Err(outcome::Error::not_applied(ErrorCode::Timeout, "the request has timed out"));
            };
            match attempt(self.node.client(self.origin.clone(), table).with_timeout(left)).await {
                Err(error) if error.code == ErrorCode::Unavailable && !error.is_unknown() && self.elapsed() < until => {
                }
                result => return result,
            }
            self.sleep(pause).await;
            pause = (2 * pause).min(RETRY_FOR / 10);
        }
    }

    /// The deleted table whose grants apply to an archive.
    fn former_name(&self, archive: &str) -> Option<String> {
        let definition = self.table(archive).filter(|_| TableDefinition::is_archive(archive))?;
        Table::of(archive, &definition).ok()?.former_name().map(str::to_string)
    }

    /// One page of a feed, and the cursor after it.
    async fn watch(&self, table: &str, watch: &Watch, limit: usize) -> Result<(Events, Cursor)> {
        let read = self.call(table, |client| async move {
            let mut watch = watch.clone();
            Ok((client.read_feed(&mut watch, limit).await?, watch.cursor().cloned()))
        });
        let (page, cursor) = read.await?;
        Ok((page, cursor.ok_or_else(|| Error::new(ErrorKind::InternalServerError, "the feed has no cursor"))?))
    }

    /// Returns the positions after all that was committed before this call, and reads a feed at least that far.
    async fn read_committed(&self, table: &str, cursor: &mut Cursor, entries: &mut Vec<Entry>) -> Result<Vec<u64>> {
        let (_, end) = self.watch(table, &Watch::after_barrier(), 1).await?;
        while cursor.positions.iter().zip(&end.positions).any(|(position, end)| position < end) {
            let watch = Watch::new(Start::After(cursor.clone())).without_barrier();
            let (page, next) = self.watch(table, &watch, MAX_SCAN_ROWS).await?;
            *cursor = next;
            for Change { shard, sequence, key, transaction, .. } in page.changes {
                // A shared key would keep the values of its segment in memory.
                entries.push(Entry { shard, sequence, key: Bytes::copy_from_slice(&key), transaction });
            }
        }
        Ok(end.positions)
    }

    /// Sends a request to the metadata group, and waits until this node has applied everything that it has seen or done.
    async fn administer(&self, request: Request) -> std::result::Result<(), outcome::Error> {
        let request = &request;
        let answer = loop {
            let attempt = self.call("", |client| async move { client.admin().metadata(request.clone()).await });
            match attempt.await {
                // One step of a command may time out during an election that the request can outlast.
                Err(error) if error.code == ErrorCode::Timeout && !error.is_unknown() && !self.is_late() => {
                    self.sleep(POLL).await;
                }
                result => break result?,
            }
        };
        let (Answer::Changed { index } | Answer::Documents { applied: index, .. }) = answer else {
            return Ok(());
        };
        while self.node.group().view().status.applied < index {
            if self.elapsed() > TIMEOUT {
                return Err(outcome::Error::unknown(ErrorCode::Timeout, "this node is behind the metadata leader"));
            }
            self.sleep(POLL).await;
        }
        Ok(())
    }
}

impl Store for NodeStore {
    fn now_micros(&self) -> u64 {
        self.node.world().clock().wall().micros
    }

    fn agreed_micros(&self) -> BoxFuture<'_, u64> {
        Box::pin(async { self.node.expiry_time(RETRY_FOR).await.micros })
    }

    fn is_late(&self) -> bool {
        self.elapsed() > TIMEOUT / 2
    }

    fn sleep(&self, time: Duration) -> BoxFuture<'_, ()> {
        let clock = self.node.world().clock();
        Box::pin(clock.sleep_until(clock.now() + time))
    }

    fn authorize(&self, need: Need<'_>) -> Result<()> {
        Ok(self.node.authorize(&self.caller, need, "dynamodb")?)
    }

    fn catch_up(&self) -> Pending<'_, ()> {
        let read = Request::Read { prefix: "rules".to_string(), after: String::new(), stale: false };
        Box::pin(async { Ok(self.administer(read).await.map_err(of_read)?) })
    }

    fn table(&self, name: &str) -> Option<Arc<TableDefinition>> {
        self.node.keyspaces().table(name).cloned()
    }

    fn feed(&self, name: &str) -> Option<u32> {
        let id = self.node.keyspaces().feed(name)?.id()?;
        Some(id.wrapping_add(self.node.group().placement().cluster() as u32))
    }

    fn table_names(&self) -> Vec<String> {
        let catalog = self.node.keyspaces();
        let may_describe = |name: &str| self.caller.may(Need::Describe(name));
        let is_shown = |name: &&str| {
            catalog.table(name).is_some()
                && (may_describe(name) || self.former_name(name).is_some_and(|former| may_describe(&former)))
        };
        catalog.names().filter(is_shown).map(str::to_string).collect()
    }

    fn define<'a>(&'a self, name: &'a str, table: TableDefinition, has_feed: Option<bool>) -> Pending<'a, bool> {
        let command = Command::DefineTable { name: name.to_string(), table, replication: self.replication, has_feed };
        Box::pin(async {
            match self.administer(Request::Change(command)).await {
                Err(error) if error.code == ErrorCode::Conflict && !error.is_unknown() => Ok(false),
                // A table of this name was deleted while the command was on its way.
                Err(error) if error.message == Refused::KeyspaceWasRemoved(name.to_string()).to_string() => {
                    Err(Error::new(ErrorKind::ResourceInUse, error.message))
                }
                result => Ok(result.map(|()| true)?),
            }
        })
    }

    fn drop_table<'a>(&'a self, name: &'a str) -> Pending<'a, ()> {
        Box::pin(async {
            Ok(self.administer(Request::Change(Command::DropKeyspace { name: name.to_string() })).await?)
        })
    }

    fn archive_table<'a>(&'a self, name: &'a str, archive: TableDefinition) -> Pending<'a, bool> {
        let command = Command::ArchiveTable { name: name.to_string(), archive };
        Box::pin(async {
            match self.administer(Request::Change(command)).await {
                Err(error) if error.code == ErrorCode::Conflict && !error.is_unknown() => Ok(false),
                result => Ok(result.map(|()| true)?),
            }
        })
    }

    fn unbuilt_indexes<'a>(&'a self, table: &'a str) -> Pending<'a, Vec<String>> {
        Box::pin(async move {
            let states = self.call(table, |client| async move { client.admin().indexes(table).await.map_err(of_read) });
            let unbuilt = states.await?.into_iter().filter(|state| state.partitions_to_build > 0);
            Ok(unbuilt.map(|state| state.name).collect())
        })
    }

    fn get<'a>(&'a self, Address { table, key }: &'a Address, is_consistent: bool) -> Pending<'a, Stored> {
        Box::pin(async move {
            let read = self.call(table, |client| async move {
                client.entry(key).level(level(is_consistent)).await.map_err(of_read)
            });
            let entry = read.await?;
            Ok(entry.values.into_iter().next().zip(entry.version))
        })
    }

    fn get_together<'a>(&'a self, addresses: &'a [Address]) -> Pending<'a, Vec<Option<Bytes>>> {
        Box::pin(async move {
            let reads =
                &Transaction::new(addresses.iter().map(|address| Item::get(&address.table, address.key.clone())));
            let items = self.call("", |client| async move { client.transact(reads.clone()).await });
            Ok(items.await?.into_iter().map(|item| item.value).collect())
        })
    }

    fn page<'a>(&'a self, range: &'a Range<'a>) -> Pending<'a, Page> {
        Box::pin(async move {
            let from = range.from.clone();
            let until = range.until.clone();
            let search = match &range.index {
                Some(key) => Search::positions(&index_name(key), from, until).among_keys(range.keys.clone()),
                None => Search::keys(from, until),
            };
            let search = &search.descending(range.is_descending);
            let page = self.call(range.table, |client| async move {
                client
                    .search(search.clone())
                    .level(level(range.is_consistent))
                    .limit(range.limit)
                    .page()
                    .await
                    .map_err(of_read)
            });
            let page = page.await?;
            let rows = page.rows.into_iter().map(|row| Some((row.key, row.value, row.version?)));
            Ok(Page { rows: rows.collect::<Option<_>>().ok_or_else(|| Error::corrupt("a page"))?, next: page.next })
        })
    }

    fn write(&self, write: Write) -> Pending<'_, std::result::Result<(), Stored>> {
        Box::pin(async move {
            let Write { address, effect, expected } = &write;
            let changed = self.call(&address.table, |client| async move {
                let value =
                    if let Effect::Put(item) | Effect::Expire(item) = effect { Some(item.clone()) } else { None };
                let expiry = matches!(effect, Effect::Expire(_)).then_some(Expiry::After(Duration::from_millis(1)));
                let condition = expected.map(|version| version.map_or(Condition::Absent, Condition::Version));
                let write = client.write(address.key.clone(), value).condition(condition).expiry(expiry);
                let written = write.level(Level::Quorum).detailed().await;
                match written.current {
                    Some(current) => Ok(Err(current.value.zip(current.version))),
                    None => written.result.map(|_| Ok(())),
                }
            });
            Ok(changed.await?)
        })
    }

    fn change<'a>(
        &'a self,
        Address { table, key }: &'a Address,
        change: Bytes,
        returned: Returned,
    ) -> Pending<'a, std::result::Result<Option<Bytes>, Stored>> {
        Box::pin(async move {
            let change = &change;
            let changed = self
                .call(table, |client| async move { client.change_item(key.clone(), change.clone(), returned).await });
            Ok(changed.await?.map_err(|current| current.value.zip(current.version)))
        })
    }

    fn transact(&self, writes: Vec<Write>, token: Option<Token>) -> Pending<'_, Transacted> {
        let item = |Write { address: Address { table, key }, effect, expected }| {
            let item = match effect {
                Effect::Put(item) | Effect::Expire(item) => Item::put(table, key, item),
                Effect::Delete => Item::delete(table, key),
                Effect::Keep => Item::get(table, key),
                Effect::Change(change) => Item::change_item(table, key, change),
            };
            let requirement = expected.map(|version| version.map_or(Requirement::Absent, Requirement::Version));
            requirement.into_iter().fold(item, Item::when)
        };
        let mut transaction = Transaction::new(writes.into_iter().map(item));
        if let Some((token, digest)) = token {
            transaction = transaction.with_idempotency_key([b"dynamodb:", &token[..]].concat()).for_purpose(digest);
        }
        Box::pin(async move {
            let transaction = &transaction;
            let ended =
                self.call("", |client| async move { client.transact(transaction.clone()).detailed().await }).await?;
            if ended.is_committed {
                return Ok(if ended.is_replay { Transacted::Replayed } else { Transacted::Committed });
            }
            let mut outdated = Vec::new();
            for (place, reason) in ended.items.into_iter().enumerate().filter_map(|(at, item)| Some((at, item.reason?)))
            {
                match reason.code {
                    ErrorCode::ConditionFailed => outdated.push(place),
                    ErrorCode::Conflict => return Ok(Transacted::Conflict(vec![place])),
                    _ => return Err(reason.into()),
                }
            }
            Ok(Transacted::Outdated(outdated))
        })
    }

    fn evaluates_changes(&self) -> bool {
        true
    }

    fn cut_feed<'a>(&'a self, table: &'a str) -> Pending<'a, Cut> {
        Box::pin(async move {
            // A transaction with a change before `cursor` is whole after the first barrier, so only later ones can be split.
            let (_, mut cursor) = self.watch(table, &Watch::new(Start::Now), 1).await?;
            let mut recent = Vec::new();
            let cut = Cut::at(self.read_committed(table, &mut cursor, &mut recent).await?);
            if recent.iter().all(|entry| entry.transaction.is_none()) {
                return Ok(cut);
            }
            // Each transaction in the cut has committed by now, so it is whole after a second barrier.
            self.read_committed(table, &mut cursor, &mut recent).await?;
            Ok(cut.complete(&recent))
        })
    }

    fn shards(&self) -> usize {
        self.node.group().placement().partitions() as usize
    }

    fn changes<'a>(
        &'a self,
        table: &'a str,
        shard: u16,
        start: Start,
        limit: usize,
    ) -> Pending<'a, (Vec<Change>, Cursor)> {
        Box::pin(async move {
            let watch = Watch::new(start).of_shard(shard).without_barrier();
            let (page, cursor) = if let Some(former) = self.former_name(table) {
                // No grant names an archive, so the node reads it for those who may read its table.
                self.authorize(Need::Read(&former))?;
                let node = Self { began: self.began, ..Self::new(&self.node, Credential::Node.into())? };
                node.watch(table, &watch, limit).await?
            } else {
                self.watch(table, &watch, limit).await?
            };
            Ok((page.changes, cursor))
        })
    }
}
