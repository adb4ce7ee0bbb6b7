//! Reads all rows of a keyspace and then its feed, as an application would, and keeps a replica.
//!
//! ```text
//!   each change    follows the last one of its key: a higher version, and that one's value as its old value
//!   a last page    every acknowledged write has come, and as many changes of its transaction as each says
//!   at the end     the replica equals the keyspace
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::metadata::Command;
use cluster::metadata::Feed;
use engine::world::Rng;
use stormglass_client::requester::Watch;
use stormglass_client::{Bytes, Change, Error, ErrorCode, Stamp, Start, TransactionId};

use super::items::parse;
use super::session::{Session, not_yet};
use crate::fault::dice::one_of;

/// Writes by key and version, each with its transaction.
type Writes = BTreeMap<(Bytes, Option<Stamp>), Option<TransactionId>>;

pub(super) struct Follower {
    keyspace: String,
    retention: Duration,
    was_limited: bool,
    page_size: usize,
    watch: Watch,
    replica: Replica,
}

#[derive(Default)]
struct Replica {
    rows: BTreeMap<Bytes, (Option<Stamp>, Option<Bytes>)>,
    changes: Writes,
    /// Those that were acknowledged since it has had a cursor.
    awaited: Writes,
    sequences: BTreeMap<u16, u64>,
    /// What each change of a transaction says about their number.
    counts: BTreeMap<TransactionId, Vec<Option<u32>>>,
}

impl Replica {
    fn apply(&mut self, change: &Change, was_migrated: bool) -> Result<(), String> {
        let version = Some(change.version);
        if self.sequences.insert(change.shard, change.sequence) >= Some(change.sequence) {
            return Err("its sequence number does not rise".to_string());
        }
        let later = self.changes.range((change.key.clone(), version)..).next();
        if let Some(((_, later), _)) = later.filter(|((key, _), _)| *key == change.key) {
            return Err(format!("it comes after the version {later:?}"));
        }
        self.changes.insert((change.key.clone(), version), change.transaction);
        if let Some(id) = change.transaction {
            self.counts.entry(id).or_default().push(change.transaction_changes);
        }
        // A feed has values as they are stored, and a scan as they are served.
        let is_as_stored = |known| !was_migrated || self.changes.contains_key(&(change.key.clone(), known));
        match self.rows.get(&change.key) {
            Some((known, _)) if *known > version => return Ok(()),
            Some((known, value)) if *known < version && is_as_stored(*known) && *value != change.old_value => {
                return Err(format!("it does not follow {value:?} of version {known:?}"));
            }
            _ => {}
        }
        self.rows.insert(change.key.clone(), (version, change.value.clone()));
        Ok(())
    }

    fn check_complete(&self, has_counts: bool) -> Result<(), String> {
        for (write, id) in &self.awaited {
            // A single write may have run as a transaction.
            if !self.changes.get(write).is_some_and(|own| id.is_none() || own == id) {
                return Err(format!("the feed lacks {write:?} of {id:?}"));
            }
            if let Some(counts) = id.map(|id| &self.counts[&id])
                && counts.iter().any(|count| count.map_or(has_counts, |count| count as usize != counts.len()))
            {
                return Err(format!("the changes of {id:?} have the counts {counts:?}"));
            }
        }
        Ok(())
    }
}

impl Follower {
    pub(super) fn draw(keyspace: &str, rng: &mut Rng) -> Self {
        Self {
            keyspace: keyspace.to_string(),
            retention: if rng.chance(1, 4) { Feed::RETENTION_MIN } else { Feed::RETENTION_DEFAULT },
            was_limited: false,
            page_size: one_of(rng, &[3, 100, 100]),
            watch: Watch::new(Start::AllRows),
            replica: Replica::default(),
        }
    }

    pub(super) fn retention_micros(&self) -> u64 {
        self.retention.as_micros() as u64
    }

    pub(super) fn restart(&mut self) {
        self.watch = Watch::new(Start::AllRows);
        self.replica = Replica::default();
    }

    /// Starts again, and reads the rows as they are now.
    pub(super) async fn copy_rows(&mut self, session: &mut Session) -> Result<(), Error> {
        self.restart();
        while self.watch.cursor().is_none() {
            self.read(session, true).await?;
        }
        Ok(())
    }

    /// Now and then gives the feed a size limit, or removes it.
    pub(super) async fn vary(&mut self, session: &mut Session) {
        if session.rng.chance(1, 4) {
            let max_bytes = one_of(&mut session.rng, &[None, Some(1 << 10), Some(32 << 10)]);
            self.was_limited |= max_bytes.is_some();
            session.change(Command::LimitFeed { keyspace: self.keyspace.clone(), max_bytes }).await;
        }
    }

    /// Notes an acknowledged write of a value.
    pub(super) fn expect(&mut self, key: Bytes, version: Option<Stamp>, transaction: Option<TransactionId>) {
        if self.watch.cursor().is_some() {
            self.replica.awaited.insert((key, version), transaction);
        }
    }

    /// Reads a page. Returns whether that was the last.
    pub(super) async fn read(&mut self, session: &mut Session, was_migrated: bool) -> Result<bool, Error> {
        // A cursor is good on any node, and as text.
        if let Some(cursor) = self.watch.cursor().filter(|_| session.rng.chance(1, 4)) {
            self.watch = Watch::new(Start::After(cursor.to_string().parse().expect("it is a cursor")));
        }
        let may_expire = self.retention == Feed::RETENTION_MIN || self.was_limited || !session.has_true_clocks;
        let mut requester = session.client(&self.keyspace).requester();
        let page = match requester.watch(&mut self.watch, self.page_size, session.timeout).await {
            Err(error) if error.code == ErrorCode::CursorExpired && may_expire => {
                self.restart();
                return Err(not_yet(error.message));
            }
            page => page?,
        };
        self.replica.rows.extend(page.rows.into_iter().map(|row| (row.key, (row.version, Some(row.value)))));
        for change in page.changes {
            session.compared(format_args!("{change:?}"), self.replica.apply(&change, was_migrated));
        }
        if page.is_at_end {
            session.compared("the end of a feed", self.replica.check_complete(true));
        }
        Ok(page.is_at_end)
    }

    /// Fails while the feed lags.
    pub(super) async fn catch_up(&mut self, session: &mut Session, was_migrated: bool) -> Result<(), Error> {
        while !self.read(session, was_migrated).await? {
            if !session.pause(1).await {
                return Err(not_yet("the feed has no end"));
            }
        }
        self.replica.check_complete(false).map_err(not_yet)?;
        let rows = &self.replica.rows;
        let comparable = |key: &Bytes, version, value: &Bytes| (key.clone(), version, parse(Some(value)));
        let own: Vec<_> = rows
            .iter()
            .filter_map(|(key, (version, value))| Some(comparable(key, *version, value.as_ref()?)))
            .collect();
        let scanned = session.client(&self.keyspace).scan().timeout(session.timeout).await?;
        let scanned: Vec<_> = scanned.iter().map(|row| comparable(&row.key, row.version, &row.value)).collect();
        if own != scanned {
            return Err(not_yet(format!("the replica from the feed has {own:?}, and the keyspace {scanned:?}")));
        }
        Ok(())
    }
}
