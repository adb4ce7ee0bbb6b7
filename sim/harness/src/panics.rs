//! Captures panics in the code under test, so that they are reported as failures with a source location instead of printed.
//!
//! ```text
//!   thread of a run ── watch(slot) ──▶ a panic anywhere in it ── hook ──▶ slot: "wal/mod.rs:120: message"
//!   any other thread ────────────────▶ a panic ── hook ──▶ the previous hook
//! ```
//!
//! A caught panic's payload has no location. Only the process-wide panic hook has it, so the hook checks whether its thread belongs to
//! a run. With RUST_BACKTRACE set, the usual report is printed as well.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::panic::{self, PanicHookInfo};
use std::sync::{Arc, Once};

use parking_lot::Mutex;

use crate::isolation::Progress;

const UNKNOWN_LOCATION: &str = "an unknown location";

/// Starts the description of a panic; its location follows.
pub const PANICKED_AT: &str = "the code under test panicked at ";

/// A panic in the code under test.
#[derive(Debug, Clone)]
pub struct Panic {
    /// Its file and line.
    pub location: String,
    message: String,
}

impl std::fmt::Display for Panic {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{PANICKED_AT}{}: {}", self.location, self.message)
    }
}

/// Holds a run's first panic.
#[derive(Debug, Clone, Default)]
pub struct PanicSlot(Arc<Mutex<Option<Panic>>>);

thread_local! {
    static IS_SHOWN: Cell<bool> = const { Cell::new(true) };
    static PROGRESS: RefCell<Option<Progress>> = const { RefCell::new(None) };
    static WATCHED: RefCell<Option<PanicSlot>> = const { RefCell::new(None) };
}

impl PanicSlot {
    /// Records this thread's panics in the slot from now on.
    pub fn watch(self) {
        Self::install();
        WATCHED.set(Some(self));
    }

    /// The same, and tells the parent process of the first one before it unwinds. Only a run that is shown prints a backtrace.
    pub(crate) fn watch_with(self, progress: Progress, is_shown: bool) {
        IS_SHOWN.set(is_shown);
        self.watch();
        PROGRESS.set(Some(progress));
    }

    /// Installs the process's hook, once.
    pub(crate) fn install() {
        static INSTALLED: Once = Once::new();
        INSTALLED.call_once(install);
    }

    /// The result of `work` on this thread, or its panic.
    pub(crate) fn catch<T>(work: impl FnOnce() -> T) -> Result<T, Panic> {
        let slot = Self::default();
        slot.clone().watch();
        let result = panic::catch_unwind(panic::AssertUnwindSafe(work));
        WATCHED.set(None);
        result.map_err(|caught| slot.take(&*caught))
    }

    /// The recorded panic, or else the caught one, without its location.
    pub fn take(&self, caught: &(dyn Any + Send)) -> Panic {
        let recorded = self.0.lock().take();
        recorded
            .unwrap_or_else(|| Panic { location: UNKNOWN_LOCATION.to_string(), message: message(caught).to_string() })
    }
}

fn install() {
    let before = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        let watched = WATCHED.with_borrow(Clone::clone);
        if let Some(slot) = &watched {
            slot.0.lock().get_or_insert_with(|| described(panic));
        }
        let progress = PROGRESS.try_with(|progress| progress.borrow().clone()).ok().flatten();
        if let Some(progress) = &progress {
            progress.note_panic(&described(panic).to_string());
            // A backtrace can take seconds.
            progress.set_exempt(true);
        }
        if watched.is_none() || (IS_SHOWN.get() && std::env::var_os("RUST_BACKTRACE").is_some()) {
            before(panic);
        }
        progress.iter().for_each(|progress| progress.set_exempt(false));
    }));
}

fn described(panic: &PanicHookInfo<'_>) -> Panic {
    let location = panic.location().map_or(UNKNOWN_LOCATION.to_string(), |at| format!("{}:{}", at.file(), at.line()));
    Panic { location, message: message(panic.payload()).to_string() }
}

fn message(payload: &(dyn Any + Send)) -> &str {
    let text = payload.downcast_ref::<String>().map(String::as_str);
    text.or(payload.downcast_ref::<&str>().copied()).unwrap_or("without a message")
}

/// Returns the result of `run`, or its panic message.
pub fn caught<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    panic::catch_unwind(panic::AssertUnwindSafe(run)).map_err(|panic| {
        let words = panic.downcast_ref::<String>().cloned();
        let words = words.or_else(|| panic.downcast_ref::<&str>().map(|words| (*words).to_string()));
        format!("it panicked: {}", words.unwrap_or_else(|| "no panic message".to_string()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_panic_of_a_run_is_reported_with_its_location() {
        let slot = PanicSlot::default();
        let watched = slot.clone();
        let caught = std::thread::spawn(move || {
            watched.watch();
            drop(panic::catch_unwind(|| panic!("the log of {} is torn", "n3")));
            panic!("and then some");
        });
        let caught = caught.join().expect_err("it panics");
        let description = slot.take(&*caught).to_string();
        assert!(
            description.starts_with("the code under test panicked at ") && description.contains("src/panics.rs:"),
            "{description}"
        );
        assert!(description.ends_with(": the log of n3 is torn"), "{description}");
    }
}
