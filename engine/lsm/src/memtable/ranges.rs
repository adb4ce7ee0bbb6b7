//! A memtable's range tombstones, indexed so that a lookup does not scan them all.
//!
//! ```text
//!   trees       of 300 │ 70 │ 12 │ 1 tombstones     the newest is last; merged like the runs of the ordered view
//!   lookup      in every tree, a `merge::SegmentTree`
//! ```
//!
//! With n tombstones a lookup costs O(log² n) comparisons in each of O(log n) trees, an insert O(log² n) amortised, and
//! memory is O(n log n), however the ranges overlap. Without range tombstones, a lookup costs one atomic load.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use arc_swap::ArcSwap;

use crate::format::Sequence;
use crate::format::entry::RangeTombstone;
use crate::merge::SegmentTree;

use super::arena::Writer;
use super::atomics::Ordering;

/// A tree is merged with the next one unless it has more than this many times as many tombstones.
const GROWTH: usize = 4;

/// All range tombstones of a memtable.
#[derive(Debug, Default)]
pub(super) struct Ranges {
    any: AtomicBool,
    trees: ArcSwap<Vec<Arc<Tree>>>,
}

impl Ranges {
    /// Adds a tombstone. If its end is not after its start, it covers nothing.
    pub(super) fn insert(&self, _writer: &mut Writer<'_>, tombstone: RangeTombstone) {
        let mut trees = Vec::clone(&self.trees.load());
        let mut tombstones = vec![tombstone];
        while let Some(longer) = trees.pop_if(|longer| longer.tombstones.len() <= GROWTH * tombstones.len()) {
            tombstones.extend_from_slice(&longer.tombstones);
        }
        trees.push(Arc::new(Tree::new(tombstones)));
        self.trees.store(Arc::new(trees));
        self.any.store(true, Ordering::Release);
    }

    /// The highest sequence, at or below `at`, of one that covers the key.
    #[inline]
    pub(super) fn covering(&self, key: &[u8], at: Sequence) -> Option<Sequence> {
        if !self.any.load(Ordering::Acquire) {
            return None;
        }
        self.trees.load().iter().filter_map(|tree| tree.tree.covering(key, at)).max()
    }

    /// The tombstones that satisfy `is_wanted`, sorted by start, end and sequence.
    pub(super) fn matching(&self, is_wanted: impl Fn(&RangeTombstone) -> bool) -> Vec<RangeTombstone> {
        let trees = self.trees.load();
        let wanted = trees.iter().flat_map(|tree| &tree.tombstones).filter(|tombstone| is_wanted(tombstone));
        let mut all: Vec<RangeTombstone> = wanted.cloned().collect();
        all.sort_unstable();
        all
    }

    /// The bytes of all trees, and of the tombstones' bounds.
    pub(super) fn allocated_bytes(&self) -> usize {
        if !self.any.load(Ordering::Acquire) {
            return 0;
        }
        self.trees.load().iter().map(|tree| tree.allocated_bytes).sum()
    }
}

#[derive(Debug)]
struct Tree {
    tombstones: Vec<RangeTombstone>,
    tree: SegmentTree,
    allocated_bytes: usize,
}

impl Tree {
    fn new(tombstones: Vec<RangeTombstone>) -> Self {
        let tree = SegmentTree::new(&tombstones);
        let bounds: usize = tombstones.iter().map(|it| it.start.len() + it.end.len()).sum();
        let allocated_bytes = bounds + tombstones.capacity() * size_of::<RangeTombstone>() + tree.allocated_bytes();
        Self { tombstones, tree, allocated_bytes }
    }
}
