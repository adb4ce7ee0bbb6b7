//! Corrupts synced data. The engine must answer correctly or with an error naming the file, and never silently lose proven writes.
//!
//! ```text
//!   append 1 ── synced ── append 2 ── synced ── append 3 ── synced        append 2 started after 1 was durable, which
//!                            ╰─ if intact, 1 is proven: it must be        proves 1. Likewise, a segment proves its
//!                               present or reported by file and range     predecessor, and a seal proves its segment
//!   corruption in 3: unproven, so it may be dropped if recovery reports the first sequence that may be missing
//! ```
//!
//! The explorer derives these proofs from the order of I/O boundaries, without parsing any file format.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};

use engine::verify::Report;
use engine::world::{Rng, World};
use engine::{Db, Error, Options};

use super::FileKind;
use super::ledger::{Bounds, Held, Log};
use super::live::{DIRECTORY, Handles, compare, words};
use super::plan::Key;
use super::read_only::verified;
use super::recover::{judge_keyspaces, judge_sequence};
use super::trial::Ending;
use crate::world::{Boundary, SoloMachine};

/// A type of corruption in synced data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Damage {
    /// One byte changes.
    BitRot,
    /// A range is zeroed, as if it had never been written despite the sync.
    LostWrite,
    /// A range overwrites another location, and its intended location is zeroed.
    MisdirectedWrite,
    /// An SSTable is replaced by the one with the same number from another database.
    ForeignTable,
}

impl Damage {
    pub(super) const ALL: [Self; 4] = [Self::BitRot, Self::LostWrite, Self::MisdirectedWrite, Self::ForeignTable];

    pub(super) fn words(self) -> &'static str {
        match self {
            Self::BitRot => "bit rot",
            Self::LostWrite => "lost write",
            Self::MisdirectedWrite => "misdirected write",
            Self::ForeignTable => "foreign table",
        }
    }
}

/// A damaged part of a file.
#[derive(Debug, Clone)]
struct Part {
    path: PathBuf,
    number: u64,
    bytes: Range<u64>,
}

/// Maximum size of a lost or misdirected write.
const WRITE_BYTES_MOST: u64 = 700;

/// `verify` runs on the corrupted disk before it is opened, at one in this many boundaries.
const VERIFY_ONE_IN: usize = 8;

/// Corrupts a machine's disk and recovers it. `boundaries` is the disk's history up to and including its current state; all
/// their effects are durable.
pub(super) fn endure(
    machine: &SoloMachine,
    damage: Damage,
    twin: &SoloMachine,
    options: &Options,
    log: &Log,
    boundaries: &[Boundary],
    rng: &mut Rng,
) -> Result<Option<Ending>, String> {
    let Some(parts) = inflict(machine, damage, twin, rng) else { return Ok(None) };
    let (proven, is_proof) = proven(machine, log, boundaries, &parts);
    let Bounds { at_least, at_most, end } = log.bounds(boundaries.len() - 1);
    let bounds = Bounds { at_least: proven.min(at_least), at_most, end };
    let open = |machine: &SoloMachine, seed| machine.run(seed, |world| read_what_is_left(world, options, log, bounds));
    let told = |message: String| format!("{parts:?}: {message}");
    let is_verified = boundaries.len().is_multiple_of(VERIFY_ONE_IN);
    let report = is_verified.then(|| verified(machine, boundaries.len() as u64)).transpose().map_err(told)?;
    let left = open(machine, rng.next_u64()).map_err(told)?;
    if let Some(error) = left.refusals.iter().find(|error| !names(error, &parts)) {
        return Err(told(format!("the error does not name the damaged file: {error}")));
    }
    if let Some(report) = &report {
        agrees(report, &left, &parts).map_err(told)?;
    }
    if let Some(key) = &left.lost {
        return Err(told(format!("{} was readable before a full compaction, but not after", words(key))));
    }
    if left.count.is_some() {
        let again = open(machine, rng.next_u64()).map_err(|message| told(format!("after reopening, {message}")))?;
        if again.count != left.count {
            let (first, error) = (left.count, again.refusals.first().map(ToString::to_string));
            return Err(told(format!("recovered {first:?} writes, but {:?} after reopening ({error:?})", again.count)));
        }
    }
    match left.count {
        None if !is_proof => Err(told(format!(
            "the damage is indistinguishable from a torn tail, but the engine refused it: {:?}",
            left.refusals
        ))),
        Some(count) if count < at_least && !left.is_cut => Err(told(format!(
            "only {count} of {at_least} durable writes were recovered, and no truncation was reported"
        ))),
        Some(count) if count < at_least => Ok(Some(Ending::CutShort)),
        Some(_) if left.refusals.is_empty() => Ok(Some(Ending::Right)),
        _ => Ok(Some(Ending::Refused)),
    }
}

/// Checks that the `verify` report is consistent with the results of reading the disk.
fn agrees(report: &Result<Report, Error>, left: &Left, parts: &[Part]) -> Result<(), String> {
    let report = match report {
        Ok(report) => report,
        Err(error) if names(error, parts) => return Ok(()),
        Err(error) => return Err(format!("verification failed: {error}")),
    };
    // Files deleted because of a corrupt file's contents may also be reported.
    let is_named = report.problems.iter().any(|problem| parts.iter().any(|part| part.path == problem.file));
    if !report.is_sound() && !is_named {
        return Err(format!("verification reported only other files: {:?}", report.problems));
    }
    match left.refusals.first() {
        Some(error) if report.is_sound() => Err(format!("verification passed, but a read failed: {error}")),
        _ => Ok(()),
    }
}

/// What can be read of a damaged disk.
pub(super) struct Left {
    /// Number of recovered writes; `None` if the engine failed to open.
    pub(super) count: Option<usize>,
    /// Whether recovery reported that something may be missing.
    pub(super) is_cut: bool,
    /// Errors from opening or reading.
    pub(super) refusals: Vec<Error>,
    /// A key that was readable before a full compaction but not after it.
    lost: Option<Key>,
}

/// Opens a corrupted disk and reads everything by scan and get, before and after a full compaction. `Err` means a wrong answer.
pub(super) async fn read_what_is_left<W: World>(
    world: W,
    options: &Options,
    log: &Log,
    bounds: Bounds,
) -> Result<Left, String> {
    let options = Options { compaction_jobs: 0, ..options.clone() };
    let (db, recovery) = match Db::open(world, Path::new(DIRECTORY), options).await {
        Ok(opened) => opened,
        Err(error) => return Ok(Left { count: None, is_cut: false, refusals: vec![error], lost: None }),
    };
    let count = judge_sequence(log, bounds, &recovery)?;
    let mut left = Left { count: Some(count), is_cut: recovery.torn_tail.is_some(), refusals: Vec::new(), lost: None };
    let held = log.held_after(count);
    judge_keyspaces(&db, &held)?;
    let handles = match Handles::of(db).await {
        Ok(handles) => handles,
        Err(error) => {
            left.refusals.push(error);
            return Ok(left);
        }
    };
    let readable = read_all(&handles, log, &held, &mut left).await?;
    let flushed = handles.db().flush().await;
    let merged = handles.db().compact().await;
    left.refusals.extend(flushed.err().into_iter().chain(merged.err()));
    let still = read_all(&handles, log, &held, &mut left).await?;
    left.lost = readable.difference(&still).next().cloned();
    Ok(left)
}

/// Checks that every scan and get is correct or returns an error. Returns the readable keys.
async fn read_all(handles: &Handles, log: &Log, held: &Held, left: &mut Left) -> Result<BTreeSet<Key>, String> {
    let snapshot = handles.db().snapshot();
    for scanned in [handles.scan(&snapshot).await, handles.scan_backward(&snapshot).await] {
        match scanned {
            Ok(found) => compare(&found, held)?,
            Err(error) => left.refusals.push(error),
        }
    }
    let mut readable = BTreeSet::new();
    for key in log.keys() {
        match handles.get(&key).await {
            Ok(found) if found.as_ref() == held.get(&key) => drop(readable.insert(key)),
            Ok(found) => return Err(format!("{}: get returned {found:?}, expected {:?}", words(&key), held.get(&key))),
            Err(error) => left.refusals.push(error),
        }
    }
    Ok(readable)
}

/// Injects the corruption. Returns `None` if there is no suitable file.
fn inflict(machine: &SoloMachine, damage: Damage, twin: &SoloMachine, rng: &mut Rng) -> Option<Vec<Part>> {
    let mut files = machine.files_in(Path::new(DIRECTORY));
    // The contents of the reserve file are irrelevant.
    files.retain(|(path, _, length)| *length > 0 && !path.ends_with("RESERVE"));
    if damage == Damage::ForeignTable {
        let is_same =
            |path: &Path, length| is_table(path) && twin.content(path).is_some_and(|other| other.len() == length);
        files.retain(|(path, _, length)| is_same(path, *length as usize));
        let (path, number, length) = rng.pick(&files)?.clone();
        machine.overwrite(&path, 0, &twin.content(&path)?);
        return Some(vec![Part { path, number, bytes: 0..length }]);
    }
    let (path, number, length) = rng.pick(&files)?.clone();
    let start = rng.below(length);
    if damage == Damage::BitRot {
        machine.rot(&path, start, 1 << rng.below(8));
        return Some(vec![Part { path, number, bytes: start..start + 1 }]);
    }
    let end = length.min(start + 1 + rng.below(WRITE_BYTES_MOST));
    let moved = machine.content(&path)?.slice(start as usize..end as usize);
    machine.overwrite(&path, start, &vec![0; moved.len()]);
    let mut parts = vec![Part { path, number, bytes: start..end }];
    if damage == Damage::MisdirectedWrite {
        let (path, number, length) = rng.pick(&files)?.clone();
        let at = rng.below(length);
        let landed = machine.overwrite(&path, at, &moved) as u64;
        parts.push(Part { path, number, bytes: at..at + landed });
    }
    Some(parts)
}

/// Returns the number of writes proven durable by an intact append or a later segment, and whether any corrupted range may be
/// proven, meaning that it precedes a surviving part of an append or is outside the WAL.
fn proven(machine: &SoloMachine, log: &Log, boundaries: &[Boundary], parts: &[Part]) -> (usize, bool) {
    let files = machine.files_in(Path::new(DIRECTORY));
    let is_logged = |boundary: &Boundary| {
        let file = files.iter().find(|(_, number, _)| Some(*number) == boundary.file);
        let is_there = file.is_some_and(|(path, _, length)| is_log(path) && boundary.bytes.end <= *length);
        // A segment is created only after its predecessor is fully synced, so its existence is a proof.
        is_there && (boundary.operation == "create" || boundary.operation == "append" && !boundary.bytes.is_empty())
    };
    let of_file = |boundary: &Boundary| {
        let file = boundary.file;
        parts.iter().filter(move |part| Some(part.number) == file).map(|part| &part.bytes)
    };
    let overlaps = |one: &Range<u64>, other: &Range<u64>| one.start < other.end && other.start < one.end;
    let is_whole = |boundary: &Boundary| !of_file(boundary).any(|part| overlaps(part, &boundary.bytes));
    let is_gone = |boundary: &Boundary| {
        boundary.operation == "append"
            && of_file(boundary).any(|part| part.start <= boundary.bytes.start && boundary.bytes.end <= part.end)
    };
    let last_whole = boundaries.iter().rposition(|boundary| is_logged(boundary) && is_whole(boundary));
    let last_left = boundaries.iter().rfind(|boundary| is_logged(boundary) && !is_gone(boundary));
    // A manifest references a segment only after the start of the segment is synced.
    let is_edit =
        |boundary: &Boundary| boundary.operation == "append" && FileKind::of(&boundary.path) == FileKind::Manifest;
    let first_append = |number| {
        let is_first = |boundary: &Boundary| boundary.operation == "append" && boundary.file == Some(number);
        boundaries.iter().position(is_first).map(|first| (first, &boundaries[first].bytes))
    };
    let is_before = |part: &Part| {
        let place = last_left.and_then(|boundary| Some((boundary.file?, boundary.bytes.start)));
        let is_named = || {
            first_append(part.number)
                .is_some_and(|(first, bytes)| overlaps(bytes, &part.bytes) && boundaries[first..].iter().any(is_edit))
        };
        !is_log(&part.path) || place.is_some_and(|place| (part.number, part.bytes.start) < place) || is_named()
    };
    (last_whole.map_or(0, |last| log.durable_before(last)), parts.iter().any(is_before))
}

/// Whether a file is a WAL segment, the only file type whose tail may be truncated.
fn is_log(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name.starts_with("wal-") && path.extension().is_some_and(|extension| extension == "log")
}

fn is_table(path: &Path) -> bool {
    path.file_name().and_then(|name| name.to_str()).is_some_and(|name| name.starts_with("table-"))
}

/// Whether an error names one of the corrupted files.
fn names(error: &Error, parts: &[Part]) -> bool {
    let is_damaged = |path: &Path| parts.iter().any(|part| part.path == path);
    match error {
        Error::Corrupt { file, .. } => is_damaged(file),
        // A background job reports corruption as text.
        Error::JobFailed { why } => parts.iter().any(|part| why.contains(&*part.path.to_string_lossy())),
        Error::MarkerDamaged { path } | Error::NotALog { path } => is_damaged(path),
        _ => false,
    }
}
