//! Executes a compaction: writes the input entries to new tables and checks that none was lost. A flush is a rewrite of one memtable.
//!
//! ```text
//!   cursor ─▶ retain ─┬─▶ builder ─▶ table, split at the target size and to limit overlap with the level below
//!                     └─▶ dropped, counted by reason
//!   set-hash(in) = set-hash(out) + set-hash(dropped), or the outputs are removed and the job fails
//! ```
//!
//! Range tombstones are split at output boundaries: each output gets the fragments between its first key and the next output's.
//! All versions of a key go to the same table. Nothing references an unfinished output; the caller or the next open removes it.

use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;

use super::pace::Pace;
use crate::cursor::{At, Cursor, Seek};
use crate::erased::{AnyDisk, AnyFile};
use crate::error::Error;
use crate::format::entry::RangeTombstone;
use crate::format::properties::Properties;
use crate::merge::Stripes;
use crate::merge::retain::{Dropped, Readers, Retain};
use crate::table::{Builder, TableOptions};
use crate::world::{Disk, DiskError, DiskErrorKind, Instant, Limit};

/// Entries processed between checks for cancellation.
const STEP_ENTRIES: Limit<usize> = Limit::new("entries in a step of a table rewrite", 4096, 1);

/// How output tables are built and split.
#[derive(Debug, Clone)]
pub(crate) struct OutputPlan {
    /// How tables are built.
    pub(crate) table: TableOptions,
    /// Size at which a new output starts.
    pub(crate) table_bytes: u64,
    /// Internal keys before which a new output starts regardless of size, ascending.
    pub(crate) cut_at: Vec<Bytes>,
    /// Start time of the job, stored in the table properties.
    pub(crate) created_micros: u64,
}

/// Counts and set-hashes of the entries read, written and dropped.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Books {
    pub(crate) entries_in: u64,
    pub(crate) entries_out: u64,
    pub(crate) superseded: u64,
    pub(crate) range_deleted: u64,
    pub(crate) tombstones: u64,
    pub(crate) expired: u64,
    pub(crate) hash_in: u64,
    pub(crate) hash_out: u64,
    pub(crate) hash_dropped: u64,
    pub(crate) bytes_out: u64,
}

impl Books {
    fn drop(&mut self, why: Dropped, hash: u64) {
        self.hash_dropped = self.hash_dropped.wrapping_add(hash);
        match why {
            Dropped::Superseded => self.superseded += 1,
            Dropped::RangeDeleted => self.range_deleted += 1,
            Dropped::Tombstone => self.tombstones += 1,
            Dropped::Expired => self.expired += 1,
        }
    }

    fn dropped(&self) -> u64 {
        self.superseded + self.range_deleted + self.tombstones + self.expired
    }

    /// Checks that every input entry was either written or dropped. `entries_in` and `hash_in` are the totals that the inputs record.
    pub(crate) fn check(&self, entries_in: u64, hash_in: u64) -> Result<(), Error> {
        let entries_balance = self.entries_in == entries_in && entries_in == self.entries_out + self.dropped();
        let hashes_balance = self.hash_in == hash_in && hash_in == self.hash_out.wrapping_add(self.hash_dropped);
        if entries_balance && hashes_balance {
            return Ok(());
        }
        let what = format!("{self:?}, but the inputs have {entries_in} entries with set-hash {hash_in:#018x}");
        Err(Error::NotConserved { what })
    }
}

/// A finished output.
#[derive(Debug)]
pub(crate) struct Output {
    pub(crate) path: PathBuf,
    pub(crate) properties: Properties,
}

/// The inputs of a rewrite.
pub(crate) struct Input<'a, C> {
    /// The entries.
    pub(crate) cursor: C,
    /// The inputs' range tombstones.
    pub(crate) tombstones: &'a Stripes,
    /// The live snapshots, and whether older data lies below the output.
    pub(crate) readers: &'a Readers,
    /// How outputs are built and split.
    pub(crate) plan: &'a OutputPlan,
}

/// The services that a rewrite needs from the engine.
pub(crate) trait Surroundings: Send {
    /// Allocates the next table's number and path. Called before the file is created, so that the engine can clean it up.
    fn next_table(&mut self) -> (u64, PathBuf);
    /// Whether the job should abort.
    fn is_stopped(&self) -> bool;
    /// The monotonic time, used to time reads and appends.
    fn now(&self) -> Instant;
    /// The disk space that the job must leave to other writers.
    fn bytes_kept_free(&self) -> u64;
    /// Leaves the disk to others after a read or an append that took this long, if they need it.
    fn make_way(&mut self, took: Duration) -> impl Future<Output = ()> + Send;
}

/// Rewrites the input. Syncs the output files but not their directory. Returns `None` if stopped.
pub(crate) async fn rewrite<C: Cursor, S: Surroundings>(
    disk: &AnyDisk,
    input: Input<'_, C>,
    surroundings: &mut S,
) -> Result<Option<(Vec<Output>, Books)>, Error> {
    let Input { mut cursor, tombstones, readers, plan } = input;
    let mut retain = Retain::new(readers, tombstones);
    let mut writer = Writer::new(plan, tombstones.kept(readers));
    let mut books = Books::default();
    cursor.set_readahead(writer.pace.read_bytes);
    cursor.seek(Seek::First);
    // Check before each await: a step usually needs I/O before it reaches `STEP_ENTRIES`.
    while !surroundings.is_stopped() {
        match step(&mut cursor, &mut retain, &mut writer, &mut books) {
            Step::Load => {
                let began = surroundings.now();
                cursor.load().await?;
                let took = surroundings.now().saturating_since(began);
                writer.pace.note_read(took);
                cursor.set_readahead(writer.pace.read_bytes);
                surroundings.make_way(took).await;
            }
            Step::Look => {}
            Step::Begin => writer.begin(disk, surroundings).await?,
            Step::Write => {
                writer.check_space(disk, surroundings.bytes_kept_free()).await?;
                let began = surroundings.now();
                writer.write().await?;
                let took = surroundings.now().saturating_since(began);
                writer.pace.note_write(took);
                surroundings.make_way(took).await;
            }
            Step::Finish => writer.finish(&mut books).await?,
            Step::End => return Ok(Some((writer.outputs, books))),
        }
    }
    Ok(None)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    /// The cursor must load.
    Load,
    /// A new output table is needed.
    Begin,
    /// There is enough to write.
    Write,
    /// The table is complete.
    Finish,
    /// Time to check for cancellation.
    Look,
    /// Everything is written.
    End,
}

/// Moves entries until something must be awaited.
fn step<C: Cursor>(cursor: &mut C, retain: &mut Retain<'_>, writer: &mut Writer<'_>, books: &mut Books) -> Step {
    for _ in 0..STEP_ENTRIES.get() {
        match cursor.at() {
            At::Unloaded => return Step::Load,
            At::End => return writer.step_at_end(),
            At::Entry => {}
        }
        let entry = cursor.entry();
        if !writer.is_decided {
            let hash = entry.set_hash();
            books.entries_in += 1;
            books.hash_in = books.hash_in.wrapping_add(hash);
            if let Some(why) = retain.decide(&entry) {
                books.drop(why, hash);
                cursor.next();
                continue;
            }
            writer.is_decided = true;
            if writer.must_cut(entry.key) {
                writer.end_tombstones_at(Some(entry.key));
                return Step::Finish;
            }
        }
        let Some((_, builder)) = &mut writer.builder else { return Step::Begin };
        builder.add(entry);
        let buffered_bytes = builder.buffered_bytes();
        writer.added(entry.key);
        cursor.next();
        if buffered_bytes >= writer.pace.write_bytes {
            return Step::Write;
        }
    }
    Step::Look
}

/// The outputs so far, and the one being written.
struct Writer<'a> {
    plan: &'a OutputPlan,
    builder: Option<(PathBuf, Builder<AnyFile>)>,
    outputs: Vec<Output>,
    /// Whether `retain` has already decided to keep the current entry.
    is_decided: bool,
    last_key: Vec<u8>,
    /// Range tombstones that are kept, in key order, and how many of them are written.
    tombstones: Vec<RangeTombstone>,
    tombstones_written: usize,
    /// Number of `cut_at` keys already passed.
    cuts_passed: usize,
    pace: Pace,
}

impl<'a> Writer<'a> {
    fn new(plan: &'a OutputPlan, tombstones: Vec<RangeTombstone>) -> Self {
        Self {
            plan,
            builder: None,
            outputs: Vec::new(),
            is_decided: false,
            last_key: Vec::new(),
            tombstones,
            tombstones_written: 0,
            cuts_passed: 0,
            pace: Pace::new(),
        }
    }

    /// After the last entry: writes the remaining range tombstones, then finishes the last table.
    fn step_at_end(&mut self) -> Step {
        if self.tombstones_written < self.tombstones.len() {
            if self.builder.is_none() {
                return Step::Begin;
            }
            self.end_tombstones_at(None);
        }
        if self.builder.is_some() { Step::Finish } else { Step::End }
    }

    /// Whether the current table must end before `key`. A key's versions stay together.
    fn must_cut(&mut self, key: &[u8]) -> bool {
        let passed_before = self.cuts_passed;
        while self.plan.cut_at.get(self.cuts_passed).is_some_and(|cut| cut[..] <= *key) {
            self.cuts_passed += 1;
        }
        let Some((_, builder)) = &self.builder else { return false };
        let is_full = builder.file_bytes() >= self.plan.table_bytes || self.cuts_passed > passed_before;
        is_full && self.last_key != key
    }

    fn added(&mut self, key: &[u8]) {
        self.is_decided = false;
        if self.last_key != key {
            self.last_key.clear();
            self.last_key.extend_from_slice(key);
        }
    }

    /// Adds the range tombstones that start before `key` to the current table, split at `key`. `None` adds all remaining ones.
    fn end_tombstones_at(&mut self, key: Option<&[u8]>) {
        let (_, builder) = self.builder.as_mut().expect("an output table is open when its tombstones are finished");
        let began = self.tombstones_written;
        let mut rest = Vec::new();
        while let Some(tombstone) = self.tombstones.get(self.tombstones_written) {
            if key.is_some_and(|key| tombstone.start[..] >= *key) {
                break;
            }
            let mut piece = tombstone.clone();
            if let Some(key) = key.filter(|key| tombstone.end[..] > **key) {
                piece.end = Bytes::copy_from_slice(key);
                rest.push(RangeTombstone { start: piece.end.clone(), ..tombstone.clone() });
            }
            builder.add_range_tombstone(piece);
            self.tombstones_written += 1;
        }
        // The remainders overwrite written slots, so later elements need not shift.
        self.tombstones_written -= rest.len();
        assert!(self.tombstones_written >= began, "a range tombstone is split in two");
        self.tombstones.splice(self.tombstones_written..self.tombstones_written + rest.len(), rest);
    }

    async fn begin<S: Surroundings>(&mut self, disk: &AnyDisk, surroundings: &mut S) -> Result<(), DiskError> {
        let (number, path) = surroundings.next_table();
        let file = disk.create(&path).await?;
        self.builder = Some((path, Builder::new(file, number, self.plan.created_micros, self.plan.table)));
        Ok(())
    }

    /// Fails if the next append would leave less than `bytes_kept_free`.
    async fn check_space(&mut self, disk: &AnyDisk, bytes_kept_free: u64) -> Result<(), DiskError> {
        let (path, builder) = self.builder.as_mut().expect("an output table is open for writing");
        let needed_bytes = builder.buffered_bytes() as u64 + bytes_kept_free;
        if bytes_kept_free > 0 && disk.space(path.parent().unwrap_or(path)).await?.available_bytes < needed_bytes {
            return Err(DiskError::new(DiskErrorKind::NoSpace, "append", path));
        }
        Ok(())
    }

    async fn write(&mut self) -> Result<(), DiskError> {
        let (_, builder) = self.builder.as_mut().expect("an output table is open for writing");
        builder.write_buffered().await
    }

    async fn finish(&mut self, books: &mut Books) -> Result<(), DiskError> {
        let (path, builder) = self.builder.take().expect("an output table is open to finish");
        let properties = builder.finish().await?;
        books.bytes_out += properties.file_bytes;
        books.hash_out = books.hash_out.wrapping_add(properties.tally.set_hash);
        books.entries_out += properties.tally.entries;
        self.outputs.push(Output { path, properties });
        Ok(())
    }
}
