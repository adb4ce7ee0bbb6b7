//! Does the work of one run in a forked process, so that its statics, aborts and hangs affect no other run.
//!
//! ```text
//!   parent   fork ─▶ read the result, and watch the progress ─▶ the result, or how the child died
//!   child       ╰──▶ work, counting polls in shared memory ─▶ JSON ─▶ _exit
//! ```
//!
//! A fork needs no entry point in the program, so it also works under `cargo test`. Its hazard is a lock that another thread held at
//! that moment. So a deadlock counts only if a second child stops at the same poll.

mod child;
mod progress;
mod watchdog;

use std::io::{self, ErrorKind, Read as _};
use std::process::ExitStatus;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;

use self::child::Child;
pub(crate) use self::progress::{Position, Progress};
pub(crate) use self::watchdog::Hang;
use self::watchdog::{PERIOD, Usage, Watchdog};

/// How long the first child may be blocked.
const SUSPICION: Duration = Duration::from_millis(100);

/// A blocked child gets this part of the time of a busy one.
const BLOCKED_ONE_IN: u32 = 5;

const ATTEMPTS_MAX: usize = 8;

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
    let mut blocked_at = None;
    let mut attempts = 0;
    loop {
        attempts += 1;
        let is_decisive = blocked_at.is_some() || attempts == ATTEMPTS_MAX;
        let blocked_max = if is_decisive { SUSPICION.max(patience / BLOCKED_ONE_IN) } else { SUSPICION };
        let result = attempt(Watchdog::new(patience, blocked_max), &work);
        let death = match result.unwrap_or_else(|error| panic!("cannot run a process for the simulation: {error}")) {
            Ok(bytes) => return Ok(serde_json::from_slice(&bytes).expect("the child wrote its whole result")),
            Err(death) => death,
        };
        let polls = death.position.polls;
        if death.cause != DeathCause::Hung(Hang::Blocked) || blocked_at == Some(polls) || attempts == ATTEMPTS_MAX {
            return Err(death);
        }
        blocked_at = (polls > 0).then_some(polls);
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
