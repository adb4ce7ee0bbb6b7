//! The process whose task is running, for code that is given no handle, such as a library's runtime trait with static functions.
//!
//! A run has its own thread, so this is thread-local.

use std::cell::{Cell, RefCell};

use super::node::NodeWorld;
use super::state::ProcessIndex;

thread_local! {
    static RUNNING: Cell<Option<ProcessIndex>> = const { Cell::new(None) };
    /// Dead processes stay, because their tasks may ask while they are dropped.
    static WORLDS: RefCell<Vec<NodeWorld>> = const { RefCell::new(Vec::new()) };
}

impl NodeWorld {
    /// The process of the calling task; `None` outside a simulation, or in a task of the harness.
    pub fn current() -> Option<Self> {
        world_of(RUNNING.get()?)
    }
}

#[inline]
pub(super) fn set_running(process: Option<ProcessIndex>) {
    RUNNING.set(process);
}

pub(super) fn running() -> Option<ProcessIndex> {
    RUNNING.get()
}

pub(super) fn world_of(process: ProcessIndex) -> Option<NodeWorld> {
    WORLDS.with_borrow(|worlds| worlds.get(process.0 as usize).cloned())
}

/// The clocks of the calling task's machine, or else true time. An allocator may ask at any moment, so this never panics.
#[cfg(feature = "interpose")]
pub(super) fn clocks() -> (stormglass_world::Instant, stormglass_world::WallTime) {
    let true_time = |micros| {
        let wall = stormglass_world::WallTime { micros: super::clock::WALL_ZERO_MICROS + micros };
        (stormglass_world::Instant::from_micros(micros), wall)
    };
    let read = |worlds: &RefCell<Vec<NodeWorld>>| {
        let worlds = worlds.try_borrow().ok()?;
        let identity = worlds.get(running().map_or(0, |process| process.0 as usize))?.identity();
        let state = (!identity.shared.is_locked()).then(|| identity.shared.lock())?;
        let micros = state.now_micros();
        let clock = &state.seat(identity.seat).clock;
        Some(if running().is_some() { (clock.now(micros), clock.wall(micros)) } else { true_time(micros) })
    };
    WORLDS.try_with(read).ok().flatten().unwrap_or_else(|| true_time(0))
}

pub(super) fn register(process: ProcessIndex, world: &NodeWorld) {
    WORLDS.with_borrow_mut(|worlds| {
        assert_eq!(worlds.len(), process.0 as usize, "every process is registered when it starts");
        worlds.push(world.clone());
    });
}

/// Releases the run's processes when it is dropped, while the thread's other locals still exist.
pub(super) struct Registry;

impl Drop for Registry {
    fn drop(&mut self) {
        super::heap::end();
        super::escapes::listen(None);
        drop(WORLDS.take());
    }
}
