//! Checks one crash state by writing it to a real directory and opening it with the engine and the `stormglass` binary.
//!
//! ```text
//!   write out ─▶ open ─▶ sequence: on a batch boundary, within the bounds? ─▶ scan, gets = the writes up to there
//!             ─▶ one more durable write ─▶ close, reopen: it is present       a sample: flush, compact, check again
//!             ─▶ each copy: complete if acknowledged; otherwise missing, not a database, or complete
//!   a sample, written out again:  stormglass verify: passes     stormglass scan: the same rows
//! ```
//!
//! No corruption is injected, so any error is a violation.

use std::ops::Bound;
use std::path::Path;
use std::process::{Command, Output, Stdio};
use std::{fs, io};

use bytes::Bytes;
use cluster::embedded::key_in_partition;
use engine::blocking::{BlockingDb, Wait};
use engine::world::World;
use engine::{Error, Options, ScanLimits};
use parking_lot::RwLock;
use stormglass_syscalls::Tree;

use super::ledger::{Bounds, Copy, Held, Stamp, Story};
use super::record::DATA;

/// Access to the real engine and binary.
pub struct Reality<'a, W: World> {
    /// The I/O implementation for the engine.
    pub world: &'a W,
    /// Blocks this thread until a call completes.
    pub wait: Wait,
    /// The binary to trace. Its results must match the engine's.
    pub stormglass: &'a Path,
    /// Shared by all jobs. Between fork and exec, a child holds every open file and its lock, so processes are spawned only while
    /// no job has a data directory open.
    pub starts: &'a RwLock<()>,
}

/// Runs a program to completion, spawning it while no directory lock is held.
pub(super) fn run_program(command: &mut Command, starts: &RwLock<()>) -> io::Result<Output> {
    let program = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let child = {
        // `spawn` returns after the child has called exec.
        let _nobody_is_open = starts.write();
        program.spawn()?
    };
    child.wait_with_output()
}

/// The result of a passed check: the number of recovered writes and the status of each copy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Judged {
    pub(super) count: usize,
    /// Whether each requested copy is complete.
    pub(super) copies: Vec<bool>,
    /// Whether recovery found a torn tail.
    pub(super) is_torn: bool,
}

/// A state, and what must hold of it.
#[derive(Clone, Copy)]
pub(super) struct Case<'a> {
    pub(super) tree: &'a Tree,
    pub(super) story: &'a Story,
    pub(super) until: Stamp,
    /// Selects the optional checks.
    pub(super) number: u64,
}

/// One in this many states is flushed and compacted.
const COMPACT_ONE_IN: u64 = 4;

/// The marker file of a data directory.
const MARKER: &str = "data/STORMGLASS";

impl<W: World> Reality<'_, W> {
    /// Checks a state with the engine in `folder`, which is removed afterwards. `Err` describes the violation.
    pub(super) fn judge(&self, folder: &Path, case: Case<'_>) -> Result<Judged, String> {
        let judged = {
            let _nothing_starts = self.starts.read();
            case.tree.write(folder).map_err(|error| error.to_string()).and_then(|()| self.judge_engine(folder, case))
        };
        remove(folder);
        judged
    }

    fn judge_engine(&self, folder: &Path, case: Case<'_>) -> Result<Judged, String> {
        let Case { story, until, .. } = case;
        let (db, recovery) =
            self.open(&folder.join(DATA), true).map_err(|error| format!("refused to open: {error}"))?;
        let sequence = recovery.sequence.0;
        let count = story.count_to(sequence);
        let count =
            count.ok_or_else(|| format!("recovery ends at sequence {sequence}, which is not a write boundary"))?;
        within(count, story.bounds(until), story)?;
        let held = story.held_after(count);
        self.compare(&db, story, &held).map_err(|key| format!("after {count} writes, {key}"))?;
        let copies = story.copies_at(until).map(|(copy, is_made)| {
            let wrong = |what: String| format!("{}: {what}", copy.path);
            let is_whole = self.judge_copy(&folder.join(&copy.path), story, copy).map_err(wrong)?;
            made(copy, is_made, is_whole).map(|()| is_whole)
        });
        let copies = copies.collect::<Result<_, _>>()?;
        self.go_on(folder, db, case, &held).map_err(|error| format!("after {count} recovered writes, {error}"))?;
        Ok(Judged { count, copies, is_torn: recovery.torn_tail.is_some() })
    }

    fn open(&self, directory: &Path, create: bool) -> Result<(BlockingDb, engine::Recovery), Error> {
        let options = Options {
            create_if_missing: create,
            compaction_jobs: 0,
            memory_bytes: 1 << 20,
            memtable_bytes: 1 << 16,
            segment_bytes: 4_096,
            block_bytes: 512,
            ..Options::default()
        };
        BlockingDb::open(self.world.clone(), self.wait, directory, options)
    }

    /// Checks every key by scan and by get.
    fn compare(&self, db: &BlockingDb, story: &Story, held: &Held) -> Result<(), String> {
        let found = scan(db).map_err(|error| error.to_string())?;
        if let Some(key) = difference(&found, held) {
            return Err(format!("{} contains {:?}, expected {:?}", key.escape_ascii(), found.get(key), held.get(key)));
        }
        for key in story.keys() {
            let entry = db.get(key).map_err(|error| error.to_string())?;
            let entry = entry.map(|entry| (entry.value.to_vec(), entry.sequence.0));
            if entry.as_ref() != held.get(key) {
                return Err(format!(
                    "{}: get returned {entry:?}, but a scan returned {:?}",
                    key.escape_ascii(),
                    held.get(key)
                ));
            }
        }
        Ok(())
    }

    /// Writes once more, closes, and opens again.
    fn go_on(&self, folder: &Path, db: BlockingDb, case: Case<'_>, held: &Held) -> Result<(), String> {
        let words = |error: Error| error.to_string();
        let (key, value) = (key_in_partition(0, b"one more"), Bytes::from_static(b"behind what was recovered"));
        let sequence = db.put(&key, &value).map_err(words)?;
        let mut held = held.clone();
        held.insert(key.to_vec(), (value.to_vec(), sequence.0));
        if case.number.is_multiple_of(COMPACT_ONE_IN) {
            db.flush().map_err(words)?;
            db.compact().map_err(words)?;
            self.compare(&db, case.story, &held).map_err(|key| format!("after flush and compaction, {key}"))?;
        }
        db.close().map_err(words)?;
        drop(db);
        let (db, recovery) = self.open(&folder.join(DATA), false).map_err(words)?;
        if recovery.sequence != sequence || recovery.torn_tail.is_some() {
            return Err(format!("closed at sequence {sequence}, but reopened with {recovery:?}"));
        }
        self.compare(&db, case.story, &held).map_err(|key| format!("after reopening, {key}"))?;
        db.close().map_err(words)
    }

    /// Whether the copy is complete; `Err` if it is neither complete nor missing.
    fn judge_copy(&self, directory: &Path, story: &Story, copy: &Copy) -> Result<bool, String> {
        let (db, recovery) = match self.open(directory, false) {
            Ok(opened) => opened,
            Err(Error::Missing { .. } | Error::NotOurs { .. }) => return Ok(false),
            Err(error) => return Err(format!("refused to open: {error}")),
        };
        let (sequence, expected) = (recovery.sequence.0, copy.sequence);
        let count = story.count_to(sequence).filter(|_| sequence == expected);
        let count = count.ok_or_else(|| format!("it ends at sequence {sequence}, expected {expected}"))?;
        self.compare(&db, story, &story.held_after(count))?;
        db.close().map_err(|error| error.to_string())?;
        Ok(true)
    }

    /// Checks a state with the binary, which must find `held`.
    pub(super) fn judge_by_program(&self, folder: &Path, tree: &Tree, held: &Held) -> Result<(), String> {
        if tree.file(MARKER).is_none() {
            // Not yet a data directory: there is nothing for the program to find.
            return Ok(());
        }
        let judged = tree
            .write(folder)
            .map_err(|error| error.to_string())
            .and_then(|()| self.ask_program(&folder.join(DATA), held));
        remove(folder);
        judged
    }

    fn ask_program(&self, directory: &Path, held: &Held) -> Result<(), String> {
        let rows = held.iter().map(|(key, (value, _))| {
            let key = key.strip_prefix(&key_in_partition(0, b"")[..]).unwrap_or(key);
            [key, b"\t", &value[..], b"\n"].concat()
        });
        let rows: Vec<u8> = rows.collect::<Vec<_>>().concat();
        self.program(Command::new(self.stormglass).arg("verify").arg(directory))?;
        let mut scan = Command::new(self.stormglass);
        let found = self.program(scan.args(["scan", "--limit", "1000000", "--data"]).arg(directory))?;
        if found != rows {
            let [found, rows] = [found, rows].map(|rows| String::from_utf8_lossy(&rows).into_owned());
            return Err(format!("`stormglass scan` printed {found:?}, expected {rows:?}"));
        }
        self.program(Command::new(self.stormglass).arg("verify").arg(directory)).map(drop)
    }

    /// Returns the program's stdout, or all its output as the error if it fails.
    fn program(&self, command: &mut Command) -> Result<Vec<u8>, String> {
        let output = run_program(command, self.starts);
        let output = output.map_err(|error| format!("{}: {error}", self.stormglass.display()))?;
        if output.status.success() {
            return Ok(output.stdout);
        }
        let said = [&output.stdout[..], &output.stderr[..]].concat();
        Err(format!("{command:?} exited with {}: {}", output.status, String::from_utf8_lossy(&said).trim()))
    }
}

/// Checks the number of recovered writes against `bounds`.
pub(super) fn within(count: usize, bounds: Bounds, story: &Story) -> Result<(), String> {
    let Bounds { at_least, at_most } = bounds;
    if count < at_least {
        let (sequence, durable) = (story.sequence_after(count), story.sequence_after(at_least));
        return Err(format!(
            "lost {} acknowledged writes: recovery ends at sequence {sequence}, but {durable} was acknowledged",
            at_least - count
        ));
    }
    if count > at_most {
        return Err(format!("recovered {count} writes, but only {at_most} were submitted"));
    }
    Ok(())
}

/// Checks that an acknowledged copy is complete.
pub(super) fn made(copy: &Copy, is_made: bool, is_whole: bool) -> Result<(), String> {
    match is_made && !is_whole {
        true => Err(format!("{}: the copy was reported complete, but is not a data directory", copy.path)),
        false => Ok(()),
    }
}

/// Scans all user keys.
fn scan(db: &BlockingDb) -> Result<Held, Error> {
    let mut held = Held::new();
    let (snapshot, mut from) = (db.snapshot(), Bound::Included(key_in_partition(0, b"")));
    loop {
        let until = Bound::Excluded(key_in_partition(1, b""));
        let limits = ScanLimits { entries: 50, ..ScanLimits::default() };
        let page = db.scan((from, until), limits, &snapshot)?;
        held.extend(
            page.entries.into_iter().map(|(key, entry)| (key.to_vec(), (entry.value.to_vec(), entry.sequence.0))),
        );
        match page.next {
            Some(next) => from = Bound::Included(next),
            None => return Ok(held),
        }
    }
}

fn difference<'a>(found: &'a Held, right: &'a Held) -> Option<&'a [u8]> {
    let mut keys = found.keys().chain(right.keys());
    keys.find(|key| found.get(*key) != right.get(*key)).map(Vec::as_slice)
}

/// Removes a scratch directory. Errors are ignored, because a leftover only wastes space.
fn remove(folder: &Path) {
    let _ = fs::remove_dir_all(folder);
}
