//! Runs the workload under strace in a copy of the directory, and replays the trace into a history.
//!
//! The recording is accepted only if the history reproduces the directory that the workload left. The copy is then removed, so
//! that an absolute path stored in the data cannot lead a check back to the uncrashed files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::AtomicBool;

use crate::check::Checker;
use crate::error::Error;
use crate::history::History;
use crate::limits;
use crate::options::Options;
use crate::owners::Owner;
use crate::process::{self, Bounds, Outcome};
use crate::replay::Place;
use crate::trace::{parse, strace};
use crate::tree::{self, Entry, Tree};

/// A recorded command.
pub(crate) struct Recording {
    pub(crate) history: History,
    /// The directory that the workload left.
    pub(crate) last: Tree,
    pub(crate) calls: usize,
    /// The file with the trace.
    pub(crate) trace: PathBuf,
    /// The files with a shared writable mapping.
    pub(crate) mapped: BTreeSet<PathBuf>,
}

/// Records the workload. `scratch` must be canonical.
pub(crate) fn record(options: &Options, first: &Tree, scratch: &Path, cancel: &AtomicBool) -> Result<Recording, Error> {
    let [root, output, errors, trace] = ["workload", "stdout", "stderr", "trace"].map(|name| scratch.join(name));
    first.write(&root)?;
    // With O_APPEND the kernel refuses `splice` and its relatives, so programs print with `write`, whose bytes are traced.
    let append = |path: &Path| File::options().create(true).append(true).open(path).map_err(Error::io(path));
    let mut command = process::in_shell(strace(&trace).arg("sh"), &options.workload, &root);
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
    replay(text, trace, first, Place::new(root, output))
}

/// Records the check on a crash state that it has accepted.
pub(crate) fn record_check(checker: &Checker<'_>, state: &Tree, output: &[u8]) -> Result<Recording, Error> {
    let trace = checker.scratch.join("recovery-trace");
    let mut traced = strace(&trace);
    // With -D, the run ends with the shell, even if the check leaves a server running.
    traced.args(["-D", "sh"]);
    let outcome = checker.run(&traced, checker.options.check_timeout, 0, state, output)?;
    if outcome != Outcome::PASSED {
        let log = process::quoted_tail(&checker.log(0));
        return Err(Error::Baseline { state: "an accepted state, under strace", outcome: outcome.to_string(), log });
    }
    if trace.metadata().map_err(Error::io(&trace))?.len() > limits::TRACE_BYTES as u64 {
        return Err(Error::TooLarge { what: "the trace", limit: limits::TRACE_BYTES >> 20, unit: "MiB" });
    }
    let mut text = fs::read_to_string(&trace).map_err(Error::io(&trace))?;
    // strace was killed with the servers, perhaps in the middle of a line.
    text.truncate(text.rfind('\n').map_or(0, |end| end + 1));
    replay(text, trace, state, Place::new(checker.state(0), checker.log(0)))
}

fn replay(text: String, trace: PathBuf, first: &Tree, place: Place) -> Result<Recording, Error> {
    let calls = parse(&text)?;
    drop(text);
    let mut history = History::new(first);
    let first_created = history.nodes.len();
    history.replay(&calls, &place)?;
    let last = Tree::read(&place.root)?;
    verify(&history, &last)?;
    adopt_owners(&mut history, &last, first_created);
    tree::remove(&place.root)?;
    let mapped = history.mapped.iter().map(|file| history.path(*file)).collect();
    Ok(Recording { history, last, calls: calls.len(), trace, mapped })
}

/// Checks that the history ends in `real`, apart from the bytes of mapped files.
fn verify(history: &History, real: &Tree) -> Result<(), Error> {
    let modelled = history.tree();
    let is_mapped = |path: &Path| {
        let is_file = matches!(real.entries.get(path), Some(Entry::File { .. }));
        is_file && history.resolve(path).is_some_and(|node| history.mapped.contains(&node))
    };
    let difference = modelled.differences(real).find(|path| !is_mapped(path));
    difference.map_or(Ok(()), |path| Err(Error::Diverged { path: path.into() }))
}

/// Takes the owners from the directory that the recording left. The nodes from `first_created` on that it has deleted get the most
/// frequent owner among those that remain, or else the owner of their directory.
fn adopt_owners(history: &mut History, last: &Tree, first_created: usize) {
    let mut remaining = BTreeMap::new();
    for path in last.paths().chain([Path::new("")]) {
        remaining.extend(history.resolve(path).map(|node| (node, last.owners.get(path).copied())));
    }
    let mut counts: BTreeMap<Option<Owner>, usize> = BTreeMap::new();
    remaining.range(first_created..).for_each(|(_, owner)| *counts.entry(*owner).or_default() += 1);
    let usual = counts.into_iter().max_by_key(|(_, count)| *count).map(|(owner, _)| owner);
    for node in 0..history.nodes.len() {
        let of_directory = history.nodes[node].name.as_ref().and_then(|(parent, _)| history.nodes[*parent].owner);
        history.nodes[node].owner = match remaining.get(&node) {
            Some(owner) => *owner,
            None if node < first_created => continue,
            None => usual.unwrap_or(of_directory),
        };
    }
}
