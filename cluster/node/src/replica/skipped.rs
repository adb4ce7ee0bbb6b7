//! The digest of the rows that a scan skips (`coordinator/dead_rows.rs`).
//!
//! It is the XOR of the rows' hashes, so the digest of the last scan is extended or shortened by reading only the difference. That holds
//! for as long as the engine has no later write in its range.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, World, probe};
use engine::{Direction, Sequence, Snapshot};
use parking_lot::{Mutex, MutexGuard};
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::{PREFIX_BYTES, Replica, keys_of};
use crate::flow::refusal;
use crate::message::{KeyRange, ScanRequest};
use crate::order::Order;
use crate::outcome::Error;
use crate::ring::PartitionId;

/// All are forgotten beyond this many.
const REMEMBERED_MAX: usize = 256;
/// The engine may not notice that a tombstone was purged, and the digest would then never match again.
const LIFETIME: Duration = Duration::from_secs(60);

/// A keyspace id, an epoch, and the order and the start of a scan.
type ScanStart = (u32, u64, Order, Bytes);

#[derive(Default)]
pub(super) struct Digests(Mutex<BTreeMap<ScanStart, Known>>);

/// The digest of the rows from the start of a scan to `end`.
#[derive(Clone)]
struct Known {
    end: Bytes,
    digest: u64,
    sequence: Sequence,
    expires: Instant,
}

pub(crate) fn row_digest(key: &[u8], stored: &[u8]) -> u64 {
    xxh3_64_with_seed(stored, xxh3_64(key))
}

/// The keys between two boundaries of a scan. Only the first may be empty, which is where a scan without a bound starts.
fn between(one: &Bytes, other: &Bytes, order: Order) -> KeyRange {
    if one.is_empty() && order == Order::Descending {
        return KeyRange { from: other.clone(), until: Bytes::new() };
    }
    KeyRange { from: one.min(other).clone(), until: one.max(other).clone() }
}

impl Digests {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<ScanStart, Known>> {
        self.0.lock()
    }
}

impl Replica {
    /// `None` if the scan skips nothing.
    pub(super) async fn digest_skipped(&self, request: &ScanRequest) -> Result<Option<u64>, Error> {
        let Some(start) = &request.skipped_from else { return Ok(None) };
        let order = request.order;
        let end = order.start((&request.from, &request.until));
        let id = (self.placement.keyspace(), self.placement.epoch(), order, Bytes::copy_from_slice(start));
        let now = self.world.clock().now();
        // Before the snapshot, so that it is not newer.
        let last = self.skipped.lock().get(&id).filter(|known| now < known.expires).cloned();
        let snapshot = self.db.snapshot();
        let mut known = Known { end: start.clone(), digest: 0, sequence: snapshot.sequence(), expires: now + LIFETIME };
        if let Some(last) = last
            && !self.has_changed(&between(start, &last.end, order), last.sequence, &snapshot).await?
        {
            probe("scan: a replica extends its digest of skipped rows");
            known = Known { sequence: snapshot.sequence(), ..last };
        }
        let digest = known.digest ^ self.digest_of(&between(&known.end, end, order), &snapshot).await?;
        let mut all = self.skipped.lock();
        if all.len() >= REMEMBERED_MAX {
            all.clear();
        }
        all.insert(id, Known { end: Bytes::copy_from_slice(end), digest, ..known });
        Ok(Some(digest))
    }

    fn held_in(&self, range: &KeyRange) -> impl Iterator<Item = PartitionId> {
        self.placement.of_range(&range.from, &range.until).filter(|partition| self.holds(*partition))
    }

    async fn has_changed(&self, range: &KeyRange, since: Sequence, snapshot: &Snapshot) -> Result<bool, Error> {
        for partition in self.held_in(range) {
            let keys = keys_of(self.placement.keyspace(), partition, &range.from, &range.until);
            if self.db.has_changed(keys, since, snapshot).await.map_err(|error| refusal::of_read(&error))? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn digest_of(&self, range: &KeyRange, snapshot: &Snapshot) -> Result<u64, Error> {
        let unreadable = |error| refusal::of_read(&error);
        let mut digest = 0;
        for partition in self.held_in(range).filter(|_| range.from != range.until) {
            let keys = keys_of(self.placement.keyspace(), partition, &range.from, &range.until);
            let mut rows = self.db.iterate(keys, Direction::Forward, snapshot).map_err(unreadable)?;
            while let Some((key, entry)) = rows.next().await.map_err(unreadable)? {
                digest ^= row_digest(&key[PREFIX_BYTES..], &entry.value);
            }
        }
        Ok(digest)
    }
}
