//! What the code under test did outside the simulation, such as opening a real file.
//!
//! The replacements of libc's functions report it, and the harness listens. A run has its own thread, so this is thread-local.

use std::cell::Cell;

/// Whether real files, sockets and threads are noticed in this build.
pub const ARE_NOTICED: bool = cfg!(all(feature = "interpose", target_os = "linux"));

/// One such event.
#[derive(Debug)]
#[non_exhaustive]
pub enum Escape<'e> {
    /// A call failed, because it would have had a real effect.
    Refused {
        /// What is not simulated, and what to use instead.
        rule: &'static str,
        /// The function and its argument.
        call: &'e str,
    },
    /// The run goes on, but its verdict does not cover this.
    Uncovered(&'e str),
    /// A process read the wall clock, which is right unless a fault changes it.
    WallClock,
}

type Listener = Box<dyn FnMut(Escape<'_>)>;

thread_local! {
    static LISTENER: Cell<Option<Listener>> = const { Cell::new(None) };
}

/// Sets the listener of this run.
pub fn listen(listener: Option<Listener>) {
    LISTENER.set(listener);
}

/// Tells the listener, if there is one.
pub fn report(escape: Escape<'_>) {
    if let Ok(Some(mut listener)) = LISTENER.try_with(Cell::take) {
        listener(escape);
        LISTENER.set(Some(listener));
    }
}
