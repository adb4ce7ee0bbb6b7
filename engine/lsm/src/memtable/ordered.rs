//! A sorted view of the memtable's keys, built lazily for scans.
//!
//! ```text
//!   inserted   n m d k x a │ c │ f                   the arena's insertion order; `last` is the last key already sorted
//!   runs       a d k m n x │ c f                     sorted; each more than four times as long as the next
//!   element    keyspace u16 │ node's address, 48 bits │ the key's next 8 bytes u64 big-endian
//! ```
//!
//! A scan first sorts the keys inserted since the previous scan into a new run, and merges it with earlier runs of similar length.
//! Each key is therefore merged O(log n) times, and a scan reads O(log n) runs. Writers are not involved: only starting a scan takes
//! the lock.
//!
//! The element alone decides most comparisons. Nodes are dereferenced only for keys that share their first ten bytes.

use std::cmp::Ordering as Comparison;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;

use super::arena::{Arena, NodePointer, NodeRef};
use super::atomics::{Mutex, Ordering};

/// A run is merged with the next one unless it is more than this many times as long.
const GROWTH: usize = 4;
/// Keys with equal words are compared in full if the group is this small, or if they share `DEPTH_BYTES_MAX` bytes.
const SMALL_GROUP: usize = 8;
const DEPTH_BYTES_MAX: usize = 66;

/// A key in a run.
#[derive(Debug, Clone, Copy)]
pub(super) struct Element {
    node: NodePointer,
    word: u64,
}

impl Element {
    fn new(node: NodeRef<'_>) -> Self {
        let (keyspace, word) = words(node.key());
        Self { node: NodePointer::new(node, keyspace), word }
    }

    fn words(self) -> (u16, u64) {
        (self.node.tag(), self.word)
    }

    /// The node. `arena` must be the one it came from.
    pub(super) fn node(self, arena: &Arena) -> NodeRef<'_> {
        self.node.of(arena)
    }

    pub(super) fn pointer(self) -> NodePointer {
        self.node
    }

    /// Compares the keys.
    #[inline]
    pub(super) fn order(self, other: Self, arena: &Arena) -> Comparison {
        self.words().cmp(&other.words()).then_with(|| self.node(arena).key().cmp(other.node(arena).key()))
    }
}

/// Keys in order.
pub(super) type Run = Box<[Element]>;
/// All keys, in disjoint runs, longest first.
pub(super) type Runs = Arc<Vec<Arc<Run>>>;

/// How many keys of a run are smaller than this one.
pub(super) fn rank(run: &Run, key: &[u8], arena: &Arena) -> usize {
    let target = words(key);
    run.partition_point(|element| match element.words().cmp(&target) {
        Comparison::Equal => element.node(arena).key() < key,
        unequal => unequal == Comparison::Less,
    })
}

/// The ordered view.
#[derive(Debug)]
pub(super) struct Ordered {
    state: Mutex<State>,
    allocated_bytes: AtomicUsize,
}

#[derive(Debug)]
struct State {
    runs: Runs,
    last: Option<NodePointer>,
}

impl Ordered {
    pub(super) fn new() -> Self {
        let state = State { runs: Arc::default(), last: None };
        Self { state: Mutex::new(state), allocated_bytes: AtomicUsize::new(0) }
    }

    /// Returns runs that contain every key now in the arena, and possibly some that are inserted concurrently.
    pub(super) fn runs(&self, arena: &Arena) -> Runs {
        // A panic under the lock leaves the last complete view in place.
        let mut state = self.state.lock();
        let mut next = match state.last {
            None => arena.first(),
            Some(last) => last.of(arena).next_inserted(),
        };
        if next.is_none() {
            return Arc::clone(&state.runs);
        }
        let mut last = state.last;
        let mut fresh = Vec::new();
        while let Some(node) = next {
            fresh.push(Element::new(node));
            last = Some(NodePointer::new(node, 0));
            next = node.next_inserted();
        }
        sort(&mut fresh, arena, 2);
        let mut runs = Vec::clone(&state.runs);
        let mut run = fresh.into_boxed_slice();
        while let Some(longer) = runs.pop_if(|longer| longer.len() <= GROWTH * run.len()) {
            run = merge(&longer, &run, arena);
        }
        runs.push(Arc::new(run));
        let bytes = runs.iter().map(|run| size_of_val(&***run)).sum();
        self.allocated_bytes.store(bytes, Ordering::Relaxed);
        *state = State { runs: Arc::new(runs), last };
        Arc::clone(&state.runs)
    }

    /// The size of the current runs. Older runs, kept alive by cursors, are not counted.
    pub(super) fn allocated_bytes(&self) -> usize {
        self.allocated_bytes.load(Ordering::Relaxed)
    }
}

/// The first ten bytes of a key, zero-padded, as two integers that preserve key order.
fn words(key: &[u8]) -> (u16, u64) {
    let keyspace = match key {
        [first, second, ..] => u16::from_be_bytes([*first, *second]),
        [first] => u16::from_be_bytes([*first, 0]),
        [] => 0,
    };
    (keyspace, word(key, 2))
}

/// The eight bytes of a key at offset `from`, zero-padded.
fn word(key: &[u8], from: usize) -> u64 {
    let rest = key.get(from..).unwrap_or_default();
    match rest.first_chunk::<8>() {
        Some(bytes) => u64::from_be_bytes(*bytes),
        None => {
            let mut bytes = [0; 8];
            bytes[..rest.len()].copy_from_slice(rest);
            u64::from_be_bytes(bytes)
        }
    }
}

/// Sorts elements whose keys are equal up to `depth_bytes` and whose words hold the eight bytes at that offset. Large groups with
/// equal words temporarily load their next words and recurse. A node is thus dereferenced once per eight shared bytes instead of
/// once per comparison.
fn sort(elements: &mut [Element], arena: &Arena, depth_bytes: usize) {
    elements.sort_unstable_by_key(|element| element.words());
    for group in elements.chunk_by_mut(|left, right| left.words() == right.words()) {
        if group.len() == 1 {
            continue;
        }
        if group.len() <= SMALL_GROUP || depth_bytes >= DEPTH_BYTES_MAX {
            group.sort_unstable_by(|left, right| left.node(arena).key().cmp(right.node(arena).key()));
            continue;
        }
        let common = group[0].word;
        for element in &mut *group {
            element.word = word(element.node(arena).key(), depth_bytes + 8);
        }
        sort(group, arena, depth_bytes + 8);
        for element in group {
            element.word = common;
        }
    }
}

fn merge(left: &[Element], right: &[Element], arena: &Arena) -> Run {
    let mut merged = Vec::with_capacity(left.len() + right.len());
    let (mut left, mut right) = (left, right);
    while let (Some(first), Some(second)) = (left.first(), right.first()) {
        if first.order(*second, arena) == Comparison::Less {
            merged.push(*first);
            left = &left[1..];
        } else {
            merged.push(*second);
            right = &right[1..];
        }
    }
    merged.extend_from_slice(left);
    merged.extend_from_slice(right);
    merged.into_boxed_slice()
}
