//! A segment tree that finds the newest range tombstone covering a key at any sequence.
//!
//! ```text
//!   bounds      a      c      f      k      z             every start and end, once
//!   segments       [a,c)  [c,f)  [f,k)  [k,z)             a tombstone covers a range of them
//!   nodes       1 ─ 2 ─ 4,5 ─ ...                         it is stored in the O(log n) nodes that span that range
//!   lookup      from the key's segment up to the root: the highest sequence at or below the requested one
//! ```
//!
//! With n tombstones a lookup costs O(log² n) comparisons, and memory is O(n log n), however the ranges overlap.

use bytes::Bytes;

use crate::format::Sequence;
use crate::format::entry::RangeTombstone;

/// An index over range tombstones.
#[derive(Debug, Default)]
pub(crate) struct SegmentTree {
    /// Sorted; segment `i` lies between bound `i` and the next.
    bounds: Vec<Bytes>,
    /// Ascending sequences: the children of node `i` are `2i` and `2i + 1`, segment `i` is node `segments + i`.
    nodes: Vec<Vec<Sequence>>,
}

impl SegmentTree {
    /// Builds the tree from tombstones in any order. One whose end is not after its start covers nothing.
    pub(crate) fn new(tombstones: &[RangeTombstone]) -> Self {
        let mut bounds: Vec<Bytes> = tombstones.iter().flat_map(|it| [it.start.clone(), it.end.clone()]).collect();
        bounds.sort_unstable();
        bounds.dedup();
        let segments = bounds.len().saturating_sub(1);
        let mut nodes = vec![Vec::new(); 2 * segments];
        let mut ascending: Vec<&RangeTombstone> = tombstones.iter().collect();
        ascending.sort_unstable_by_key(|tombstone| tombstone.sequence);
        for tombstone in ascending {
            let segment_of = |bound: &Bytes| bounds.binary_search(bound).expect("every bound is in the list");
            let (mut left, mut right) =
                (segment_of(&tombstone.start) + segments, segment_of(&tombstone.end) + segments);
            while left < right {
                if left % 2 == 1 {
                    nodes[left].push(tombstone.sequence);
                    left += 1;
                }
                if right % 2 == 1 {
                    right -= 1;
                    nodes[right].push(tombstone.sequence);
                }
                (left, right) = (left / 2, right / 2);
            }
        }
        Self { bounds, nodes }
    }

    /// The highest sequence, at or below `at`, of a tombstone that covers the key.
    pub(crate) fn covering(&self, key: &[u8], at: Sequence) -> Option<Sequence> {
        let segments = self.nodes.len() / 2;
        let segment = self.bounds.partition_point(|bound| bound[..] <= *key).checked_sub(1)?;
        if segment >= segments {
            return None;
        }
        let mut node = segment + segments;
        let mut highest = None;
        while node > 0 {
            let sequences = &self.nodes[node];
            let count = sequences.partition_point(|sequence| *sequence <= at);
            highest = highest.max(count.checked_sub(1).map(|last| sequences[last]));
            node /= 2;
        }
        highest
    }

    /// Its memory use, excluding the keys, which it shares with the tombstones.
    pub(crate) fn allocated_bytes(&self) -> usize {
        let lists: usize = self.nodes.iter().map(|list| list.capacity() * size_of::<Sequence>()).sum();
        lists + self.bounds.capacity() * size_of::<Bytes>() + self.nodes.capacity() * size_of::<Vec<Sequence>>()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_key_is_covered_by_the_newest_tombstone_that_the_reader_sees(
            tombstones in proptest::collection::vec((0_u8..20, 0_u8..9, 1_u64..9), 0..12),
        ) {
            let tombstones: Vec<RangeTombstone> = tombstones
                .into_iter()
                .map(|(start, length, sequence)| RangeTombstone {
                    start: Bytes::from(vec![start]),
                    end: Bytes::from(vec![start + length]),
                    sequence: Sequence(sequence),
                })
                .collect();
            let tree = SegmentTree::new(&tombstones);
            for key in (0..30).map(|byte| vec![byte]).chain([vec![], vec![7, 0]]) {
                for at in (0..10).map(Sequence) {
                    let covering = tombstones.iter().filter(|tombstone| tombstone.start[..] <= key[..] && key[..] < tombstone.end[..] && tombstone.sequence <= at);
                    prop_assert_eq!(tree.covering(&key, at), covering.map(|tombstone| tombstone.sequence).max());
                }
            }
        }
    }
}
