//! A single-writer, lock-free-read hash table from keys to nodes.
//!
//! ```text
//!   hash     tag u16 │ ... │ shard, 4 bits │ slot
//!   slot     tag u16 │ node's address, 48 bits                                  all zero: empty
//!   lookup   linear probing from hash mod slots, until the key or an empty slot is found
//!   growth   the writer fills a table of twice the size and publishes it; the old table stays unchanged for
//!            concurrent readers until the memtable is dropped
//! ```
//!
//! Slots are written once, so a reader that reaches an empty slot knows that the key was absent when the lookup started, or is being
//! inserted concurrently. The table has sixteen shards, so a resize rehashes only a sixteenth of the keys.

use std::array;
use std::sync::atomic::AtomicUsize;

use super::arena::{Arena, NodePointer, NodeRef, Published, Slot, Writer};
use super::atomics::Ordering;

const SHARDS: usize = 16;

/// The hash tables.
#[derive(Debug)]
pub(super) struct Index {
    shards: [Shard; SHARDS],
}

#[derive(Debug)]
struct Shard {
    slots: Published<Box<[Slot]>>,
    /// The number of filled slots. Only the writer uses it.
    filled: AtomicUsize,
    allocated_slots: AtomicUsize,
}

impl Index {
    /// Empty tables with this many slots each, a power of two.
    pub(super) fn new(slots: usize) -> Self {
        assert!(slots.is_power_of_two(), "the slot count must be a power of two");
        let shard = |_| Shard {
            slots: Published::new(empty(slots)),
            filled: AtomicUsize::new(0),
            allocated_slots: AtomicUsize::new(slots),
        };
        Self { shards: array::from_fn(shard) }
    }

    /// The key's node.
    #[inline]
    pub(super) fn find<'a>(&self, arena: &'a Arena, key: &[u8], hash: u64) -> Option<NodeRef<'a>> {
        let slots = self.shard(hash).slots.get();
        let mask = slots.len() - 1;
        let mut index = hash as usize & mask;
        while let Some(pointer) = slots[index].load() {
            if pointer.tag() == tag(hash) {
                let node = pointer.of(arena);
                if node.key() == key {
                    return Some(node);
                }
            }
            index = (index + 1) & mask;
        }
        None
    }

    /// Adds a node whose key is not there yet.
    pub(super) fn insert(&self, _writer: &mut Writer<'_>, arena: &Arena, node: NodeRef<'_>) {
        let hash = node.hash();
        let shard = self.shard(hash);
        let slots = shard.slots.get();
        let filled = shard.filled.load(Ordering::Relaxed) + 1;
        shard.filled.store(filled, Ordering::Relaxed);
        if filled <= slots.len() / 4 * 3 {
            place(slots, NodePointer::new(node, tag(hash)), hash);
            return;
        }
        let larger = empty(slots.len() * 2);
        // Reading a node's hash misses the processor's cache. In a loop of their own, those misses overlap.
        let pointers: Vec<NodePointer> = slots.iter().filter_map(Slot::load).collect();
        let hashes: Vec<u64> = pointers.iter().map(|pointer| pointer.of(arena).hash()).collect();
        for (pointer, hash) in pointers.into_iter().zip(hashes) {
            place(&larger, pointer, hash);
        }
        place(&larger, NodePointer::new(node, tag(hash)), hash);
        shard.allocated_slots.fetch_add(larger.len(), Ordering::Relaxed);
        shard.slots.publish(larger);
    }

    /// The size of the current and all replaced tables.
    pub(super) fn allocated_bytes(&self) -> usize {
        let slots: usize = self.shards.iter().map(|shard| shard.allocated_slots.load(Ordering::Relaxed)).sum();
        slots * size_of::<Slot>()
    }

    #[inline]
    fn shard(&self, hash: u64) -> &Shard {
        &self.shards[(hash >> 44) as usize % SHARDS]
    }
}

fn empty(slots: usize) -> Box<[Slot]> {
    (0..slots).map(|_| Slot::default()).collect()
}

/// Stores a node in the first empty slot. The load factor limit of 3/4 guarantees that there is one.
fn place(slots: &[Slot], node: NodePointer, hash: u64) {
    let mask = slots.len() - 1;
    let mut index = hash as usize & mask;
    while slots[index].load().is_some() {
        index = (index + 1) & mask;
    }
    slots[index].store(node);
}

#[inline]
fn tag(hash: u64) -> u16 {
    (hash >> 48) as u16
}
