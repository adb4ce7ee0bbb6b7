//! Range tombstones grouped by snapshot stripe, so that a merge keeps only those that its readers can distinguish.
//!
//! ```text
//!   snapshots             4            8                  now
//!   stripes     1 2 3 4   │   5 6 7 8  │   9 10 ...        a reader sees all of a stripe or none of it, so the newest
//!   fragments   newest of each          newest of each     tombstone per key in each stripe is enough
//! ```
//!
//! Each tombstone is in exactly one stripe, so there are fewer than two fragments per tombstone in total, however many snapshots
//! are live. The term "stripe" comes from RocksDB's `range_del_aggregator.h`.

use std::collections::BTreeMap;

use super::Fragments;
use super::retain::Readers;
use crate::format::Sequence;
use crate::format::entry::RangeTombstone;

/// The fragments of each stripe, by the first reader that sees it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Stripes {
    by_reader: BTreeMap<Sequence, Fragments>,
}

impl Stripes {
    /// Divides tombstones among the stripes of these readers.
    pub(crate) fn new(tombstones: Vec<RangeTombstone>, readers: &Readers) -> Self {
        let mut by_reader: BTreeMap<Sequence, Vec<RangeTombstone>> = BTreeMap::new();
        for tombstone in tombstones {
            by_reader.entry(readers.first_reader(tombstone.sequence)).or_default().push(tombstone);
        }
        Self { by_reader: by_reader.into_iter().map(|(reader, stripe)| (reader, Fragments::new(stripe))).collect() }
    }

    /// The newest tombstone that covers `key` in the stripe that `reader` is the first to see.
    pub(crate) fn covering(&self, key: &[u8], reader: Sequence) -> Option<Sequence> {
        self.by_reader.get(&reader)?.covering(key)
    }

    /// The fragments that are still visible or still hide data, sorted by start, end and sequence.
    pub(crate) fn kept(&self, readers: &Readers) -> Vec<RangeTombstone> {
        let fragments = self.by_reader.values().flat_map(Fragments::iter);
        let mut kept: Vec<RangeTombstone> =
            fragments.filter(|tombstone| !readers.is_tombstone_done(tombstone.sequence)).cloned().collect();
        kept.sort_unstable();
        kept
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proptest::collection::{btree_set, vec};
    use proptest::prelude::*;

    use super::*;

    fn readers(snapshots: impl IntoIterator<Item = u64>) -> Readers {
        Readers { snapshots: snapshots.into_iter().map(Sequence).collect(), ..Readers::default() }
    }

    /// `delete_range(start, k)` with growing `k`, as when a queue is trimmed.
    fn cuts(count: u64) -> Vec<RangeTombstone> {
        let key = |index: u64| Bytes::copy_from_slice(&index.to_be_bytes());
        (1..=count).map(|index| RangeTombstone { start: key(0), end: key(index), sequence: Sequence(index) }).collect()
    }

    #[test]
    fn the_cuts_of_a_queue_become_one_tombstone_for_each_snapshot_that_tells_them_apart() {
        let kept = |snapshots: &[u64]| {
            let readers = readers(snapshots.iter().copied());
            Stripes::new(cuts(10_000), &readers).kept(&readers).len()
        };
        assert_eq!([kept(&[]), kept(&[5_000]), kept(&[10, 20, 30, 20_000])], [1, 2, 4]);
        // As many snapshots as deletions: linear, not the product.
        let every = readers(1..=10_000);
        assert_eq!(Stripes::new(cuts(10_000), &every).kept(&every).len(), 10_000);
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn dropping_unneeded_tombstones_changes_no_read(
            ranges in vec((0..20_u8, 0..20_u8), 0..30), snapshots in btree_set(0..32_u64, 0..5),
        ) {
            let bound = |byte: u8| Bytes::copy_from_slice(&[byte]);
            let tombstones: Vec<RangeTombstone> = (1..).zip(ranges).map(|(sequence, (start, length))| {
                RangeTombstone { start: bound(start), end: bound(start + length), sequence: Sequence(sequence) }
            }).collect();
            let readers = readers(snapshots.iter().copied());
            let kept = Stripes::new(tombstones.clone(), &readers).kept(&readers);
            prop_assert!(kept.is_sorted());
            prop_assert!(kept.len() <= 2 * tombstones.len());
            for key in 0..42_u8 {
                let newest = |all: &[RangeTombstone], at: u64| {
                    let covering = all.iter().filter(|one| one.start[..] <= [key][..] && [key][..] < one.end[..]);
                    covering.map(|one| one.sequence).filter(|sequence| sequence.0 <= at).max()
                };
                for at in snapshots.iter().copied().chain([u64::MAX]) {
                    prop_assert_eq!(newest(&kept, at), newest(&tombstones, at), "key {} at {}", key, at);
                }
            }
        }
    }
}
