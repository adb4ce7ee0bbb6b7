//! Reads all rows of a keyspace and then its feed, as an application would, and keeps a replica.
//!
//! ```text
//!   each change    follows the last one of its key: a higher version, and that one's value as its old value
//!   at the end     the replica equals the keyspace, and every acknowledged write has come
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::{Change, Client, ItemResult, Search, Start, TransactionId, Watch};
use cluster::coordinator::Failure;
use cluster::metadata::Feed;
use cluster::metadata::command::Command;
use cluster::outcome::{ErrorCode, FailureKind};
use cluster::versioning::Stamp;
use engine::world::Rng;

use super::super::session::{LEVEL, Session, TIMEOUT};
use super::{FINAL_TIMEOUT, keyspaces};
use crate::world::ClientWorld;

/// A write of a committed transaction.
pub(super) struct Acknowledged {
    keyspace: String,
    change: (Bytes, Option<Stamp>),
    transaction: Option<TransactionId>,
    began_micros: u64,
}

impl Acknowledged {
    pub(super) fn of(item: &ItemResult, transaction: Option<TransactionId>, began_micros: u64) -> Self {
        Self { keyspace: item.keyspace.clone(), change: (item.key.clone(), item.version), transaction, began_micros }
    }
}

pub(super) struct Follower {
    keyspace: String,
    retention_micros: u64,
    is_truncated: bool,
    is_disabled_sometimes: bool,
    page_size: usize,
    replica: Replica,
}

struct Replica {
    watch: Watch,
    /// When it had its first cursor.
    began_micros: Option<u64>,
    rows: BTreeMap<Bytes, (Option<Stamp>, Option<String>)>,
    /// Every change, with its transaction.
    changes: BTreeMap<(Bytes, Option<Stamp>), Option<TransactionId>>,
    sequences: BTreeMap<u16, u64>,
}

/// A document, regardless of the migration.
fn content(value: &[u8]) -> String {
    String::from_utf8_lossy(value).replace("\"new\"", "\"old\"")
}

impl Replica {
    fn new() -> Self {
        let (rows, changes, sequences) = Default::default();
        Self { watch: Watch::new(Start::AllRows), began_micros: None, rows, changes, sequences }
    }

    fn apply(&mut self, change: &Change) -> Result<(), String> {
        let version = Some(change.version);
        if self.sequences.insert(change.shard, change.sequence) >= Some(change.sequence) {
            return Err("has a sequence number that does not rise".to_string());
        }
        let later =
            self.changes.range((change.key.clone(), version)..).next().filter(|((key, _), _)| *key == change.key);
        if let Some(((_, later), _)) = later {
            return Err(format!("comes after the version {later:?}"));
        }
        self.changes.insert((change.key.clone(), version), change.transaction);
        match self.rows.get(&change.key) {
            Some((known, _)) if *known >= version => return Ok(()),
            Some((known, value)) if *value != change.old_value.as_deref().map(content) => {
                return Err(format!("does not follow {value:?} of version {known:?}"));
            }
            _ => {}
        }
        self.rows.insert(change.key.clone(), (version, change.value.as_deref().map(content)));
        Ok(())
    }
}

impl Follower {
    pub(super) fn draw(keyspace: usize, is_truncated: bool, rng: &mut Rng) -> Self {
        let retention = if rng.chance(1, 4) { Feed::RETENTION_MIN } else { Feed::RETENTION_DEFAULT };
        Self {
            keyspace: keyspaces()[keyspace].clone(),
            retention_micros: retention.as_micros() as u64,
            is_truncated,
            is_disabled_sometimes: rng.chance(1, 8),
            page_size: if rng.chance(1, 3) { 3 } else { 100 },
            replica: Replica::new(),
        }
    }

    fn is_enabled(&self, session: &Session) -> bool {
        session.catalog().and_then(|catalog| catalog.feed(&self.keyspace)?.retention()).is_some()
    }

    fn command(&self, is_enabled: bool) -> Command {
        Command::SetFeed {
            keyspace: self.keyspace.clone(),
            retention_micros: is_enabled.then_some(self.retention_micros),
        }
    }

    pub(super) async fn enable(&self, session: &mut Session) {
        if !self.is_enabled(session) {
            session.submit(self.command(true)).await;
        }
    }

    pub(super) async fn step(&mut self, session: &mut Session, rng: &mut Rng) {
        if self.is_disabled_sometimes && rng.chance(1, 20) {
            session.submit(self.command(false)).await;
        } else if self.is_enabled(session) {
            // A cursor is good on any node, and as text.
            if let Some(cursor) = self.replica.watch.cursor().filter(|_| rng.chance(1, 4)) {
                self.replica.watch = Watch::new(Start::After(cursor.to_string().parse().expect("it is a cursor")));
            }
            _ = self.read(session, TIMEOUT).await;
        }
    }

    /// Reads a page. Returns whether that was the last.
    async fn read(&mut self, session: &mut Session, timeout: Duration) -> Result<bool, Failure> {
        let (watch, page_size) = (&mut self.replica.watch, self.page_size);
        let page =
            session.in_keyspace(&self.keyspace, async |client| client.watch(watch, page_size, timeout).await).await;
        let page = page.inspect_err(|error| {
            let is_short = self.retention_micros == Feed::RETENTION_MIN.as_micros() as u64 || !session.has_true_clocks;
            if error.code == ErrorCode::CursorExpired && (is_short || self.is_truncated || self.is_disabled_sometimes) {
                self.replica = Replica::new();
            } else if matches!(error.code, ErrorCode::CursorExpired | ErrorCode::InvalidRequest) {
                session.wrong(format_args!("a valid cursor was refused: {}", error.message));
            }
        })?;
        self.replica.began_micros.get_or_insert(session.simulator.now_micros());
        self.replica.rows.extend(page.rows.into_iter().map(|row| (row.key, (row.version, Some(content(&row.value))))));
        for change in page.changes {
            let result = self.replica.apply(&change);
            session.compared(format_args!("{change:?}"), result);
        }
        Ok(page.is_at_end)
    }

    /// The feed may lag, so a difference is wrong only if it stays.
    pub(super) async fn finish(&mut self, session: &mut Session, writes: &[Acknowledged]) {
        let compare = async |session: &mut Session| {
            self.enable(session).await;
            let rows = session.in_keyspace(&self.keyspace, async |client| scan(client).await).await?;
            while !self.read(session, FINAL_TIMEOUT).await? {}
            let difference = self.difference(&rows, writes);
            difference.map_or(Ok(()), |reason| Err(Failure::not_applied(FailureKind::Timeout, reason)))
        };
        session.insist(compare).await;
    }

    fn difference(&self, rows: &BTreeMap<Bytes, String>, writes: &[Acknowledged]) -> Option<String> {
        let Replica { rows: own, changes, began_micros, .. } = &self.replica;
        let own = BTreeMap::from_iter(own.iter().filter_map(|(key, (_, value))| Some((key.clone(), value.clone()?))));
        if own != *rows {
            return Some(format!("the replica from the feed has {own:?}, and the keyspace {rows:?}"));
        }
        let is_due =
            |write: &&Acknowledged| write.keyspace == self.keyspace && Some(write.began_micros) > *began_micros;
        let mut due = writes.iter().filter(is_due).filter(|_| !self.is_truncated);
        let missing = due.find(|write| changes.get(&write.change) != Some(&write.transaction))?;
        Some(format!("the feed lacks {:?} of transaction {:?}", missing.change, missing.transaction))
    }
}

async fn scan(client: &mut Client<ClientWorld>) -> Result<BTreeMap<Bytes, String>, Failure> {
    let (mut rows, mut next) = (BTreeMap::new(), Some(Bytes::new()));
    while let Some(after) = next {
        let page =
            client.search(&Search::keys(Bytes::new(), Bytes::new()), after, 100, LEVEL, FINAL_TIMEOUT).await.result?;
        rows.extend(page.rows.into_iter().map(|row| (row.key, content(&row.value))));
        next = page.next;
    }
    Ok(rows)
}
