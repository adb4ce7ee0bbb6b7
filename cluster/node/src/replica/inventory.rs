//! Lists the ranges, each one partition of one keyspace, in which this disk has rows, promises or a GC watermark.
//!
//! Streaming and repair skip all other ranges, so empty keyspaces cost them no requests. An older node refuses the
//! request, and is then asked for every range.

use std::ops::Bound;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Limit, World, probe};
use engine::{ScanLimits, Snapshot};

use super::promises::BESIDE;
use super::{Replica, ReplicaPage, engine_key, keys_of};
use crate::flow::refusal;
use crate::outcome::Error;
use crate::ring::{DATA_KEYSPACE, PartitionId};

/// Keyspace ids from here on hold index entries and promises.
pub(super) const KEYSPACES_END: u32 = 1 << 29;

/// A page ends at this many ranges or after this much time.
const PAGE_RANGES: Limit<usize> = Limit::new("ranges in a page of an inventory", 2_048, 1);
const PAGE_TIME: Duration = Duration::from_millis(200);

/// The keyspace and partition of an engine key.
pub(crate) fn range_of(key: &[u8]) -> Option<(u32, PartitionId)> {
    let (keyspace, rest) = key.split_first_chunk()?;
    Some((u32::from_be_bytes(*keyspace), PartitionId(u16::from_be_bytes(*rest.first_chunk()?))))
}

impl Replica {
    /// A page of the list from the engine key `from` on. Its keys are the ranges' prefixes.
    pub(crate) async fn inventory(&self, from: Bytes) -> Result<ReplicaPage, Error> {
        self.check_source()?;
        let deadline = self.world.clock().now() + PAGE_TIME;
        let snapshot = self.db.snapshot();
        let mut from = range_of(&from).unwrap_or((0, PartitionId(0))).max((DATA_KEYSPACE, PartitionId(0)));
        let mut page = ReplicaPage { rows: Vec::new(), complete_until: None, undecided: Vec::new() };
        let mut with_promises = self.first_range(BESIDE, from, &snapshot).await?;
        loop {
            if with_promises.is_some_and(|range| range < from) {
                with_promises = self.first_range(BESIDE, from, &snapshot).await?;
            }
            let with_rows = self.first_range(0, from, &snapshot).await?;
            let listed = [with_rows, with_promises, self.watermarks.first_from(from)];
            let Some((keyspace, partition)) = listed.into_iter().flatten().min() else { return Ok(page) };
            let (Bound::Included(prefix), Bound::Excluded(next)) = keys_of(keyspace, partition, &[], &[]) else {
                unreachable!("a partition is a half-open range")
            };
            page.rows.push((prefix, Bytes::new()));
            if page.rows.len() == PAGE_RANGES.get() || self.world.clock().now() >= deadline {
                probe("streaming: an inventory page ends at its limit");
                return Ok(ReplicaPage { complete_until: Some(next), ..page });
            }
            from = range_of(&next).expect("a range ends where the next begins");
        }
    }

    /// The first range from `from` on that has a key, among the keys whose keyspace ids have the bit `flag`.
    async fn first_range(
        &self,
        flag: u32,
        (keyspace, partition): (u32, PartitionId),
        snapshot: &Snapshot,
    ) -> Result<Option<(u32, PartitionId)>, Error> {
        if keyspace >= KEYSPACES_END {
            return Ok(None);
        }
        let start = Bound::Included(engine_key(keyspace | flag, partition, &[]));
        let end = Bound::Excluded(engine_key(KEYSPACES_END | flag, PartitionId(0), &[]));
        let first = self.db.scan((start, end), ScanLimits { entries: 1, bytes: 1 }, snapshot).await;
        let first = first.map_err(|error| refusal::of_read(&error))?;
        let key = first.entries.first().map(|(key, _)| key).or(first.next.as_ref());
        Ok(key.and_then(|key| range_of(key)).map(|(keyspace, partition)| (keyspace & !flag, partition)))
    }
}
