//! Verifies a whole data directory. Read-only; the database need not be open.
//!
//! ```text
//!   marker ─▶ CURRENT ─▶ manifest ─▶ tables: existence, length, every checksum, order, filters, totals,
//!                            │                against their properties and against the manifest; runs disjoint
//!                            └─────▶ log: every record, from the position in the manifest
//!   unreferenced files are listed as harmless: the next open removes them
//! ```
//!
//! Verification continues past damage, so one run reports all of it. A running node may delete a table concurrently, so a table counts
//! as missing only if the manifest still references it.

mod report;

use std::path::{Path, PathBuf};

use crate::db::{blame, check_directory, is_nameless, relied_on};
use crate::erased::{AnyDisk, BoxFuture};
use crate::error::Error;
use crate::format::Fault;
use crate::format::operation::OperationRef;
use crate::format::segment::MANIFEST_MAGIC;
use crate::inspect::{self, WalLine};
use crate::shape::Shape;
use crate::table::{ADVICE as TABLE_ADVICE, survey, table_name, table_number};
use crate::version::{
    self, CURRENT, CURRENT_TEMPORARY, ManifestContent, Piece, TableRecord, VersionEdit, VersionState, check_table,
    current_number, look, manifest_name, manifest_number,
};
use crate::wal::{read_log, segment_number};
use crate::world::{Access, Directory, Disk};
pub use report::{Harmless, Problem, Report};

/// Verifies the data directory. Before each table, `progress` receives the number of tables done and the total.
///
/// ```
/// use stormglass_engine::world::World;
/// use stormglass_engine::world::real::{RealWorld, block_on};
///
/// # let folder = tempfile::tempdir()?;
/// # let directory = folder.path().join("data");
/// let db = stormglass_engine::open(&directory)?;
/// db.put("storm", "glass")?;
/// db.flush()?;
/// db.close()?;
///
/// let world = RealWorld::standalone();
/// let report = block_on(stormglass_engine::verify::verify(world.disk(), &directory, |_done, _total| {}))?;
/// assert!(report.is_sound(), "{report}");
/// assert_eq!(report.entries, 1);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # Errors
///
/// `Missing` or `NotOurs` if it is not a data directory; `NewerFormat`, `Disk`. Damage is listed in the report, not returned as an error.
pub async fn verify<D: Disk>(
    disk: &D,
    directory: &Path,
    mut progress: impl FnMut(u64, u64) + Send,
) -> Result<Report, Error> {
    verify_directory(&AnyDisk::new(disk.clone()), directory, &mut progress).await
}

#[inline(never)]
fn verify_directory<'a>(
    disk: &'a AnyDisk,
    directory: &'a Path,
    progress: &'a mut (dyn FnMut(u64, u64) + Send),
) -> BoxFuture<'a, Result<Report, Error>> {
    Box::pin(async move {
        let mut report = Report::default();
        if let Err(error) = check_directory(disk, directory).await {
            report.note(error)?;
        }
        let entries = disk.list(directory).await?;
        let state = match manifest(disk, directory, &entries, &mut report).await {
            Ok(state) => state,
            Err(error) => {
                report.note(error)?;
                None
            }
        };
        let content = if state.is_some() { version::read_current(disk, directory).await? } else { None };
        if let Some(state) = &state {
            let tables: Vec<&TableRecord> = state.shape.newest_first().flat_map(|(_, run)| run.iter()).collect();
            for (index, record) in tables.iter().enumerate() {
                progress(index as u64, tables.len() as u64);
                table(disk, directory, &content, record, &mut report).await?;
            }
            report.runs = state.shape.newest_first().count() as u64;
            orphans(directory, &entries, state, current_number(disk, directory).await.ok().flatten(), &mut report);
        }
        log(disk, directory, &entries, (state.as_ref(), &content), &mut report).await?;
        if let Some(manifest) = content.map(|content| directory.join(manifest_name(content.number))) {
            // A torn manifest tail is harmless only if nothing depends on the lost edit.
            let is_blamed = report.problems.iter().any(|problem| problem.file == manifest);
            report.harmless.retain(|harmless| !is_blamed || harmless.file != manifest);
        }
        Ok(report)
    })
}

/// Replays the manifest; `None` if it is missing or damaged.
async fn manifest(
    disk: &AnyDisk,
    directory: &Path,
    entries: &Directory,
    report: &mut Report,
) -> Result<Option<VersionState>, Error> {
    let Some(number) = current_number(disk, directory).await? else {
        if entries.iter().any(|entry| table_number(&entry.name).is_some()) {
            report.problem(directory.join(CURRENT), (0, 0), &Fault::FileMissing, version::POINTER_ADVICE);
            return Ok(None);
        }
        return Ok(Some(VersionState::default()));
    };
    let file = directory.join(manifest_name(number));
    if !entries.iter().any(|entry| entry.name == manifest_name(number)) {
        report.problem(file, (0, 0), &Fault::FileMissing, version::POINTER_ADVICE);
        return Ok(None);
    }
    let found = look(disk, &file, number, MANIFEST_MAGIC).await?;
    report.manifest_bytes = found.length;
    let (mut state, mut is_whole) = (VersionState::default(), true);
    for piece in &found.pieces {
        let (range, fault) = match piece {
            Piece::Damage { offset, torn: true, .. } => {
                let what = format!("torn tail at offset {offset}: ignored on open");
                report.harmless.push(Harmless { file: file.clone(), what });
                continue;
            }
            Piece::Damage { offset, length, fault, .. } => ((*offset, *length), fault.clone()),
            Piece::Edit { offset, payload } => {
                // Edits after damage may not apply, which would add no information.
                let applied =
                    if is_whole { VersionEdit::decode(payload).and_then(|edit| state.apply(&edit)) } else { Ok(()) };
                let Err(fault) = applied else { continue };
                ((*offset, payload.len() as u64), fault)
            }
        };
        report.problem(file.clone(), range, &fault, version::ADVICE);
        is_whole = false;
    }
    report.edits = found.pieces.len() as u64;
    Ok(is_whole.then_some(state))
}

async fn table(
    disk: &AnyDisk,
    directory: &Path,
    content: &Option<ManifestContent>,
    record: &TableRecord,
    report: &mut Report,
) -> Result<(), Error> {
    let number = record.facts.number;
    let path = directory.join(table_name(number));
    let error = match check_table(disk, &path, record).await {
        Ok(properties) => {
            report.tables += 1;
            report.table_bytes += properties.file_bytes;
            report.blocks += properties.data_blocks + properties.partitions;
            report.entries += properties.tally.entries;
            return Ok(());
        }
        Err(error) => error,
    };
    if matches!(&error, Error::Corrupt { fault: Fault::FileMissing, .. }) {
        if is_named_now(disk, directory, number).await {
            report.note(blame(directory, content, error))?;
        }
        return Ok(());
    }
    // `check_table` stops at the first fault; survey the table to report all of them.
    report.tables += 1;
    let file = disk.open(&path, Access::Read).await?;
    let found = survey(file, &path, number, |_| ()).await?;
    for damage in &found.damages {
        let range = (damage.part.offset, damage.part.length_bytes);
        report.problem(path.clone(), range, &damage.fault, TABLE_ADVICE);
    }
    report.note(error)
}

/// Rereads the manifest and returns whether it still references the table.
async fn is_named_now(disk: &AnyDisk, directory: &Path, number: u64) -> bool {
    let Ok(Some(content)) = version::read_current(disk, directory).await else { return true };
    let state = VersionState::of(&content, &directory.join(manifest_name(content.number)));
    state.map_or(true, |state| state.shape.table(number).is_some())
}

async fn log(
    disk: &AnyDisk,
    directory: &Path,
    entries: &Directory,
    (state, content): (Option<&VersionState>, &Option<ManifestContent>),
    report: &mut Report,
) -> Result<(), Error> {
    let from = state.and_then(|state| state.log);
    let (mut writes, mut has_nameless) = (0, false);
    let count = |_, operation: OperationRef<'_>| {
        writes += 1;
        has_nameless |= state.is_some_and(|state| is_nameless(state, operation.key()));
    };
    match read_log(disk, directory, entries, from, count).await {
        Ok(log) => {
            report.log_segments = log.recovery().segments;
            report.log_bytes = log.recovery().log_bytes;
        }
        // Without the manifest the start of the log is unknown.
        Err(Error::Corrupt { .. }) if state.is_none() => {}
        Err(error) => report.note(blame(directory, content, error))?,
    }
    if let Some(error) = content.as_ref().filter(|_| has_nameless).and_then(|content| relied_on(directory, content)) {
        report.note(error)?;
    }
    report.log_writes = writes;
    let first = from.map_or(0, |log| log.number);
    let is_live = |file: &PathBuf| {
        let name = file.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        segment_number(&name).is_some_and(|number| number >= first)
    };
    let mut damages = Vec::new();
    inspect::wal(disk, directory, inspect::escaped_key, |line| {
        if let WalLine::Damage { .. } = line {
            damages.push(line);
        }
    })
    .await?;
    for damage in damages {
        let WalLine::Damage { file, offset, length_bytes, what, verdict, advice } = damage else { continue };
        if verdict == inspect::Verdict::TornTail {
            let what = format!("torn tail of {length_bytes} bytes at offset {offset}: saved and truncated on open");
            report.harmless.push(Harmless { file, what });
        } else if is_live(&file) {
            report.add(Problem { file, offset, length_bytes, what, advice });
        } else {
            let what =
                format!("corrupt at offset {offset}, {length_bytes} bytes; all of its writes are already flushed");
            report.harmless.push(Harmless { file, what });
        }
    }
    Ok(())
}

/// Lists unreferenced files.
fn orphans(directory: &Path, entries: &Directory, state: &VersionState, current: Option<u32>, report: &mut Report) {
    let named = |shape: &Shape<TableRecord>, number| shape.table(number).is_some();
    for entry in entries {
        let what = match (table_number(&entry.name), manifest_number(&entry.name)) {
            (Some(number), _) if !named(&state.shape, number) => "orphan file: removed on open",
            (_, Some(number)) if Some(number) != current => "obsolete or incomplete manifest: removed on open",
            _ if entry.name == CURRENT_TEMPORARY => "incomplete manifest pointer: removed on open",
            _ if entry.name.contains(".tail-") => "log tail saved by an earlier recovery",
            _ => continue,
        };
        report.harmless.push(Harmless { file: directory.join(&entry.name), what: what.to_string() });
    }
}
