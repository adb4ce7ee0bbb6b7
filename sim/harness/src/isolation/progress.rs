//! How far a run has come, in memory that its process shares with its parent.
//!
//! The parent reads it for the watchdog, and to say where a child died.
#![allow(unsafe_code, reason = "the standard library has no shared memory")]

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU16, AtomicU64};

use stormglass_world::NodeId;

const PANIC_BYTES: usize = 2_000;

/// All zeros is its initial value.
struct Page {
    polls: AtomicU64,
    micros: AtomicU64,
    /// Nodes are numbered from 1.
    node: AtomicU16,
    is_exempt: AtomicBool,
    is_finished: AtomicBool,
    panic: [AtomicU8; PANIC_BYTES],
}

struct Mapping(*mut libc::c_void);

// SAFETY: the page has only atomics.
unsafe impl Send for Mapping {}
// SAFETY: the same.
unsafe impl Sync for Mapping {}

impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: every reference to the page borrows from this mapping.
        unsafe { libc::munmap(self.0, size_of::<Page>()) };
    }
}

/// Clones share the page.
#[derive(Clone)]
pub(crate) struct Progress(Arc<Mapping>);

/// The last poll that a run began.
#[derive(Debug)]
pub(crate) struct Position {
    pub(crate) polls: u64,
    pub(crate) micros: u64,
    pub(crate) node: Option<NodeId>,
    /// Only the harness's own code or the panic hook was running.
    pub(super) is_exempt: bool,
    /// The description of the run's first panic.
    pub(crate) panic: Option<String>,
}

impl Progress {
    pub(crate) fn new() -> io::Result<Self> {
        let access = libc::PROT_READ | libc::PROT_WRITE;
        // SAFETY: a new anonymous mapping overlaps nothing.
        let address = unsafe {
            libc::mmap(std::ptr::null_mut(), size_of::<Page>(), access, libc::MAP_SHARED | libc::MAP_ANON, -1, 0)
        };
        if address == libc::MAP_FAILED { Err(io::Error::last_os_error()) } else { Ok(Self(Arc::new(Mapping(address)))) }
    }

    fn page(&self) -> &Page {
        // SAFETY: the mapping is aligned, large enough, and was zeroed.
        unsafe { &*self.0.0.cast() }
    }

    /// Counts a step, and returns its number. Only one thread at a time does.
    pub(crate) fn advance(&self, micros: u64, node: Option<NodeId>) -> u64 {
        let page = self.page();
        let polls = page.polls.load(Relaxed) + 1;
        page.polls.store(polls, Relaxed);
        page.micros.store(micros, Relaxed);
        page.node.store(node.map_or(0, |node| node.0), Relaxed);
        polls
    }

    /// The virtual time of the last step.
    pub(crate) fn micros(&self) -> u64 {
        self.page().micros.load(Relaxed)
    }

    /// Says whether only the harness's own code runs, which may take any CPU time.
    pub(crate) fn set_exempt(&self, is_exempt: bool) {
        self.page().is_exempt.store(is_exempt, Relaxed);
    }

    /// Keeps the first one.
    pub(crate) fn note_panic(&self, description: &str) {
        let slots = &self.page().panic;
        if slots[0].load(Relaxed) == 0 {
            slots.iter().zip(description.bytes()).for_each(|(slot, byte)| slot.store(byte, Relaxed));
        }
    }

    pub(super) fn finish(&self) {
        self.page().is_finished.store(true, Relaxed);
    }

    pub(super) fn is_finished(&self) -> bool {
        self.page().is_finished.load(Relaxed)
    }

    /// The number of steps; `None` while it is exempt.
    pub(super) fn beat(&self) -> Option<u64> {
        (!self.page().is_exempt.load(Relaxed)).then(|| self.page().polls.load(Relaxed))
    }

    pub(super) fn position(&self) -> Position {
        let page = self.page();
        let panic: Vec<u8> = page.panic.iter().map(|byte| byte.load(Relaxed)).take_while(|byte| *byte != 0).collect();
        Position {
            polls: page.polls.load(Relaxed),
            micros: page.micros.load(Relaxed),
            node: Some(NodeId(page.node.load(Relaxed))).filter(|node| node.0 > 0),
            is_exempt: page.is_exempt.load(Relaxed),
            panic: (!panic.is_empty()).then(|| String::from_utf8_lossy(&panic).into_owned()),
        }
    }
}
