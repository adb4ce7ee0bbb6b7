//! Checks one disk state: the real engine opens it, and its contents must be a prefix of the writes.
//!
//! ```text
//!   open ── Ok? ──▶ sequence s ──▶ on a batch boundary? within the bounds? ──▶ no orphaned files
//!        ──▶ scan = model, scan backward = scan, get = scan, in every keyspace
//!        ──▶ one more durable write ──▶ read it      for a sample of states: flush ─▶ compact ─▶ scan again
//!   each requested copy ── completed? ──▶ opens, with the reported contents
//!                       ── if not     ──▶ rejected as missing or not a database, or complete
//! ```
//!
//! Background compaction is disabled during the check, so the directory holds exactly what recovery left.
//!
//! The machine can record a disk image at each I/O boundary of the recovery, to test a second power loss there.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use engine::world::{Access, Disk, DiskErrorKind, File, WallTime, World};
use engine::{Db, Durability, Error, Options, Recovery};

use super::ledger::{Bounds, Copy, Held, Ledger, Log, change};
use super::live::{DIRECTORY, Handles, compare, words, write};
use super::plan::{Action, Change, SPACES};
use crate::world::{Boundary, SoloMachine, SoloWorld};

/// One in this many states is flushed and compacted after recovery.
const COMPACT_ONE_IN: u64 = 4;

/// The result of a successful recovery.
pub(super) struct Recovered {
    /// How many of the log's writes are there.
    pub(super) count: usize,
    /// The number of writes in each copy; `None` for an incomplete copy.
    pub(super) copies: Vec<Option<usize>>,
}

/// Why a recovery or a process lifetime failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unfit {
    /// The engine returned an error.
    #[error("the engine refused the data: {0}")]
    Refused(#[from] Error),
    /// It gave a wrong answer.
    #[error("{0}")]
    Wrong(String),
}

impl From<String> for Unfit {
    fn from(message: String) -> Self {
        Self::Wrong(message)
    }
}

impl Unfit {
    /// The message for a process lifetime in which no operation may fail.
    pub(super) fn in_life(self, life: usize) -> String {
        match self {
            Self::Refused(error) => format!("process lifetime {life}: {error}"),
            Self::Wrong(message) => message,
        }
    }
}

/// The boundaries of a recovery, and what must hold at them.
pub(super) struct Interrupted {
    pub(super) boundaries: Vec<Boundary>,
    /// The recovered writes, and one more.
    pub(super) log: Log,
    /// The boundary count when the open completed.
    opened_at: u64,
    /// The bounds of the disk that was recovered.
    bounds: Bounds,
}

impl Interrupted {
    /// The boundaries before the open completed.
    pub(super) fn opening(&self) -> &[Boundary] {
        &self.boundaries[..self.opened_at as usize]
    }

    /// What must hold between boundary number `boundary` and the next.
    pub(super) fn bounds(&self, boundary: usize) -> Bounds {
        let Bounds { at_least, at_most, end } = self.log.bounds(boundary);
        let recovered = self.log.len() - 1;
        let promised = if self.opened_at <= boundary as u64 + 1 { recovered } else { self.bounds.at_least };
        Bounds { at_least: at_least.max(promised), at_most: at_most.max(recovered), end }
    }
}

/// Recovers a disk that must hold a prefix of `log`.
pub(super) fn recover(
    machine: &SoloMachine,
    seed: u64,
    options: &Options,
    log: &Log,
    bounds: Bounds,
) -> Result<Recovered, Unfit> {
    let ledger = Ledger::new(Arc::default());
    let and_compact = seed.is_multiple_of(COMPACT_ONE_IN);
    machine.run(seed, async |world: SoloWorld| {
        let (count, _) = judge(world.clone(), options, log, bounds, &ledger, and_compact).await?;
        // A completed copy must open with its reported contents. Any other must be complete or not be a data directory.
        let mut copies = Vec::new();
        for (copy, is_made) in log.copies_at(bounds.end) {
            let wrong = |message| format!("{}: {message}", copy.path.display());
            let copied = judge_copy(world.clone(), options, log, copy).await.map_err(wrong)?;
            judge_copied(log, copy, is_made, copied).map_err(wrong)?;
            copies.push(copied);
        }
        Ok(Recovered { count, copies })
    })
}

/// Like `recover`, but records an image at each boundary and does not check copies.
pub(super) fn recover_recording(
    machine: &SoloMachine,
    seed: u64,
    options: &Options,
    log: &Log,
    bounds: Bounds,
) -> Result<(usize, Interrupted), Unfit> {
    let ledger = Ledger::new(machine.record());
    let judged = machine.run(seed, |world| judge(world, options, log, bounds, &ledger, true));
    let boundaries = machine.take_recording();
    let (count, opened_at) = judged?;
    let mut log = log.recovered(count, bounds.end);
    let extra = ledger.log();
    (0..extra.len()).for_each(|index| log.push(extra.write(index).clone()));
    Ok((count, Interrupted { boundaries, log, opened_at, bounds }))
}

/// Checks the database. Returns the number of recovered writes and the boundary count when the open completed.
async fn judge<W: World>(
    world: W,
    options: &Options,
    log: &Log,
    bounds: Bounds,
    ledger: &Ledger,
    and_compact: bool,
) -> Result<(usize, u64), Unfit> {
    let options = Options { durability: Durability::Always, compaction_jobs: 0, ..options.clone() };
    let (db, recovery) = Db::open(world.clone(), Path::new(DIRECTORY), options).await?;
    let opened_at = ledger.now();
    let count = judge_sequence(log, bounds, &recovery)?;
    judge_folder(&world, &recovery).await?;
    judge_tail(&world, &recovery).await?;
    let mut held = log.held_after(count);
    judge_keyspaces(&db, &held)?;
    let handles = Handles::of(db).await?;
    judge_reads(&handles, log, &held, count).await?;
    // One more write, to every keyspace. Its values have no TTL.
    let value = Bytes::from(format!("behind {count} recovered writes"));
    let key = |space| (space, Bytes::from_static(b"one more"));
    let changes: Vec<Change> = (0..SPACES.len()).map(|space| (key(space), Action::Put(value.clone()))).collect();
    change(&mut held, &changes, log.sequence_after(count));
    write(&handles, ledger, changes, WallTime::default(), true).await?;
    if and_compact {
        handles.db().flush().await?;
        handles.db().compact().await?;
        let found = handles.scan(&handles.db().snapshot()).await?;
        compare(&found, &held).map_err(|key| format!("after flushing and compacting {count} writes, {key}"))?;
    }
    match handles.get(&key(0)).await? {
        found if found.as_ref() == held.get(&key(0)) => Ok((count, opened_at)),
        other => Err(Unfit::Wrong(format!("a write after recovery cannot be read back: {other:?}"))),
    }
}

/// Checks forward scans, backward scans and gets.
async fn judge_reads(handles: &Handles, log: &Log, held: &Held, count: usize) -> Result<(), Unfit> {
    let snapshot = handles.db().snapshot();
    let found = handles.scan(&snapshot).await?;
    compare(&found, held).map_err(|key| Unfit::Wrong(format!("after {count} writes, {key}")))?;
    let backward = handles.scan_backward(&snapshot).await?;
    compare(&backward, &found).map_err(|key| Unfit::Wrong(format!("in a reverse scan after {count} writes, {key}")))?;
    for key in log.keys() {
        let entry = handles.get(&key).await?;
        if entry.as_ref() != found.get(&key) {
            let (key, scanned) = (words(&key), found.get(&key));
            return Err(Unfit::Wrong(format!("{key}: get returned {entry:?}, but a scan returned {scanned:?}")));
        }
    }
    Ok(())
}

/// Checks that recovery left no orphaned files, by counting the files of each type.
async fn judge_folder<W: World>(world: &W, recovery: &Recovery) -> Result<(), Unfit> {
    let entries = world.disk().list(Path::new(DIRECTORY)).await.map_err(Error::from)?;
    let (mut tables, mut segments, mut manifests) = (0, 0, 0);
    for entry in entries {
        match entry.name.as_str() {
            "LOCK" | "STORMGLASS" | "CURRENT" | "RESERVE" => {}
            name if name.ends_with(".tmp") => return Err(Unfit::Wrong(format!("{name} remains after recovery"))),
            name if name.starts_with("table-") => tables += 1,
            name if name.starts_with("manifest-") => manifests += 1,
            name if name.starts_with("wal-") && name.ends_with(".log") => segments += 1,
            name if name.starts_with("wal-") && name.contains(".log.tail-") => {}
            name => return Err(Unfit::Wrong(format!("unknown file {name} in the data directory"))),
        }
    }
    // The replayed segments, plus the new one.
    let segments_most = recovery.segments + 1;
    if tables != recovery.tables || manifests != 1 || segments > segments_most {
        return Err(Unfit::Wrong(format!(
            "recovery left {tables} tables, {manifests} manifests and {segments} WAL segments; only {} tables, 1 \
             manifest and at most {segments_most} segments are in use",
            recovery.tables
        )));
    }
    Ok(())
}

/// Checks that the truncated WAL tail is saved in the file that recovery reports. An interrupted recovery may have saved more.
async fn judge_tail<W: World>(world: &W, recovery: &Recovery) -> Result<(), Unfit> {
    let Some(tail) = &recovery.torn_tail else { return Ok(()) };
    let Some(path) = &tail.kept_in else { return Ok(()) };
    let kept_bytes = match world.disk().open(path, Access::Read).await {
        Ok(file) => file.len().await.map_err(Error::from)?,
        Err(error) if error.kind == DiskErrorKind::NotFound => 0,
        Err(error) => return Err(Error::from(error).into()),
    };
    if kept_bytes >= tail.length {
        return Ok(());
    }
    let (path, length) = (path.display(), tail.length);
    Err(Unfit::Wrong(format!("{length} bytes were truncated from the WAL, but {kept_bytes} bytes are kept in {path}")))
}

/// Checks that every keyspace with data is registered under its name.
pub(super) fn judge_keyspaces(db: &Db, held: &Held) -> Result<(), String> {
    let known = db.keyspaces();
    for (space, name) in SPACES.iter().enumerate() {
        let Some(name) = name else { continue };
        let is_used = held.keys().any(|(used, _)| *used == space);
        if is_used && !known.iter().any(|(known, number)| known == name && usize::from(number.number()) == space) {
            return Err(format!("keyspace `{name}` has keys, but the engine lists only {known:?}"));
        }
    }
    Ok(())
}

/// Checks that a copy holds a prefix of the log. Returns the number of writes, or `None` if it is not a data directory.
pub(super) async fn judge_copy<W: World>(
    world: W,
    options: &Options,
    log: &Log,
    copy: &Copy,
) -> Result<Option<usize>, String> {
    let options = Options { create_if_missing: false, compaction_jobs: 0, ..options.clone() };
    let (db, recovery) = match Db::open(world, &copy.path, options).await {
        Ok(opened) => opened,
        Err(Error::Missing { .. } | Error::NotOurs { .. }) => return Ok(None),
        Err(error) => return Err(format!("refused to open: {error}")),
    };
    let sequence = recovery.sequence.0;
    let count = log.count_to(sequence);
    let count = count.ok_or_else(|| format!("recovery ends at sequence {sequence}, in the middle of a write"))?;
    let handles = Handles::of(db).await.map_err(|error| error.to_string())?;
    let found = handles.scan(&handles.db().snapshot()).await.map_err(|error| error.to_string())?;
    compare(&found, &log.held_after(count)).map_err(|key| format!("after {count} writes, {key}"))?;
    Ok(Some(count))
}

/// Whether a copy holds as much as it must.
pub(super) fn judge_copied(log: &Log, copy: &Copy, is_made: bool, count: Option<usize>) -> Result<(), String> {
    match (count, copy.made.filter(|_| is_made)) {
        (None, None) => Ok(()),
        (None, Some(_)) => Err("it completed, but is not a data directory".to_string()),
        (Some(count), Some((_, sequence))) if log.sequence_after(count) != sequence => {
            Err(format!("it was reported to end at sequence {sequence}, but contains {count} writes"))
        }
        (Some(count), _) if log.sequence_after(count) < copy.at_least => Err(format!(
            "it contains {count} writes, but sequence {} was committed when it was requested",
            copy.at_least
        )),
        (Some(_), _) => Ok(()),
    }
}

/// Returns the number of recovered writes after checking it against `bounds`.
pub(super) fn judge_sequence(log: &Log, bounds: Bounds, recovery: &Recovery) -> Result<usize, String> {
    let sequence = recovery.sequence.0;
    let count = log
        .count_to(sequence)
        .ok_or_else(|| format!("recovery ends at sequence {sequence}, which is not a write boundary"))?;
    let Bounds { at_least, at_most, .. } = bounds;
    if count < at_least {
        let (last, lost) = (log.sequence_after(at_least), at_least - count);
        return Err(format!(
            "lost {lost} durable writes: recovery ends at sequence {sequence}, but {last} was durable"
        ));
    }
    if count > at_most {
        return Err(format!("recovered {count} writes, but only {at_most} were submitted"));
    }
    if let Some(tail) = recovery.torn_tail.as_ref().filter(|tail| tail.missing_from.0 != sequence + 1) {
        return Err(format!("recovery ends at sequence {sequence} and reports {} as missing", tail.missing_from.0));
    }
    Ok(count)
}
