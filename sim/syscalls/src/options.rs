//! The inputs of a crash test, and their validation.
//! Everything that can be checked without running a command is checked here, first.

use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use crate::disk::Model;
use crate::error::Error;

/// The largest values of `survivors`, `jobs` and `recoveries`.
const SURVIVORS_MAX: usize = 4096;
const JOBS_MAX: usize = 256;
const RECOVERIES_MAX: usize = 1000;

/// What to test, and how hard. Each field is the option of `storm syscalls` with the same name.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Options {
    /// The initial state. It is only read: both commands run in copies.
    pub dir: PathBuf,
    /// The shell command to record. What it prints counts as acknowledged.
    pub workload: String,
    /// The shell command that exits with 0 if a state is acceptable.
    pub check: String,
    /// The harshest disk model to assume.
    pub model: Model,
    /// The time limit for the whole test.
    pub time: Duration,
    /// The time limit for one run of the check.
    pub check_timeout: Duration,
    /// The search stops after this many distinct crash states.
    pub states: Option<u64>,
    /// The largest number of crash states to sample at one crash point, besides the single tears of its latest write.
    pub survivors: usize,
    /// The number of distinct recoveries during which the check itself is crashed.
    pub recoveries: usize,
    /// Selects the sample.
    pub seed: u64,
    /// The number of checks that run at once.
    pub jobs: usize,
    /// Memory-mapped files, relative to `dir`, whose contents the program does not need after a crash.
    pub ignore_mapped: Vec<PathBuf>,
    /// Where reports and failing states go. By default that is a new temporary directory, created only if needed.
    pub out: Option<PathBuf>,
}

impl Options {
    /// The default options for these commands.
    pub fn new(dir: impl Into<PathBuf>, workload: impl Into<String>, check: impl Into<String>) -> Self {
        Self {
            dir: dir.into(),
            workload: workload.into(),
            check: check.into(),
            model: Model::default(),
            time: Duration::from_secs(300),
            check_timeout: Duration::from_secs(30),
            states: None,
            survivors: 24,
            recoveries: 0,
            seed: 1,
            jobs: 1,
            ignore_mapped: Vec::new(),
            out: None,
        }
    }

    /// The paths of `ignore_mapped`, as a history spells them.
    pub(crate) fn ignored_mappings(&self) -> Vec<PathBuf> {
        let normalized = |path: &PathBuf| path.components().filter(|part| *part != Component::CurDir).collect();
        self.ignore_mapped.iter().map(normalized).collect()
    }

    /// Validates the options, and returns the canonical path of the directory.
    pub(crate) fn validate(&self) -> Result<PathBuf, Error> {
        let require = |is_valid: bool, option, reason: String| match is_valid {
            true => Ok(()),
            false => Err(Error::Option { option, reason }),
        };
        let (survivors, jobs) = (2..=SURVIVORS_MAX, 1..=JOBS_MAX);
        require(survivors.contains(&self.survivors), "--survivors", format!("expected 2 to {SURVIVORS_MAX}"))?;
        require(jobs.contains(&self.jobs), "--jobs", format!("expected 1 to {JOBS_MAX}"))?;
        require(self.recoveries <= RECOVERIES_MAX, "--recoveries", format!("expected at most {RECOVERIES_MAX}"))?;
        require(self.states != Some(0), "--states", "expected at least 1".into())?;
        require(!self.time.is_zero(), "--time", "expected more than zero".into())?;
        require(!self.check_timeout.is_zero(), "--check-timeout", "expected more than zero".into())?;

        let shown = self.dir.display();
        let unreadable = |error| Error::Option { option: "--dir", reason: format!("{shown}: {error}") };
        let dir = self.dir.canonicalize().map_err(unreadable)?;
        require(dir.is_dir(), "--dir", format!("{shown} is not a directory"))?;
        let temporary = std::env::temp_dir();
        let holds_copies = temporary.canonicalize().is_ok_and(|temporary| temporary.starts_with(&dir));
        require(!holds_copies, "--dir", format!("{shown} contains the temporary directory; set TMPDIR to another"))?;

        for (option, command) in [("--workload", &self.workload), ("--check", &self.check)] {
            require(!command.trim().is_empty(), option, "the command is empty".into())?;
            require(!command.contains('\0'), option, "the command contains a NUL byte".into())?;
            let spelled = std::path::absolute(&self.dir).map_err(unreadable)?.components().collect::<PathBuf>();
            let reason = format!(
                "the command names {}, but it runs in a copy of that directory; use relative paths or $STORM_DIR",
                spelled.display()
            );
            require(!names(command, &dir) && !names(command, &spelled), option, reason)?;
        }
        Ok(dir)
    }
}

/// Whether a command contains an absolute path, or a path below it.
fn names(command: &str, path: &Path) -> bool {
    let Some(path) = path.to_str() else { return false };
    let is_in_name = |char: char| char.is_alphanumeric() || "._-+~@}".contains(char);
    command.match_indices(path).any(|(start, _)| {
        !command[..start].ends_with(is_in_name) && !command[start + path.len()..].starts_with(is_in_name)
    })
}
