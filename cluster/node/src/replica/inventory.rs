//! Lists the ranges, each one partition of one keyspace, in which this disk has rows or a GC watermark.
//!
//! A receiver skips all other ranges, so empty keyspaces cost it no requests. An older node refuses the
//! request, and is then asked for every range.

use std::ops::Bound;
use std::time::Duration;

use bytes::Bytes;
use engine::ScanLimits;
use engine::world::{Clock, Limit, World, probe};

use super::{Refusal, Replica, ReplicaPage, engine_key, keys_of};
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
    pub(crate) async fn inventory(&self, from: Bytes) -> Result<ReplicaPage, Refusal> {
        self.check_source()?;
        let deadline = self.world.clock().now() + PAGE_TIME;
        let snapshot = self.db.snapshot();
        let end = engine_key(KEYSPACES_END, PartitionId(0), &[]);
        let mut from = from.clamp(engine_key(DATA_KEYSPACE, PartitionId(0), &[]), end.clone());
        let mut page = ReplicaPage { rows: Vec::new(), complete_until: None, undecided: Vec::new() };
        loop {
            let keys = (Bound::Included(from.clone()), Bound::Excluded(end.clone()));
            let first = self.db.scan(keys, ScanLimits { entries: 1, bytes: 1 }, &snapshot).await;
            let first = first.map_err(|error| Refusal::of_read(&error))?;
            let with_rows =
                first.entries.first().map(|(key, _)| key).or(first.next.as_ref()).and_then(|key| range_of(key));
            let with_floor = range_of(&from).and_then(|from| self.watermarks.first_from(from));
            let Some((keyspace, partition)) = with_rows.into_iter().chain(with_floor).min() else { return Ok(page) };
            let (Bound::Included(prefix), Bound::Excluded(next)) = keys_of(keyspace, partition, &[], &[]) else {
                unreachable!("a partition is a half-open range")
            };
            page.rows.push((prefix, Bytes::new()));
            if page.rows.len() == PAGE_RANGES.get() || self.world.clock().now() >= deadline {
                probe("streaming: an inventory page ends at its limit");
                return Ok(ReplicaPage { complete_until: Some(next), ..page });
            }
            from = next;
        }
    }
}
