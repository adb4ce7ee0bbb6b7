//! Counts the live heap bytes of each simulated process, in a program whose allocator is a [`CountingAllocator`].
//!
//! An allocation belongs to the process whose task made it, until anyone frees it. Small ones are left out, and so are those of the
//! simulator itself, such as the contents of disks. The counts never enter the trace.
#![allow(unsafe_code, reason = "an allocator is an unsafe trait; every call is passed on unchanged")]

use std::alloc::{GlobalAlloc, Layout};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;

use super::current;
use super::state::{ProcessIndex, Shared};

const COUNTED_BYTES_MIN: usize = 128;

thread_local! {
    /// It has no destructor, so the allocator can always read it.
    static IS_COUNTING: Cell<bool> = const { Cell::new(false) };
    /// Whether small allocations are counted too, by number. It slows a run.
    static COUNTS_SMALL: Cell<bool> = const { Cell::new(false) };
    static HEAP: RefCell<Option<Heap>> = const { RefCell::new(None) };
}

#[derive(Default)]
struct Usage {
    live: u64,
    peak: u64,
    allocations: u64,
}

struct Heap {
    shared: Arc<Shared>,
    owners: BTreeMap<usize, ProcessIndex>,
    usage: BTreeMap<ProcessIndex, Usage>,
}

/// Wraps a program's allocator, for the check `heap`.
///
/// ```
/// #[global_allocator]
/// static ALLOCATOR: stormglass_runtime::CountingAllocator<std::alloc::System> = stormglass_runtime::CountingAllocator::new(std::alloc::System);
/// # fn main() {}
/// ```
#[derive(Debug)]
pub struct CountingAllocator<A>(A);

impl<A> CountingAllocator<A> {
    /// Counts what `allocator` allocates.
    pub const fn new(allocator: A) -> Self {
        Self(allocator)
    }
}

// SAFETY: each method forwards its arguments and its result. Counting does not unwind, and does not count its own allocations.
unsafe impl<A: GlobalAlloc> GlobalAlloc for CountingAllocator<A> {
    #[inline(always)]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: the caller's promises are those of this method.
        allocated(unsafe { self.0.alloc(layout) }, layout.size())
    }

    #[inline(always)]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        // SAFETY: as above.
        allocated(unsafe { self.0.alloc_zeroed(layout) }, layout.size())
    }

    #[inline(always)]
    unsafe fn realloc(&self, pointer: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        freed(pointer, layout.size());
        // SAFETY: as above.
        allocated(unsafe { self.0.realloc(pointer, layout, size) }, size)
    }

    #[inline(always)]
    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        freed(pointer, layout.size());
        // SAFETY: as above.
        unsafe { self.0.dealloc(pointer, layout) }
    }
}

#[cold]
fn with_heap<T>(work: impl FnOnce(&mut Heap) -> Option<T>) -> Option<T> {
    HEAP.try_with(|heap| work(heap.try_borrow_mut().ok()?.as_mut()?)).ok()?
}

#[inline(never)]
fn allocated(pointer: *mut u8, size: usize) -> *mut u8 {
    if IS_COUNTING.get() && (size >= COUNTED_BYTES_MIN || COUNTS_SMALL.get()) {
        with_heap(|heap| {
            let process = current::running().filter(|_| !heap.shared.is_locked() && !pointer.is_null())?;
            let usage = heap.usage.entry(process).or_default();
            usage.allocations += 1;
            if size < COUNTED_BYTES_MIN {
                return None;
            }
            usage.live += size as u64;
            usage.peak = usage.peak.max(usage.live);
            heap.owners.insert(pointer.addr(), process)
        });
    }
    pointer
}

#[inline(never)]
fn freed(pointer: *mut u8, size: usize) {
    if size >= COUNTED_BYTES_MIN && IS_COUNTING.get() {
        with_heap(|heap| {
            let usage = heap.usage.get_mut(&heap.owners.remove(&pointer.addr())?)?;
            usage.live = usage.live.saturating_sub(size as u64);
            Some(())
        });
    }
}

pub(super) fn begin(shared: &Arc<Shared>) {
    HEAP.set(Some(Heap { shared: shared.clone(), owners: BTreeMap::new(), usage: BTreeMap::new() }));
    IS_COUNTING.set(true);
}

pub(super) fn count_small() {
    COUNTS_SMALL.set(true);
}

pub(super) fn end() {
    COUNTS_SMALL.set(false);
    IS_COUNTING.set(false);
    drop(HEAP.take());
}

pub(super) fn is_counting() -> bool {
    IS_COUNTING.get()
}

/// The most that a process has held since the last call.
pub(super) fn take_peak(process: ProcessIndex) -> u64 {
    with_heap(|heap| heap.usage.get_mut(&process).map(|usage| std::mem::replace(&mut usage.peak, usage.live)))
        .unwrap_or(0)
}

/// How many allocations a process has made; 0 unless all are counted.
pub(super) fn allocations(process: ProcessIndex) -> u64 {
    with_heap(|heap| heap.usage.get(&process).filter(|_| COUNTS_SMALL.get()).map(|usage| usage.allocations))
        .unwrap_or(0)
}

/// Bytes from the network or the disk, in memory of the running process.
pub(super) fn own(bytes: Bytes) -> Bytes {
    if is_counting() { Bytes::copy_from_slice(&bytes) } else { bytes }
}
