//! Runs the user's check on one state, in a private copy.
//!
//! ```text
//!   scratch/check-N/state    the working directory, also $STORM_DIR
//!   scratch/check-N/output   what the workload had printed: standard input, also $STORM_OUTPUT
//!   scratch/check-N/log      what the check prints
//! ```

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::AtomicBool;

use crate::describe::printable;
use crate::error::Error;
use crate::limits;
use crate::options::Options;
use crate::original::Original;
use crate::process::{self, Bounds, Outcome};
use crate::tree::{self, Tree};

/// Runs checks. Each job has its own directory.
pub(crate) struct Checker<'a> {
    pub(crate) options: &'a Options,
    pub(crate) scratch: &'a Path,
    pub(crate) cancel: &'a AtomicBool,
}

impl Checker<'_> {
    pub(crate) fn check(&self, job: usize, state: &Tree, output: &[u8]) -> Result<Outcome, Error> {
        self.run(Command::new("sh"), job, state, output)
    }

    /// The output of a job's latest check.
    pub(crate) fn log(&self, job: usize) -> PathBuf {
        self.directory(job).join("log")
    }

    fn directory(&self, job: usize) -> PathBuf {
        self.scratch.join(format!("check-{job}"))
    }

    fn run(&self, mut shell: Command, job: usize, state: &Tree, output: &[u8]) -> Result<Outcome, Error> {
        let (directory, log) = (self.directory(job), self.log(job));
        let (root, printed) = (directory.join("state"), directory.join("output"));
        tree::remove(&directory)?;
        state.write(&root)?;
        fs::write(&printed, output).map_err(Error::io(&printed))?;
        let append = || File::options().create(true).append(true).open(&log).map_err(Error::io(&log));
        process::in_shell(&mut shell, &self.options.check, &root);
        shell.env("STORM_OUTPUT", &printed).stdin(File::open(&printed).map_err(Error::io(&printed))?);
        let bounds =
            Bounds { time: self.options.check_timeout, files: &[(&log, limits::LOG_BYTES)], cancel: self.cancel };
        process::run(shell.stdout(append()?).stderr(append()?), &bounds)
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
        match self.check(0, state, output)? {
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
        self.run(traced, 0, state, output)?;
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
