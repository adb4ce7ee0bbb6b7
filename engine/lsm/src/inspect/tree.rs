//! A report on the LSM tree: the tables of each level, their overlap with the next level, and the compaction debt.
//!
//! ```text
//!   level  runs  tables         bytes     entries  tombstones   overlaps below
//!       0     2       2         61440        1200          14           48120
//!       1     1       3         96240        3000           0               0
//!   leveled compaction debt: 0 B, 0 excess runs in level 0, 3 runs in total
//!   live: 2900 keys, 88.0 KiB; also 1286 old versions, 14 tombstones      (read from the tables, on request)
//! ```
//!
//! Only the manifest is read, unless live data is counted, which reads every table. Writes that are only in the WAL are not included.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::Serialize;

use super::key_range;
use crate::cache::{BlockCache, CachePolicy};
use crate::compaction::{Debt, Strategy, debt};
use crate::cursor::{At, Cursor, Seek};
use crate::erased::{AnyDisk, BoxFuture};
use crate::error::Error;
use crate::format::Sequence;
use crate::limits::KEYSPACE_BYTES;
use crate::merge::{Fragments, MergeCursor};
use crate::quantity::format_bytes;
use crate::shape::{Added, Edit, HasFacts, Run, Shape, TableFacts, applied};
use crate::table::{CursorSettings, OpenFiles, Table, table_name};
use crate::version::{OpenTable, RunCursor, TableRecord, VersionState, manifest_name, placing_all, read_current};
use crate::wal::segment_number;
use crate::world::Disk;

/// Readahead when counting live data.
const READAHEAD_BYTES: usize = 256 * 1024;

/// A table of the tree.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TreeTable {
    /// Its number.
    pub number: u64,
    /// The run it is in, 0 for the newest of its level.
    pub run: u64,
    /// Bytes of its file.
    pub bytes: u64,
    /// Its versions, tombstones included.
    pub entries: u64,
    /// Its tombstones, those of ranges included.
    pub tombstones: u64,
    /// The smallest sequence number.
    pub min_sequence: Sequence,
    /// The largest sequence number.
    pub max_sequence: Sequence,
    /// Its key range.
    pub keys: String,
}

/// A level of the tree.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TreeLevel {
    /// Its number; flushes go to level 0.
    pub level: u64,
    /// Sorted runs.
    pub runs: u64,
    /// Bytes of its tables.
    pub bytes: u64,
    /// Versions in them.
    pub entries: u64,
    /// Tombstones in them.
    pub tombstones: u64,
    /// Its key range.
    pub keys: String,
    /// Size of the overlapping tables in the next level, which a compaction of this whole level would rewrite.
    pub overlap_bytes: u64,
    /// Its tables, the newest run first.
    pub tables: Vec<TreeTable>,
}

/// Live and obsolete data in all tables.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Living {
    /// Keys that have a value, ignoring expiry.
    pub keys: u64,
    /// Uncompressed size of those keys and values.
    pub bytes: u64,
    /// Versions shadowed by a newer version or a deletion.
    pub old_versions: u64,
    /// Point tombstones.
    pub tombstones: u64,
}

/// A report on the LSM tree of a data directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TreeReport {
    /// The manifest that was read.
    pub manifest: PathBuf,
    /// Levels with tables.
    pub levels: Vec<TreeLevel>,
    /// Bytes of all tables.
    pub table_bytes: u64,
    /// The last sequence number flushed to tables.
    pub last_sequence: Sequence,
    /// Number of WAL segments.
    pub log_segments: u64,
    /// Bytes of the log.
    pub log_bytes: u64,
    /// The strategy for which the debt is computed.
    pub strategy: Strategy,
    /// The compaction debt.
    pub debt: Debt,
    /// Live data counts, if requested.
    pub living: Option<Living>,
}

/// Describes the LSM tree of a data directory. With `count`, reads every table to count live data.
///
/// # Errors
///
/// `NotThis` for a directory without a manifest; `Corrupt`, `Disk`, `NewerFormat`.
pub async fn tree<D: Disk>(
    disk: &D,
    directory: &Path,
    strategy: &Strategy,
    count: bool,
    name_key: fn(&[u8]) -> String,
) -> Result<TreeReport, Error> {
    describe_tree(&AnyDisk::new(disk.clone()), directory, strategy, count, name_key).await
}

#[inline(never)]
fn describe_tree<'a>(
    disk: &'a AnyDisk,
    directory: &'a Path,
    strategy: &'a Strategy,
    count: bool,
    name_key: fn(&[u8]) -> String,
) -> BoxFuture<'a, Result<TreeReport, Error>> {
    Box::pin(async move {
        let entries = disk.list(directory).await?;
        let nothing = || Error::NotThis { path: directory.to_path_buf(), what: "a directory with a manifest" };
        let content = read_current(disk, directory).await?.ok_or_else(nothing)?;
        let manifest = directory.join(manifest_name(content.number));
        let state = VersionState::of(&content, &manifest)?;
        let shape = &state.shape;
        let segments = entries.iter().filter(|entry| segment_number(&entry.name).is_some());
        let living = if count { Some(living(disk, directory, shape).await?) } else { None };
        let levels = (0..shape.depth()).filter(|level| !shape.runs(*level).is_empty());
        Ok(TreeReport {
            manifest,
            levels: levels.map(|level| describe(shape, level, name_key)).collect(),
            table_bytes: shape.bytes_total(),
            last_sequence: state.last_sequence,
            log_segments: segments.clone().count() as u64,
            log_bytes: segments.map(|entry| entry.length_bytes).sum(),
            strategy: strategy.clone(),
            debt: debt(shape, strategy),
            living,
        })
    })
}

/// The shape recorded in a data directory's manifest, as `compaction::pick` would see it.
///
/// # Errors
///
/// Those of [`tree`].
pub async fn shape<D: Disk>(disk: &D, directory: &Path) -> Result<Shape<TableFacts>, Error> {
    read_shape(&AnyDisk::new(disk.clone()), directory).await
}

#[inline(never)]
fn read_shape<'a>(disk: &'a AnyDisk, directory: &'a Path) -> BoxFuture<'a, Result<Shape<TableFacts>, Error>> {
    Box::pin(async move {
        let nothing = || Error::NotThis { path: directory.to_path_buf(), what: "a directory with a manifest" };
        let content = read_current(disk, directory).await?.ok_or_else(nothing)?;
        let state = VersionState::of(&content, &directory.join(manifest_name(content.number)))?;
        let Edit { added, .. } = placing_all(&state.shape);
        let facts = |tables: Vec<TableRecord>| tables.into_iter().map(|table| table.facts).collect();
        let added =
            added.into_iter().map(|Added { level, place, tables }| Added { level, place, tables: facts(tables) });
        let edit = Edit { removed: Vec::new(), added: added.collect() };
        Ok(applied(Shape::new(), &edit).expect("tables from the manifest form a valid tree"))
    })
}

fn describe(shape: &Shape<TableRecord>, level: usize, name_key: fn(&[u8]) -> String) -> TreeLevel {
    let runs = shape.runs(level);
    let numbered = runs.iter().enumerate().flat_map(|(number, run)| run.iter().map(move |table| (number, table)));
    let tables: Vec<TreeTable> = numbered
        .map(|(run, TableRecord { facts, .. })| TreeTable {
            number: facts.number,
            run: run as u64,
            bytes: facts.bytes,
            entries: facts.entries,
            tombstones: facts.tombstones,
            min_sequence: facts.min_sequence,
            max_sequence: facts.max_sequence,
            keys: key_range(&facts.smallest, &facts.end, name_key),
        })
        .collect();
    let smallest = runs.iter().filter_map(Run::smallest).min();
    let end = runs.iter().filter_map(Run::end).max();
    TreeLevel {
        level: level as u64,
        runs: runs.len() as u64,
        bytes: shape.bytes(level),
        entries: tables.iter().map(|table| table.entries).fold(0, u64::saturating_add),
        tombstones: tables.iter().map(|table| table.tombstones).fold(0, u64::saturating_add),
        keys: smallest.zip(end).map(|(smallest, end)| key_range(smallest, end, name_key)).unwrap_or_default(),
        overlap_bytes: overlap(shape, level),
        tables,
    }
}

/// Bytes of the next level's tables that some table of this level overlaps.
fn overlap(shape: &Shape<TableRecord>, level: usize) -> u64 {
    let below = shape.runs(level + 1).iter().flat_map(Run::iter).map(HasFacts::facts);
    let is_overlapped = |smallest: &[u8], end: &[u8]| {
        shape.runs(level).iter().any(|run| run.overlapping(smallest, end).next().is_some())
    };
    below
        .filter(|facts| is_overlapped(&facts.smallest, &facts.end))
        .map(|facts| facts.bytes)
        .fold(0, u64::saturating_add)
}

/// Reads all tables, merged, and counts.
async fn living(disk: &AnyDisk, directory: &Path, shape: &Shape<TableRecord>) -> Result<Living, Error> {
    let cache = Arc::new(BlockCache::new(CachePolicy::Lru, 0));
    let settings = CursorSettings { fill_cache: false, readahead_bytes: READAHEAD_BYTES };
    let files = OpenFiles::new(disk, None);
    let mut sources = Vec::new();
    let mut tombstones = Vec::new();
    for (_, run) in shape.newest_first() {
        let mut tables = Vec::new();
        for record in run.iter() {
            let number = record.facts.number;
            let path = directory.join(table_name(number));
            let table = Table::open_in(&files, &path, number, Arc::clone(&cache)).await?;
            tombstones.extend_from_slice(table.range_tombstones());
            tables.push(Arc::new(OpenTable::new(table)));
        }
        sources.push(RunCursor::new(tables, settings));
    }
    let fragments = Fragments::new(tombstones);
    let mut merged = MergeCursor::new(sources);
    let mut found = Living::default();
    let mut last = Vec::new();
    merged.seek(Seek::First);
    loop {
        match merged.at() {
            At::End => return Ok(found),
            At::Unloaded => merged.load().await?,
            At::Entry => {
                let entry = merged.entry();
                let is_old = last[..] == *entry.key;
                if !is_old {
                    last.clear();
                    last.extend_from_slice(entry.key);
                }
                let deleted = fragments.covering(entry.key);
                let is_hidden = is_old || deleted.is_some_and(|deleted| deleted > entry.sequence);
                match entry.value {
                    None => found.tombstones += 1,
                    Some(_) if is_hidden => found.old_versions += 1,
                    Some(value) => {
                        found.keys += 1;
                        found.bytes += (entry.key.len().saturating_sub(KEYSPACE_BYTES) + value.len()) as u64;
                    }
                }
                merged.next();
            }
        }
    }
}

impl TreeReport {
    /// The tables one by one, as text, a line each.
    pub fn tables(&self) -> impl Iterator<Item = String> {
        let tables = self.levels.iter().flat_map(|level| level.tables.iter().map(move |table| (level.level, table)));
        tables.map(|(level, table)| {
            let TreeTable { number, run, bytes, entries, keys, .. } = table;
            format!("level {level}, run {run}, table {number}: {bytes} bytes, {entries} entries\n    {keys}")
        })
    }
}

impl fmt::Display for TreeReport {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let file = self.manifest.display();
        writeln!(formatter, "{file}, tables up to sequence {}", self.last_sequence)?;
        writeln!(
            formatter,
            "{:>5}{:>6}{:>8}{:>15}{:>12}{:>12}{:>16}",
            "level", "runs", "tables", "bytes", "entries", "tombstones", "overlaps below"
        )?;
        for level in &self.levels {
            let TreeLevel { level: number, runs, bytes, entries, tombstones, overlap_bytes, keys, tables } = level;
            let tables = tables.len();
            writeln!(
                formatter,
                "{number:>5}{runs:>6}{tables:>8}{bytes:>15}{entries:>12}{tombstones:>12}{overlap_bytes:>16}"
            )?;
            writeln!(formatter, "      {keys}")?;
        }
        let Self { table_bytes, log_segments, log_bytes, debt, .. } = self;
        let tables = format_bytes(*table_bytes);
        let log = format_bytes(*log_bytes);
        writeln!(formatter, "{tables} in tables; log: {log_segments} segments, {log}")?;
        let name = match self.strategy {
            Strategy::Leveled(_) => "leveled",
            Strategy::Tiered(_) => "tiered",
            Strategy::LazyLeveled(_) => "lazy leveled",
            Strategy::Fifo(_) => "FIFO",
        };
        write!(
            formatter,
            "{name} compaction debt: {}, {} excess runs in level 0, {} runs in total",
            format_bytes(debt.bytes),
            debt.level0_runs_over,
            debt.runs
        )?;
        if let Some(Living { keys, bytes, old_versions, tombstones }) = self.living {
            write!(
                formatter,
                "\nlive: {keys} keys, {}; also {old_versions} old versions, {tombstones} tombstones",
                format_bytes(bytes)
            )?;
            if let Some(hundredths) = (table_bytes.saturating_mul(100)).checked_div(bytes) {
                write!(formatter, "\nspace amplification: {}.{:02}", hundredths / 100, hundredths % 100)?;
            }
        }
        Ok(())
    }
}
