//! The output directory of a test.
//!
//! ```text
//!   report.html  report.json  junit.xml     trace.txt   the strace output that line numbers refer to
//!   finding-N/   state/   output.txt   replay           the crash state, the workload's output, and a script that checks a copy
//!                trace.txt                              for a finding in a recovery, the trace of that recovery
//!   unfinished/  the same, for a state on which the check was stopped
//! ```
//!
//! A directory is reused only if it is empty or has the marker of an earlier test. Only the names above are ever removed.

use std::fs::{self, File, Permissions};
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use crate::error::Error;
use crate::report::Report;
use crate::tree::{self, Tree};

/// Part of a replay script. Some daemons change their directory, and others overwrite their environment.
const STOP_DAEMONS: &str = r#"stop_daemons() {
    for process in /proc/[0-9]*; do
        if [ "$process/cwd" -ef "$copy/state" ] || grep -qszxF "STORM_OUTPUT=$copy/output.txt" "$process/environ"; then
            kill -KILL "${process#/proc/}" 2>/dev/null
        fi
    done
}
"#;

const MARKER: &str = ".storm-syscalls";

const REPLACED: [&str; 5] = ["report.html", "report.json", "junit.xml", "trace.txt", "unfinished"];

pub(crate) struct Out {
    /// `None` until a temporary directory is needed.
    path: Option<PathBuf>,
}

impl Out {
    /// Prepares the directory that the user asked for, if any. `tested` is the canonical directory under test.
    pub(crate) fn new(requested: Option<&Path>, tested: &Path) -> Result<Self, Error> {
        let Some(requested) = requested else { return Ok(Self { path: None }) };
        let invalid = |reason: &dyn std::fmt::Display| Error::Option {
            option: "--out",
            reason: format!("{}: {reason}", requested.display()),
        };
        let absolute = std::path::absolute(requested).map_err(|error| invalid(&error))?;
        let existing = absolute.ancestors().find_map(|ancestor| ancestor.canonicalize().ok());
        if existing.is_some_and(|existing| existing.starts_with(tested)) {
            return Err(invalid(&"it is inside --dir"));
        }
        let path =
            fs::create_dir_all(&absolute).and_then(|()| absolute.canonicalize()).map_err(|error| invalid(&error))?;
        if tested.starts_with(&path) {
            return Err(invalid(&"it contains --dir"));
        }
        let entries: Vec<_> = fs::read_dir(&path).map_err(|error| invalid(&error))?.flatten().collect();
        if !entries.is_empty() && !path.join(MARKER).exists() {
            return Err(invalid(&"it is not empty, and not the output of an earlier test"));
        }
        for entry in entries {
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_finding = name.strip_prefix("finding-").is_some_and(|number| number.parse::<u32>().is_ok());
            if is_finding || REPLACED.contains(&name.as_str()) {
                tree::remove(&entry.path())?;
            }
        }
        fs::write(path.join(MARKER), "").map_err(|error| invalid(&error))?;
        Ok(Self { path: Some(path) })
    }

    /// The directory, if it was requested or something has been saved.
    pub(crate) fn existing(&self) -> Option<&Path> {
        self.path.as_deref()
    }

    fn join(&mut self, name: &str) -> Result<PathBuf, Error> {
        let path = match self.path.take() {
            Some(path) => path,
            None => temporary("storm-syscalls-")?.keep(),
        };
        Ok(self.path.insert(path).join(name))
    }

    /// Saves a crash state with a script that runs `check` on a copy of it.
    pub(crate) fn keep(&mut self, name: &str, state: &Tree, output: &[u8], check: &str) -> Result<PathBuf, Error> {
        let directory = self.join(name)?;
        state.write(&directory.join("state"))?;
        let script = format!(
            "#!/bin/sh\n\
             # Runs the check on a copy of this crash state, since recovery may change it.\n\
             here=$(cd \"$(dirname \"$0\")\" && pwd) && copy=$(mktemp -d) || exit\n\
             {STOP_DAEMONS}\
             trap 'cd /; stop_daemons; chmod -R u+w \"$copy\"; rm -rf \"$copy\"' EXIT\n\
             [ \"$(id -u)\" != 0 ] || chmod 711 \"$copy\"\n\
             cp -a \"$here/state\" \"$here/output.txt\" \"$copy\" && cd \"$copy/state\" || exit\n\
             STORM_DIR=$PWD STORM_OUTPUT=$copy/output.txt sh -c -- '{}' <\"$here/output.txt\"\n",
            check.replace('\'', r"'\''")
        );
        write(&directory.join("output.txt"), output)?;
        let replay = directory.join("replay");
        write(&replay, script.as_bytes())?;
        fs::set_permissions(&replay, Permissions::from_mode(0o755)).map_err(Error::io(&replay))?;
        Ok(directory)
    }

    /// Saves the trace and the reports, if the directory exists.
    pub(crate) fn finish(&self, report: &Report, trace: &Path) -> Result<(), Error> {
        let Some(path) = &self.path else { return Ok(()) };
        let copy = path.join("trace.txt");
        copy_readably(trace, &copy).map_err(Error::io(&copy))?;
        write(&path.join("report.json"), report.json().as_bytes())?;
        write(&path.join("junit.xml"), report.junit().as_bytes())?;
        write(&path.join("report.html"), report.page().as_bytes())
    }
}

pub(crate) fn copy_readably(trace: &Path, copy: &Path) -> io::Result<()> {
    let mut copy = BufWriter::new(File::create(copy)?);
    for line in BufReader::new(File::open(trace)?).lines() {
        writeln!(copy, "{}", crate::trace::readable(&line?))?;
    }
    copy.flush()
}

/// A new private directory in the system's temporary directory.
pub(crate) fn temporary(prefix: &str) -> Result<tempfile::TempDir, Error> {
    let parent = std::env::temp_dir();
    let unusable = |error: io::Error| {
        Error::io(&parent)(io::Error::new(error.kind(), format!("{error}; set TMPDIR to a usable directory")))
    };
    let canonical = parent.canonicalize().map_err(unusable)?;
    let private = Permissions::from_mode(0o700);
    tempfile::Builder::new().prefix(prefix).permissions(private).tempdir_in(canonical).map_err(unusable)
}

fn write(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    fs::write(path, bytes).map_err(Error::io(path))
}
