//! Keeps `std::process::exit(0)` in the code under test from ending a campaign as a success, if its runs are not isolated.
//!
//! `exit` unwinds no stack, but glibc runs the destructors of the calling thread's locals. One of them sees that its run has not ended.

use std::cell::Cell;
use std::io::{self, Write as _};

struct Running(Cell<Option<u64>>);

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(seed) = self.0.get() {
            let _ = writeln!(io::stderr(), "error: seed {seed} called `std::process::exit`, which is not simulated");
            std::process::abort();
        }
    }
}

thread_local! {
    static RUNNING: Running = const { Running(Cell::new(None)) };
}

/// While it exists, an exit on this thread aborts the program with a message.
pub(super) struct Forbidden(());

impl Forbidden {
    pub(super) fn in_run_of(seed: u64) -> Self {
        RUNNING.with(|running| running.0.set(Some(seed)));
        Self(())
    }
}

impl Drop for Forbidden {
    fn drop(&mut self) {
        RUNNING.with(|running| running.0.set(None));
    }
}
