//! Lets the concurrent writes of one last-write-wins key share a sync.
//!
//! ```text
//!   5 is being written; 6, 7 and 8 wait ─▶ 8 is written ─▶ 6 and 7 find a newer row, and are done
//! ```
//!
//! A write depends on the row that it has read, so only one for each key can be part of a commit. In the order of their arrival, each
//! would need its own. This only decides who tries next: the engine's precondition still protects the row.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::sync::futures::OwnedNotified;
use xxhash_rust::xxh3::xxh3_64;

use crate::ring::PartitionId;
use crate::versioning::Stamp;

/// Partitions share this many locks.
const STRIPES: usize = 16;

/// The keys with writes in progress, by the hash of their engine key. Two with the same hash only take turns.
#[derive(Default)]
pub(super) struct Contention([Mutex<BTreeMap<u64, Writes>>; STRIPES]);

#[derive(Default)]
struct Writes {
    is_writing: bool,
    /// The stamps of those that wait, each with their number: a request can arrive twice.
    waiting: BTreeMap<Stamp, usize>,
    /// Created for the first write that waits.
    ended: Option<Arc<Notify>>,
}

/// One write. Dropping it lets the next one try.
pub(super) struct Contender<'c> {
    stripe: &'c Mutex<BTreeMap<u64, Writes>>,
    key_hash: u64,
    stamp: Stamp,
    role: Role,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Reading,
    Waiting,
    Writing,
}

impl Contention {
    pub(super) fn contender(&self, partition: PartitionId, key: &[u8], stamp: Stamp) -> Contender<'_> {
        Contender {
            stripe: &self.0[usize::from(partition.0) % STRIPES],
            key_hash: xxh3_64(key),
            stamp,
            role: Role::Reading,
        }
    }
}

impl Writes {
    fn has_newer_than(&self, stamp: Stamp) -> bool {
        self.waiting.last_key_value().is_some_and(|(newest, _)| *newest > stamp)
    }

    fn stop_waiting(&mut self, stamp: Stamp) {
        if let Entry::Occupied(mut count) = self.waiting.entry(stamp) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
    }
}

impl<'c> Contender<'c> {
    fn lock(&self) -> MutexGuard<'c, BTreeMap<u64, Writes>> {
        self.stripe.lock()
    }

    /// Takes the key's turn. If another write has it or is newer, returns what to await before reading the row again.
    pub(super) fn take_turn(&mut self) -> Result<(), OwnedNotified> {
        if self.role == Role::Writing {
            return Ok(());
        }
        let mut keys = self.lock();
        let writes = keys.entry(self.key_hash).or_default();
        if writes.is_writing || writes.has_newer_than(self.stamp) {
            if self.role == Role::Reading {
                *writes.waiting.entry(self.stamp).or_default() += 1;
                self.role = Role::Waiting;
            }
            return Err(writes.ended.get_or_insert_default().clone().notified_owned());
        }
        if self.role == Role::Waiting {
            writes.stop_waiting(self.stamp);
        }
        writes.is_writing = true;
        self.role = Role::Writing;
        Ok(())
    }
}

impl Drop for Contender<'_> {
    fn drop(&mut self) {
        if self.role == Role::Reading {
            return;
        }
        let mut keys = self.lock();
        let Some(writes) = keys.get_mut(&self.key_hash) else { return };
        let has_held_up_others = if self.role == Role::Writing {
            writes.is_writing = false;
            true
        } else {
            writes.stop_waiting(self.stamp);
            !writes.is_writing && !writes.has_newer_than(self.stamp)
        };
        if !writes.is_writing && writes.waiting.is_empty() {
            keys.remove(&self.key_hash);
        } else if let Some(ended) = writes.ended.as_ref().filter(|_| has_held_up_others) {
            ended.notify_waiters();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Waker};

    use super::*;
    use crate::world::NodeId;

    fn is_ready(ended: OwnedNotified) -> bool {
        pin!(ended).poll(&mut Context::from_waker(Waker::noop())).is_ready()
    }

    #[test]
    fn the_newest_waiting_write_goes_next_and_passes_the_turn_on_if_it_gives_up() {
        let contention = Contention::default();
        let key = bytes::Bytes::from("key");
        let [mut first, mut older, mut newer] =
            [5, 6, 7].map(|time| contention.contender(PartitionId(0), &key, Stamp { time, node: NodeId(1) }));
        assert!(first.take_turn().is_ok());
        let waits = [older.take_turn().unwrap_err(), newer.take_turn().unwrap_err()];
        drop(first);
        assert!(waits.into_iter().all(is_ready));
        let wait = older.take_turn().unwrap_err();
        drop(newer);
        assert!(is_ready(wait) && older.take_turn().is_ok());
        drop(older);
        assert!(contention.0[0].lock().is_empty());
    }
}
