//! Runs simulations in child processes, because a thread that spins or blocks cannot be stopped, and an abort ends them all.
//!
//! ```text
//!   parent ─▶ child: the run, and a watchdog thread ── no progress ──▶ exit code ─┐
//!                      ╰── stack overflow, failed allocation ────────▶ signal ────┴─▶ the parent names the failure
//! ```
//!
//! Time spent waiting for a core never counts. The watchdog also ends a child whose parent is gone.

use std::path::PathBuf;
use std::process::{Command, ExitCode, ExitStatus, exit};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;
use std::{env, fs, thread};

use stormglass_runner::world::heartbeat;

use crate::Failed;

/// The variable with the time that one poll may take. With `0s`, runs stay in the process and are not watched.
pub const LIMIT: &str = "STORM_WATCHDOG";
const LIMIT_DEFAULT: Duration = Duration::from_secs(10);
/// The checks after a run may take this many times the limit, and so may all runs of a generated seed.
const LONG_FACTOR: u32 = 30;
const TICK: Duration = Duration::from_millis(100);

/// The variable that gives a child the id of its parent.
const PARENT: &str = "STORM_PARENT";

const EXIT_SPINS: i32 = 10;
const EXIT_BLOCKED: i32 = 11;
const EXIT_ENDLESS: i32 = 12;

/// What may be assumed of the watched work.
#[derive(Clone, Copy, Default)]
pub(crate) struct Watch {
    /// It is one generated seed, so its total time is bounded.
    pub(crate) is_generated: bool,
    /// It prints, so it may wait for its reader.
    pub(crate) may_block: bool,
}

pub(crate) fn limit() -> Result<Duration, Failed> {
    let limit = env::var(LIMIT).map_or(Ok(LIMIT_DEFAULT), |text| humantime::parse_duration(&text));
    limit
        .map_err(|error| Failed::usage(format!("{LIMIT}: {error}; expected a time such as 30s, or 0s for no watchdog")))
}

/// This program, as a watched child.
pub(crate) fn child() -> Command {
    // A build may replace the file during a campaign.
    let program = env::current_exe().ok().filter(|path| path.exists());
    let mut command = Command::new(program.unwrap_or_else(|| PathBuf::from("/proc/self/exe")));
    command.env(PARENT, std::process::id().to_string());
    command
}

pub(crate) fn cannot_start(error: std::io::Error) -> Failed {
    Failed::environment(format!("cannot start a second storm process: {error}"))
}

/// Repeats the command line in a child, which calls `command`.
pub(crate) fn supervise(command: impl FnOnce() -> Result<ExitCode, Failed>) -> Result<ExitCode, Failed> {
    if limit()?.is_zero() || env::var_os(PARENT).is_some() {
        return command();
    }
    let status = child().args(env::args_os().skip(1)).status().map_err(cannot_start)?;
    match status.code() {
        Some(code @ 0..EXIT_SPINS) => Ok(ExitCode::from(code as u8)),
        _ => {
            let (signature, description) = failure(status);
            Err(Failed { code: 1, message: format!("{signature}: {description}") })
        }
    }
}

/// The signature and the description of a run that ended its process.
pub(crate) fn failure(status: ExitStatus) -> (&'static str, String) {
    match status.code() {
        Some(EXIT_SPINS) => ("the run spins", format!("a task computes without yielding (limit: {LIMIT})")),
        Some(EXIT_BLOCKED) => ("the run hangs", format!("its thread is blocked (limit: {LIMIT})")),
        Some(EXIT_ENDLESS) => ("the run does not end", format!("it took {LONG_FACTOR} times the limit {LIMIT}")),
        _ => ("the run aborts", format!("its process ended with {status}")),
    }
}

impl Watch {
    /// Calls `work`. In a child, ends the process if that stalls.
    pub(crate) fn during<T>(self, work: impl FnOnce() -> T) -> T {
        let parent = env::var(PARENT).ok().and_then(|id| id.parse().ok());
        let (_working, done) = mpsc::channel();
        if let Some((parent, limit)) = parent.zip(limit().ok().filter(|limit| !limit.is_zero())) {
            thread::spawn(move || self.patrol(parent, limit, &done));
        }
        work()
    }

    fn patrol(self, parent: u32, limit: Duration, done: &Receiver<()>) {
        let long_limit = limit.saturating_mul(LONG_FACTOR);
        let cpu_at_start = cpu_time();
        let mut cpu_at_poll = cpu_at_start;
        let mut blocked = Duration::ZERO;
        while done.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
            let is_simulating = heartbeat::is_simulating();
            let cpu = cpu_time();
            if heartbeat::take() {
                cpu_at_poll = cpu;
                blocked = Duration::ZERO;
            } else if !self.may_block && others_sleep().unwrap_or(cpu - cpu_at_poll < limit / 2) {
                blocked += TICK;
            }
            if std::os::unix::process::parent_id() != parent || blocked > limit {
                exit(EXIT_BLOCKED);
            } else if is_simulating && cpu - cpu_at_poll > limit {
                exit(EXIT_SPINS);
            } else if cpu - if self.is_generated { cpu_at_start } else { cpu_at_poll } > long_limit {
                exit(EXIT_ENDLESS);
            }
        }
    }
}

fn cpu_time() -> Duration {
    rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime).try_into().unwrap_or_default()
}

/// Whether no other thread runs, or waits for a core or a disk; `None` without `/proc`.
fn others_sleep() -> Option<bool> {
    let threads = fs::read_dir("/proc/self/task").ok()?.flatten();
    let states = threads.filter_map(|thread| fs::read_to_string(thread.path().join("stat")).ok());
    Some(states.filter(|stat| !stat.contains(") S ")).count() <= 1)
}
