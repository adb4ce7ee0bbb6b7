//! Runs the workload under strace in a copy of the directory, and replays the trace into a history.
//!
//! The recording is accepted only if the history reproduces the directory that the workload left. The copy is then removed, so
//! that an absolute path stored in the data cannot lead a check back to the uncrashed files.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::AtomicBool;

use crate::error::Error;
use crate::history::History;
use crate::limits;
use crate::options::Options;
use crate::process::{self, Bounds, Outcome};
use crate::replay::Place;
use crate::trace::{parse, strace};
use crate::tree::{self, Entry, Tree};

/// A recorded workload.
pub(crate) struct Recording {
    pub(crate) history: History,
    /// The directory that the workload left.
    pub(crate) last: Tree,
    pub(crate) calls: usize,
    /// The files with a shared writable mapping.
    pub(crate) mapped: BTreeSet<PathBuf>,
}

/// Records the workload. `scratch` must be canonical.
pub(crate) fn record(options: &Options, first: &Tree, scratch: &Path, cancel: &AtomicBool) -> Result<Recording, Error> {
    let [root, output, errors, trace] = ["workload", "stdout", "stderr", "trace"].map(|name| scratch.join(name));
    first.write(&root)?;
    // With O_APPEND the kernel refuses `splice` and its relatives, so programs print with `write`, whose bytes are traced.
    let append = |path: &Path| File::options().create(true).append(true).open(path).map_err(Error::io(path));
    let mut command = strace(&trace);
    process::in_shell(command.arg("sh"), &options.workload, &root);
    command.stdin(Stdio::null()).stdout(append(&output)?).stderr(append(&errors)?);
    let bounds = Bounds { time: options.time, files: &[(&trace, limits::TRACE_BYTES)], cancel };
    let outcome = process::run(&mut command, &bounds)?;
    let failed = |outcome: String| Error::Workload {
        outcome,
        log: process::quoted_tail(&output) + &process::quoted_tail(&errors),
    };
    let text = match outcome {
        Outcome::Exited(_) => fs::read_to_string(&trace).unwrap_or_default(),
        Outcome::TimedOut => {
            return Err(failed(format!("{outcome} (--time); it must also stop every process that it starts")));
        }
        Outcome::Overflowed => {
            return Err(Error::TooLarge { what: "the trace", limit: limits::TRACE_BYTES >> 20, unit: "MiB" });
        }
    };
    if !text.contains("execve(") {
        return Err(Error::Strace { reason: process::tail(&errors) });
    }
    if outcome != Outcome::PASSED {
        let hint =
            if text.contains("(INJECTED)") { " (io_uring and AIO are disabled: they cannot be traced)" } else { "" };
        return Err(failed(format!("{outcome}{hint}")));
    }
    let calls = parse(&text)?;
    drop(text);
    let mut history = History::new(first);
    history.replay(&calls, &Place::new(root.clone(), output))?;
    let last = Tree::read(&root)?;
    verify(&history, &last)?;
    tree::remove(&root)?;
    let mapped = history.mapped.iter().map(|file| history.path(*file)).collect();
    Ok(Recording { history, last, calls: calls.len(), mapped })
}

/// Checks that the history ends in `real`, apart from the bytes of mapped files.
fn verify(history: &History, real: &Tree) -> Result<(), Error> {
    let modelled = history.tree();
    let is_mapped = |path: &Path| {
        let node = path.iter().try_fold(crate::history::ROOT, |directory, name| history.lookup(directory, name));
        let is_file = matches!(real.entries.get(path), Some(Entry::File { .. }));
        is_file && node.is_some_and(|node| history.mapped.contains(&node))
    };
    let difference = modelled.differences(real).find(|path| !is_mapped(path));
    difference.map_or(Ok(()), |path| Err(Error::Diverged { path: path.into() }))
}
