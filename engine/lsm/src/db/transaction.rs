//! Optimistic transactions: read from a snapshot, buffer the writes, and detect conflicts at commit.
//!
//! ```text
//!   begin ─▶ snapshot at 7      get, scan: the snapshot, overlaid with the transaction's own writes
//!   commit ─▶ one batch, if no written key has changed since 7               snapshot isolation
//!                           and no key or range that was read has either     serializable
//!          ─▶ Conflict: retry
//! ```
//!
//! Transactions take no locks, and dropping one has no effect. Snapshot isolation permits write skew: two transactions that each read
//! the key that the other writes can both commit. Serializable isolation rejects the second.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use bytes::Bytes;

use super::batch::Expected;
use super::iterate::Direction;
use super::keyspace::InternalKey;
use super::snapshot::Snapshot;
use super::{Entry, Handle};
use crate::erased::{BoxFuture, finish};
use crate::error::Error;
use crate::format::Sequence;

/// A transaction's isolation level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Isolation {
    /// The commit fails if a key that the transaction writes has changed since it began.
    #[default]
    Snapshot,
    /// The commit also fails if a key or range that it read has changed, so the result equals a serial execution.
    Serializable,
}

/// An open transaction on one keyspace.
///
/// Transactions are optimistic: they take no locks, and the caller retries after a conflict.
///
/// ```
/// use stormglass_engine::{Error, Isolation};
///
/// # let folder = tempfile::tempdir()?;
/// # let db = stormglass_engine::open(folder.path().join("data"))?;
/// loop {
///     let mut transaction = db.transaction(Isolation::Serializable);
///     let visits = transaction.get(b"visits")?.map_or(0, |value| value[0]);
///     transaction.put("visits", [visits + 1]);
///     match transaction.commit() {
///         Ok(_) => break,
///         Err(Error::Conflict { .. }) => continue,
///         Err(error) => return Err(error.into()),
///     }
/// }
/// assert_eq!(db.get(b"visits")?.map(|entry| entry.value[0]), Some(1));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub struct Transaction {
    db: Handle,
    snapshot: Snapshot,
    isolation: Isolation,
    writes: BTreeMap<Bytes, Option<Bytes>>,
    keys_read: BTreeSet<Bytes>,
    ranges_read: Vec<(Bound<Bytes>, Bound<Bytes>)>,
}

impl Transaction {
    pub(super) fn begin(db: Handle, isolation: Isolation) -> Self {
        let snapshot = db.snapshot();
        let writes = BTreeMap::new();
        let keys_read = BTreeSet::new();
        let ranges_read = Vec::new();
        Self { db, snapshot, isolation, writes, keys_read, ranges_read }
    }

    /// The value of `key`: the transaction's own write if there is one, otherwise the snapshot's.
    ///
    /// # Errors
    ///
    /// Those of [`Db::get_at`](super::Db::get_at).
    #[inline(never)]
    pub fn get<'a>(&'a mut self, key: &'a [u8]) -> BoxFuture<'a, Result<Option<Bytes>, Error>> {
        Box::pin(async move {
            if let Some(written) = self.writes.get(key) {
                return Ok(written.clone());
            }
            if self.isolation == Isolation::Serializable {
                self.keys_read.insert(Bytes::copy_from_slice(key));
            }
            let internal = InternalKey::new(self.db.keyspace, key);
            let found = finish!(self.db.get_at(&internal, &self.snapshot))?;
            Ok(found.map(|entry| entry.value))
        })
    }

    /// Up to `limit` keys of a range and their values, in order, from the snapshot overlaid with the transaction's own writes.
    ///
    /// # Errors
    ///
    /// Those of [`Db::scan`](super::Db::scan).
    #[inline(never)]
    pub fn scan(
        &mut self,
        range: (Bound<Bytes>, Bound<Bytes>),
        limit: usize,
    ) -> BoxFuture<'_, Result<Vec<(Bytes, Bytes)>, Error>> {
        Box::pin(async move {
            if self.isolation == Isolation::Serializable {
                self.ranges_read.push(range.clone());
            }
            let mut found: BTreeMap<Bytes, Bytes> = BTreeMap::new();
            let mut iteration = self.db.iterate(range.clone(), Direction::Forward, &self.snapshot)?;
            let own = |key: &Bytes| self.writes.get(key);
            while found.len() < limit {
                let Some((key, Entry { value, .. })) = iteration.next().await? else { break };
                if own(&key).is_none() {
                    found.insert(key, value);
                }
            }
            // The snapshot was not read past the last key of a full page, so own writes after it belong to the next page.
            let is_full = found.len() >= limit;
            let last = found.last_key_value().map(|(key, _)| key.clone()).filter(|_| is_full);
            for (key, value) in &self.writes {
                let in_range = std::ops::RangeBounds::contains(&range, key);
                if in_range
                    && last.as_ref().is_none_or(|last| key < last)
                    && let Some(value) = value
                {
                    found.insert(key.clone(), value.clone());
                }
            }
            while found.len() > limit {
                found.pop_last();
            }
            Ok(found.into_iter().collect())
        })
    }

    /// Writes `value` to `key`. Only this transaction sees the write until it commits.
    pub fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        let value = Bytes::copy_from_slice(value.as_ref());
        self.writes.insert(Bytes::copy_from_slice(key.as_ref()), Some(value));
    }

    /// Deletes `key`. Only this transaction sees the deletion until it commits.
    pub fn delete(&mut self, key: impl AsRef<[u8]>) {
        self.writes.insert(Bytes::copy_from_slice(key.as_ref()), None);
    }

    /// The sequence of the transaction's snapshot.
    pub fn sequence(&self) -> Sequence {
        self.snapshot.sequence()
    }

    /// Applies the writes atomically.
    ///
    /// # Errors
    ///
    /// `Conflict`: nothing was applied; retry the transaction. Those of [`Db::write`](super::Db::write), and `SnapshotTooOld`.
    #[inline(never)]
    pub fn commit(self) -> BoxFuture<'static, Result<Sequence, Error>> {
        Box::pin(async move {
            let since = self.snapshot.sequence();
            self.snapshot.check(self.db.now())?;
            let mut batch = self.db.batch();
            for key in self.writes.keys().chain(self.keys_read.iter().filter(|key| !self.writes.contains_key(*key))) {
                batch = batch.require(key, Expected::UnchangedSince(since));
            }
            for range in &self.ranges_read {
                batch = batch.require_range(range.clone(), since);
            }
            for (key, value) in &self.writes {
                match value {
                    Some(value) => batch.add_put(key, value, 0),
                    None => batch.add_delete(key),
                }
            }
            // The snapshot stays live until the commit is decided, which retains the versions that validation needs. If it expires first,
            // or this future is dropped, the committer rejects any precondition that it can no longer check.
            let written = async { self.db.write(batch)?.await }.await;
            written.map_err(|error| match error {
                Error::PreconditionFailed { key } => {
                    self.snapshot.check(self.db.now()).err().unwrap_or(Error::Conflict { key })
                }
                other => other,
            })
        })
    }
}
