//! Runs a user's command under a time and an output limit, and leaves none of its processes behind.
//!
//! Each command runs below a supervisor in its own process group (`descendants`). A terminal's Ctrl-C does not reach that group,
//! so the caller passes a cancellation flag.

use std::fmt;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, kill_process_group, waitid};

use crate::descendants;
use crate::error::Error;

/// How much of the end of a command's output is shown.
const TAIL_BYTES: u64 = 2_000;
const TAIL_LINES: usize = 8;

/// How a command ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// With this status; 128 plus the number of a signal, as in a shell.
    Exited(i32),
    TimedOut,
    /// A file that it writes grew beyond its limit.
    Overflowed,
}

impl Outcome {
    pub(crate) const PASSED: Self = Self::Exited(0);

    /// The status in reports. That of a command that was stopped is the one that `timeout` uses.
    pub(crate) fn status(self) -> i32 {
        if let Self::Exited(status) = self { status } else { 124 }
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exited(127) => formatter.write_str(
                "exited with status 127 (command not found; it runs in a copy of --dir, so give scripts by absolute path)",
            ),
            Self::Exited(status) => write!(formatter, "exited with status {status}"),
            Self::TimedOut => formatter.write_str("did not finish in time"),
            Self::Overflowed => formatter.write_str("printed too much"),
        }
    }
}

/// When to stop a command.
pub(crate) struct Bounds<'a> {
    pub(crate) time: Duration,
    /// Files, with their largest sizes in bytes.
    pub(crate) files: &'a [(&'a Path, usize)],
    pub(crate) cancel: &'a AtomicBool,
}

/// Runs `script` with `sh` in `directory`. `shell` is `sh` itself, or a wrapper whose last argument is `sh`.
pub(crate) fn in_shell(shell: &Command, script: &str, directory: &Path) -> Command {
    let mut command = descendants::supervised(shell);
    command.args(["-c", "--", script]).current_dir(directory).env("PWD", directory).env("STORM_DIR", directory);
    // Shells inspect $OLDPWD, which may be the user's directory.
    command.env_remove("OLDPWD");
    command
}

/// Runs a command that [`in_shell`] has made.
pub(crate) fn run(command: &mut Command, bounds: &Bounds<'_>) -> Result<Outcome, Error> {
    let failed = Error::io(Path::new("sh"));
    let mut child = command.spawn().map_err(&failed)?;
    let id = Pid::from_child(&child);
    let started = Instant::now();
    let is_over = |(path, limit): &(&Path, usize)| path.metadata().is_ok_and(|file| file.len() > *limit as u64);
    // NOWAIT leaves a zombie, so that the id still names this group when it is killed.
    let ended = WaitIdOptions::EXITED | WaitIdOptions::STOPPED | WaitIdOptions::NOWAIT;
    let cut_short = loop {
        let has_ended = !matches!(waitid(WaitId::Pid(id), ended | WaitIdOptions::NOHANG), Ok(None));
        if bounds.files.iter().any(is_over) {
            break Some(Outcome::Overflowed);
        } else if has_ended {
            break None;
        } else if started.elapsed() > bounds.time || bounds.cancel.load(Ordering::Relaxed) {
            break Some(Outcome::TimedOut);
        }
        std::thread::sleep((started.elapsed() / 16).clamp(Duration::from_micros(200), Duration::from_millis(20)));
    };
    // These calls fail only if the supervisor is gone.
    let _ = kill_process(id, Signal::STOP);
    let is_stopped = || waitid(WaitId::Pid(id), ended).is_ok_and(|status| status.is_some_and(|it| it.stopped()));
    let has_supervisor = is_stopped();
    let killed = descendants::kill_all(id);
    if has_supervisor && cut_short.is_none() && killed.is_ok() {
        // If a signal to the whole group has stopped it, it has yet to stop itself.
        while kill_process(id, Signal::CONT).is_ok() && is_stopped() {}
    } else {
        let _ = kill_process_group(id, Signal::KILL);
    }
    let status = child.wait().map_err(&failed)?;
    if let Err(left) = killed {
        let reason = format!("process {} was started by a command, and cannot be killed", left.as_raw_nonzero());
        return Err(failed(io::Error::other(reason)));
    }
    if bounds.cancel.load(Ordering::Relaxed) {
        return Err(Error::Interrupted);
    }
    Ok(cut_short.unwrap_or(Outcome::Exited(status.code().unwrap_or(128 + status.signal().unwrap_or(0)))))
}

/// The last lines of a log; empty if it cannot be read.
pub(crate) fn tail(log: &Path) -> String {
    let mut bytes = Vec::new();
    let _ = File::open(log).and_then(|mut file| {
        file.seek(SeekFrom::Start(file.metadata()?.len().saturating_sub(TAIL_BYTES)))?;
        file.take(TAIL_BYTES).read_to_end(&mut bytes)
    });
    last_lines(&bytes)
}

pub(crate) fn last_lines(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(&bytes[bytes.len().saturating_sub(TAIL_BYTES as usize)..]);
    let lines: Vec<&str> = text.trim_end().lines().collect();
    lines[lines.len().saturating_sub(TAIL_LINES)..].join("\n")
}

/// The last lines of a log, as the end of an error message.
pub(crate) fn quoted_tail(log: &Path) -> String {
    tail(log).lines().map(|line| format!("\n  | {}", crate::describe::printable(line))).collect()
}
