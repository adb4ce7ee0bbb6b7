//! Splits overlapping range tombstones into disjoint fragments, each with the sequence of its newest tombstone.
//!
//! ```text
//!   tombstones   a ═══════5═══════ g          fragments   a..c  5
//!                     c ═══9═══ e                         c..e  9
//!                                                         e..g  5
//! ```
//!
//! A sweep over the bounds keeps the active tombstones in a heap. For n tombstones it takes O(n log n) time and produces fewer
//! than 2n fragments, however they overlap.

use std::collections::BinaryHeap;
use std::ops::Range;

use bytes::Bytes;

use crate::format::Sequence;
use crate::format::entry::RangeTombstone;

/// Disjoint ranges in key order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Fragments {
    fragments: Vec<RangeTombstone>,
}

impl Fragments {
    /// Fragments these tombstones. One whose end is not after its start covers nothing.
    pub(crate) fn new(mut tombstones: Vec<RangeTombstone>) -> Self {
        tombstones.retain(|tombstone| tombstone.start < tombstone.end);
        tombstones.sort_unstable();
        let mut bounds: Vec<&Bytes> = tombstones.iter().flat_map(|one| [&one.start, &one.end]).collect();
        bounds.sort_unstable();
        bounds.dedup();
        let mut fragments: Vec<RangeTombstone> = Vec::new();
        let mut waiting = tombstones.iter().peekable();
        // Ordered by sequence. Tombstones that have ended are removed lazily, when they reach the top.
        let mut begun: BinaryHeap<(Sequence, &Bytes)> = BinaryHeap::new();
        for pair in bounds.windows(2) {
            while let Some(tombstone) = waiting.next_if(|tombstone| tombstone.start == *pair[0]) {
                begun.push((tombstone.sequence, &tombstone.end));
            }
            while begun.peek().is_some_and(|(_, end)| *end <= pair[0]) {
                begun.pop();
            }
            let Some((sequence, _)) = begun.peek().copied() else { continue };
            match fragments.last_mut() {
                Some(last) if last.end == *pair[0] && last.sequence == sequence => last.end = pair[1].clone(),
                _ => fragments.push(RangeTombstone { start: pair[0].clone(), end: pair[1].clone(), sequence }),
            }
        }
        Self { fragments }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.fragments.is_empty()
    }

    /// All fragments, in key order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &RangeTombstone> {
        self.fragments.iter()
    }

    /// The fragments that overlap `start..end`, in key order.
    pub(crate) fn overlapping<'a>(&'a self, start: &Bytes, end: &'a Bytes) -> impl Iterator<Item = &'a RangeTombstone> {
        let first = self.fragments.partition_point(|fragment| fragment.end <= *start);
        self.fragments[first..].iter().take_while(move |fragment| fragment.start < *end)
    }

    /// The parts of `start..end` that no tombstone newer than `sequence` covers.
    pub(crate) fn uncovered(&self, start: &Bytes, end: &Bytes, sequence: Sequence) -> Vec<Range<Bytes>> {
        let (mut parts, mut from) = (Vec::new(), start);
        for fragment in self.overlapping(start, end).filter(|fragment| fragment.sequence > sequence) {
            parts.push(from.clone()..fragment.start.clone());
            from = &fragment.end;
        }
        parts.push(from.clone()..end.clone());
        parts.retain(|part| !part.is_empty());
        parts
    }

    /// Whether tombstones newer than `sequence` cover all of `start..end`.
    pub(crate) fn hides(&self, start: &Bytes, end: &Bytes, sequence: Sequence) -> bool {
        self.uncovered(start, end, sequence).is_empty()
    }

    /// The newest tombstone that covers `key`.
    pub(crate) fn covering(&self, key: &[u8]) -> Option<Sequence> {
        let behind = self.fragments.partition_point(|fragment| fragment.start[..] <= *key);
        let fragment = &self.fragments[behind.checked_sub(1)?];
        (*key < fragment.end[..]).then_some(fragment.sequence)
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    fn tombstone(start: u8, end: u8, sequence: u64) -> RangeTombstone {
        RangeTombstone {
            start: Bytes::copy_from_slice(&[start]),
            end: Bytes::copy_from_slice(&[end]),
            sequence: Sequence(sequence),
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_key_is_covered_by_the_newest_tombstone_that_covers_it(
            ranges in vec((0..20_u8, 0..20_u8, 1..50_u64), 0..12),
        ) {
            let tombstones: Vec<RangeTombstone> =
                ranges.iter().map(|(start, length, sequence)| tombstone(*start, start + length, *sequence)).collect();
            let fragments = Fragments::new(tombstones.clone());
            prop_assert!(fragments.fragments.len() <= 2 * tombstones.len());
            for pair in fragments.fragments.windows(2) {
                prop_assert!(pair[0].start < pair[0].end && pair[0].end <= pair[1].start);
            }
            for key in 0..45_u8 {
                let covering = tombstones.iter().filter(|one| one.start[..] <= [key][..] && [key][..] < one.end[..]);
                prop_assert_eq!(fragments.covering(&[key]), covering.map(|one| one.sequence).max());
            }
        }
    }
}
