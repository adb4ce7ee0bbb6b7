//! Runs the user's check on one state, in a private copy.
//!
//! ```text
//!   scratch/check-N/state    the working directory, also $STORM_DIR
//!   scratch/check-N/output   what the workload had printed: standard input, also $STORM_OUTPUT
//!   scratch/check-N/log      what the check prints
//! ```

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use crate::describe::printable;
use crate::error::Error;
use crate::limits;
use crate::options::Options;
use crate::original::Original;
use crate::owners::open_passage;
use crate::process::{self, Bounds, Outcome};
use crate::tree::{self, Tree};

/// Runs checks. Each job has its own directory.
pub(crate) struct Checker<'a> {
    pub(crate) options: &'a Options,
    pub(crate) scratch: &'a Path,
    pub(crate) cancel: &'a AtomicBool,
    /// The longest time that a check has taken to pass, in microseconds.
    pub(crate) slowest_micros: AtomicU64,
}

impl Checker<'_> {
    pub(crate) fn check(&self, time: Duration, job: usize, state: &Tree, output: &[u8]) -> Result<Outcome, Error> {
        self.run(&Command::new("sh"), time, job, state, output)
    }

    pub(crate) fn slowest(&self) -> Duration {
        Duration::from_micros(self.slowest_micros.load(Ordering::Relaxed))
    }

    /// The directory in which a job's latest check ran.
    pub(crate) fn state(&self, job: usize) -> PathBuf {
        self.directory(job).join("state")
    }

    /// The output of a job's latest check.
    pub(crate) fn log(&self, job: usize) -> PathBuf {
        self.directory(job).join("log")
    }

    fn directory(&self, job: usize) -> PathBuf {
        self.scratch.join(format!("check-{job}"))
    }

    /// Runs the check through `shell`: `sh`, or a wrapper whose last argument is `sh`.
    pub(crate) fn run(
        &self,
        shell: &Command,
        time: Duration,
        job: usize,
        state: &Tree,
        output: &[u8],
    ) -> Result<Outcome, Error> {
        let directory = self.directory(job);
        let log = self.log(job);
        let printed = directory.join("output");
        tree::remove(&directory)?;
        state.write(&self.state(job))?;
        open_passage(&directory)?;
        let readable = || fs::set_permissions(&printed, Permissions::from_mode(0o644));
        fs::write(&printed, output).and_then(|()| readable()).map_err(Error::io(&printed))?;
        let append = || File::options().create(true).append(true).open(&log).map_err(Error::io(&log));
        let mut command = process::in_shell(shell, &self.options.check, &self.state(job));
        command.env("STORM_OUTPUT", &printed).stdin(File::open(&printed).map_err(Error::io(&printed))?);
        let bounds = Bounds { time, files: &[(&log, limits::LOG_BYTES)], cancel: self.cancel };
        let started = Instant::now();
        let outcome = process::run(command.stdout(append()?).stderr(append()?), &bounds)?;
        if outcome == Outcome::PASSED && shell.get_program() == "sh" {
            self.slowest_micros.fetch_max(started.elapsed().as_micros() as u64, Ordering::Relaxed);
        }
        Ok(outcome)
    }

    /// Requires that the check passes on an uncrashed state, and leaves the user's directory alone.
    pub(crate) fn baseline(
        &self,
        name: &'static str,
        state: &Tree,
        output: &[u8],
        original: &Original,
    ) -> Result<(), Error> {
        self.probe(state, output, original)?;
        match self.check(self.options.check_timeout, 0, state, output)? {
            Outcome::PASSED => Ok(()),
            outcome => Err(Error::Baseline {
                state: name,
                outcome: outcome.to_string(),
                log: process::quoted_tail(&self.log(0)),
            }),
        }
    }

    /// Runs the check while strace denies every call on the user's files. A check that makes one would test the wrong files,
    /// and could damage them. The exit status is ignored, because some programs behave differently under ptrace.
    fn probe(&self, state: &Tree, output: &[u8], original: &Original) -> Result<(), Error> {
        let trace = self.scratch.join("check-trace");
        let mut traced = Command::new("strace");
        // With -D, the run ends with the shell, as an ordinary one does.
        traced.args(["-D", "-f", "-qq", "-y", "-e", "trace=%file,%desc", "-e", "inject=%file,%desc:error=EACCES"]);
        for path in original.guarded() {
            traced.arg("-P").arg(path);
        }
        traced.arg("-o").arg(&trace).arg("sh");
        self.run(&traced, self.options.check_timeout, 0, state, output)?;
        let text = fs::read_to_string(&trace).unwrap_or_default();
        let Some(line) = text.lines().find(|line| line.ends_with("(INJECTED)")) else { return Ok(()) };
        let call = line.split_once(' ').and_then(|(_, rest)| rest.split_once(" = ")).map_or(line, |(call, _)| call);
        let reason = format!(
            "it accesses {} instead of the crash state; use relative paths or $STORM_DIR. This call was denied: {}",
            original.path.display(),
            printable(call.trim())
        );
        Err(Error::Option { option: "--check", reason })
    }
}
