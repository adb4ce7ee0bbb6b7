//! Does the work of one run in a forked process, so that its statics, aborts and hangs affect no other run.
//!
//! ```text
//!   parent   fork ─▶ read the result, and watch the progress ─▶ the result, or how the child died
//!   child       ╰──▶ work, counting polls in shared memory ─▶ JSON ─▶ _exit
//! ```
//!
//! A fork needs no entry point in the program, so it also works under `cargo test`. Its hazard is a lock that another thread held at
//! that moment, which stays locked in the child. So a blocked child is replaced, until [`Retries`] calls it a deadlock.

mod child;
mod progress;
mod retries;
mod watchdog;

use std::io::{self, ErrorKind, Read as _};
use std::process::ExitStatus;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use self::child::Child;
pub(crate) use self::progress::{Position, Progress};
use self::retries::Retries;
pub(crate) use self::watchdog::Hang;
use self::watchdog::{PERIOD, Usage, Watchdog};

/// A child that gave no result.
#[derive(Debug)]
pub(crate) struct Death {
    pub(crate) cause: DeathCause,
    pub(crate) position: Position,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeathCause {
    Ended(ExitStatus),
    Hung(Hang),
}

/// The result of `work` in a child. `patience` is the CPU time that it may use without progress.
///
/// # Panics
///
/// The operating system cannot start a process.
pub(crate) fn isolated<T: Serialize + DeserializeOwned>(
    patience: Duration,
    work: &dyn Fn(&Progress) -> T,
) -> Result<T, Death> {
    let work = |progress: &Progress| serde_json::to_vec(&work(progress)).expect("a result serializes");
    let mut retries = Retries::new(patience);
    loop {
        let result = attempt(Watchdog::new(patience, retries.blocked_max()), &work);
        let death = match result.unwrap_or_else(|error| panic!("cannot run a process for the simulation: {error}")) {
            Ok(bytes) => return Ok(serde_json::from_slice(&bytes).expect("the child wrote its whole result")),
            Err(death) => death,
        };
        if death.cause != DeathCause::Hung(Hang::Blocked) || retries.is_deadlock(&death.position) {
            return Err(death);
        }
    }
}

fn attempt(mut watchdog: Watchdog, work: &dyn Fn(&Progress) -> Vec<u8>) -> io::Result<Result<Vec<u8>, Death>> {
    let progress = Progress::new()?;
    let (mut child, mut output) = Child::fork(&|| {
        let bytes = work(&progress);
        progress.finish();
        bytes
    })?;
    output.set_read_timeout(Some(PERIOD))?;
    let mut bytes = Vec::new();
    let cause = loop {
        match output.read_to_end(&mut bytes) {
            Ok(_) => match child.wait()? {
                status if status.success() && progress.is_finished() => return Ok(Ok(bytes)),
                status => break DeathCause::Ended(status),
            },
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Err(error) => return Err(error),
        }
        if let Some(hang) = watchdog.observe(progress.beat(), Usage::of(child.id())) {
            break DeathCause::Hung(hang);
        }
    };
    drop(child);
    Ok(Err(Death { cause, position: progress.position() }))
}
