//! Opens a data directory and runs recovery.
//!
//! ```text
//!   lock ─▶ CURRENT ─▶ manifest ─▶ validate tables ─▶ replay the WAL into a memtable          read-only up to here
//!        ─▶ repair the WAL ─▶ new segment ─▶ new manifest, switch CURRENT
//!        ─▶ remove orphans: unreferenced tables and manifests, flushed segments
//! ```
//!
//! Everything is validated before anything is removed. If a file is missing, corrupt or in a newer format, the open fails and
//! leaves the directory unchanged.

use std::collections::{BTreeMap, BTreeSet};
use std::future::{Future, poll_fn};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::task::Poll;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use tokio::sync::{Notify, Semaphore};

use super::commit::{self, Committer, Queue, insert};
use super::core::{Core, Trouble, View};
use super::counters::Counters;
use super::latency::Latency;
use super::options::Options;
use super::pressure::Pressure;
use super::request::Request;
use super::shadow::Shadowed;
use super::snapshot::Registry;
use super::watchdog::Watchdog;
use super::{directory, flush, keyspace, space};
use crate::cache::BlockCache;
use crate::erased::{AnyDisk, AnyFile, AnyWorld};
use crate::error::Error;
use crate::format::segment::Start;
use crate::format::{Fault, Sequence};
use crate::memtable::Memtable;
use crate::shape::{self, Edit};
use crate::table::{OpenFiles, Table, table_name, table_number};
use crate::version::{
    self, CURRENT, CURRENT_TEMPORARY, ManifestContent, ManifestState, OpenTable, TableRecord, TableShape, VersionState,
    placing_all,
};
use crate::wal::{self, LogStart, Recovery, Writer};
use crate::world::{Access, Directory, Disk, DiskErrorKind, Limit, World, linger, probe};

/// Pinned filters may take 1/N of the memory that the memtable leaves.
const FILTER_SHARE: usize = 8;

/// Capacity of the commit queue in encoded bytes. Further writers wait for capacity in FIFO order.
const QUEUE_BYTES: usize = 64 * 1024 * 1024;

/// The minimum size at which a manifest is rotated.
const MANIFEST_BYTES_MIN: u64 = 1024 * 1024;

/// How many tables are opened concurrently. Opening one takes several sequential reads.
const OPENING_MOST: Limit<usize> = Limit::new("tables opened concurrently", 16, 1);

/// The maximum number of attempts of a read-only open that races with a running engine.
const READ_ONLY_TRIES: u32 = 10;

/// The state read from disk, before any modification.
struct Found {
    entries: Directory,
    content: Option<ManifestContent>,
    state: VersionState,
    shape: TableShape,
    cache: Arc<BlockCache>,
    files: Arc<OpenFiles<AnyFile>>,
    memtable: Arc<Memtable>,
    log: wal::Log,
    /// Whether the WAL has writes to a keyspace that the manifest lacks.
    has_nameless: bool,
}

/// Opens a data directory for reading and writing.
pub(super) async fn open(world: AnyWorld, directory: &Path, options: Options) -> Result<Arc<Core>, Error> {
    options.check()?;
    let disk = world.disk();
    let lock = directory::claim(disk, directory, options.create_if_missing).await?;
    let mut full_disk = None;
    let (found, Begun { repaired, writer, manifest }) = loop {
        let found = look(&world, directory, &options).await?;
        match begin(&world, directory, &options, &found, full_disk.is_some()).await {
            // A partial open is equivalent to a crash, so it is safe to free space and start over.
            Err(Error::Disk(cause)) if cause.kind == DiskErrorKind::NoSpace && full_disk.is_none() => {
                probe("recovery: a full disk is cleared of leftovers");
                space::make_room(disk, directory, &found.entries, found.content.as_ref()).await?;
                full_disk = Some(cause);
            }
            Err(Error::Disk(cause)) if cause.kind == DiskErrorKind::NoSpace => {
                probe("recovery: the disk is still full");
                return Err(Error::OutOfSpace { cause: Arc::new(cause) });
            }
            Ok(Some(begun)) => break (found, begun),
            Ok(None) => {}
            Err(error) => return Err(error),
        }
    };
    let reserve_bytes = if full_disk.is_none() { space::reserve_bytes(&found.entries) } else { 0 };

    let next_table = manifest.state.next_table;
    let first_segment = manifest.state.log.map_or(1, |log| log.number);
    let mut counters = writer.counters();
    // Segments before the start of the WAL are retained for change streams or about to be removed.
    let number_of = |name: &str| wal::segment_number(name).filter(|number| *number < first_segment);
    for entry in found.entries.iter().filter(|entry| number_of(&entry.name).is_some()) {
        counters.segments += 1;
        counters.bytes += entry.length_bytes;
    }
    let committer = Committer::new(writer, Arc::clone(&found.memtable), repaired.recovery.sequence);
    let is_uncopied = repaired.is_uncopied;
    let recovery = Recovery { tables: found.state.shape.tables(), ..repaired.recovery };
    let core = assemble(world, directory, options, found, recovery, Some(committer));
    core.reserve_bytes.store(reserve_bytes, std::sync::atomic::Ordering::Relaxed);
    core.set_full_disk(full_disk);
    if is_uncopied {
        probe("recovery: an uncopied segment forces a flush");
        // A table makes its contents durable also on a disk that cannot overwrite.
        commit::send(&core, Request::Freeze(tokio::sync::oneshot::channel().0));
    }
    *core.manifest.lock().await = Some(manifest);
    core.next_table.store(next_table, std::sync::atomic::Ordering::Relaxed);
    *core.lock.lock() = Some(lock);
    core.counters.wal_segments.store(counters.segments, std::sync::atomic::Ordering::Relaxed);
    core.counters.wal_bytes.store(counters.bytes, std::sync::atomic::Ordering::Relaxed);
    core.counters.wal_syncs.store(counters.syncs, std::sync::atomic::Ordering::Relaxed);
    flush::remove_segments(&core, first_segment).await;
    space::notice_spent_reserve(&core).await;
    Ok(core)
}

/// A directory that was made ready for writing.
struct Begun {
    repaired: wal::Repaired,
    writer: Writer,
    manifest: ManifestState,
}

/// Repairs the WAL and starts a new segment and manifest. `None` if the WAL has gained a segment, and must be read again.
async fn begin(
    world: &AnyWorld,
    directory: &Path,
    options: &Options,
    found: &Found,
    is_full: bool,
) -> Result<Option<Begun>, Error> {
    let disk = world.disk();
    let repaired = wal::repair(disk, directory, &found.log, is_full).await?;
    if let Some((provisional, _)) = found.log.continuation() {
        wal::adopt(disk, directory, provisional.number).await?;
        return Ok(None);
    }
    let mut writer = Writer::begin(disk.clone(), directory.to_path_buf(), options.segment_bytes, &found.log).await?;
    if options.durability == super::options::Durability::Always && !is_full {
        writer.preallocate(options.memtable_bytes as u64);
    }
    linger(world, "an opening waits between its log and its manifest").await;
    wal::replace_last(disk, directory, &repaired).await?;
    let manifest = begin_manifest(world, directory, found, writer.began(), options).await?;
    remove_orphans(disk, directory, &found.entries, &manifest.state).await?;
    directory::finish(disk, directory).await?;
    Ok(Some(Begun { repaired, writer, manifest }))
}

/// Opens a data directory read-only, even if another engine has it open. Modifies nothing.
pub(super) async fn open_read_only(
    world: AnyWorld,
    directory: &Path,
    mut options: Options,
) -> Result<Arc<Core>, Error> {
    options.check()?;
    // A table that the other engine unlinks cannot be reopened, so use most of the file descriptor limit to keep tables open.
    let advised = world.disk().open_files_most().map(|most| most.saturating_mul(3));
    options.open_files_most = options.open_files_most.or(advised);
    directory::check(world.disk(), directory).await?;
    let mut tries = 1;
    let found = loop {
        match look_beside_writer(&world, directory, &options).await {
            // A running engine may have replaced files during the attempt. The next attempt sees the replacements.
            Err(error) if tries < READ_ONLY_TRIES && may_be_at_work(&error) => tries += 1,
            looked => break looked?,
        }
    };
    let mut recovery = found.log.recovery();
    recovery.tables = found.state.shape.tables();
    Ok(assemble(world, directory, options, found, recovery, None))
}

/// Whether a concurrently running engine could explain the error: a file was removed or listed while incomplete, or the manifest
/// was being appended to.
fn may_be_at_work(error: &Error) -> bool {
    match error {
        Error::Corrupt { fault: Fault::FileMissing | Fault::SegmentMissing { .. }, .. }
        | Error::Corrupt {
            fault: Fault::SegmentLength { .. } | Fault::NotTheTable { what: "length mismatch" }, ..
        } => true,
        Error::Corrupt { file, .. } => {
            file.file_name().and_then(|name| name.to_str()).and_then(version::manifest_number).is_some()
        }
        // A preallocated segment changes within its length, and shrinks when the next begins.
        Error::Disk(error) => {
            let is_segment = error.path.file_name().and_then(|name| wal::segment_number(name.to_str()?)).is_some();
            error.kind == DiskErrorKind::NotFound || (is_segment && error.kind == DiskErrorKind::InputOutput)
        }
        _ => false,
    }
}

/// Reads everything and changes nothing.
async fn look(world: &AnyWorld, directory: &Path, options: &Options) -> Result<Found, Error> {
    let disk = world.disk();
    let entries = disk.list(directory).await?;
    let content = version::read_current(disk, directory).await?;
    look_through(world, directory, options, entries, content).await
}

/// Like [`look`], while an engine may be renaming its newest segment. A listing can then miss both of its names.
async fn look_beside_writer(world: &AnyWorld, directory: &Path, options: &Options) -> Result<Found, Error> {
    let disk = world.disk();
    let mut entries = disk.list(directory).await?;
    let next = entries.iter().filter_map(|entry| wal::segment_number(&entry.name)?.checked_add(1)).max();
    if let Some(next) = next
        && disk.open(&directory.join(wal::segment_name(next)), Access::Read).await.is_ok()
    {
        entries = disk.list(directory).await?;
    }
    let content = version::read_current(disk, directory).await?;
    look_through(world, directory, options, entries, content).await
}

/// Checks that opening would recover every write if `CURRENT` named this manifest. Changes nothing.
pub(super) async fn check_manifest(
    world: &AnyWorld,
    directory: &Path,
    entries: Directory,
    content: ManifestContent,
) -> Result<(), Error> {
    let file = directory.join(version::manifest_name(content.number));
    if !look_through(world, directory, &Options::default(), entries, Some(content)).await?.has_nameless {
        return Ok(());
    }
    let fault = Fault::ImpossibleHeader { what: "the WAL has writes to a keyspace that this manifest lacks" };
    Err(Error::Corrupt { file, offset: 0, length: 0, fault, advice: version::ADVICE })
}

/// Reads the tables and the WAL that a manifest names.
async fn look_through(
    world: &AnyWorld,
    directory: &Path,
    options: &Options,
    entries: Directory,
    content: Option<ManifestContent>,
) -> Result<Found, Error> {
    let disk = world.disk();
    let state = match &content {
        Some(content) => VersionState::of(content, &directory.join(version::manifest_name(content.number)))?,
        None => state_without_manifest(directory, &entries)?,
    };
    let filter_bytes = options.memory_bytes.saturating_sub(options.memtable_bytes) / FILTER_SHARE;
    let cache = Arc::new(BlockCache::new(options.cache_policy, options.memory_bytes).pinning_filters(filter_bytes));
    let files = OpenFiles::new(disk, options.open_files_most);
    let mut placing = Edit::none();
    for added in placing_all(&state.shape).added {
        let opening = added.tables.iter().map(|record| open_table(&files, directory, &entries, record, &cache));
        let opened: Result<Vec<_>, Error> = side_by_side(opening, OPENING_MOST.get()).await.into_iter().collect();
        let tables = opened.map_err(|error| blame(directory, &content, error))?;
        placing.added.push(shape::Added { level: added.level, place: added.place, tables });
    }
    let mut shape = TableShape::new();
    shape::apply(&mut shape, &placing).expect("tables that match the manifest form a valid tree");
    let memtable = Arc::new(Memtable::new(options.memtable_bytes));
    let mut has_nameless = false;
    let log = wal::read_log(disk, directory, &entries, state.log, |sequence, operation| {
        has_nameless |= is_nameless(&state, operation.key());
        insert(&memtable, sequence, &operation);
    })
    .await
    .map_err(|error| blame(directory, &content, error))?;
    match content.as_ref().and_then(|content| relied_on(directory, content)) {
        Some(error) if has_nameless => return Err(error),
        _ => {}
    }
    Ok(Found { entries, content, state, shape, cache, files, memtable, log, has_nameless })
}

/// Runs the futures, at most `most` at a time, and returns their outputs in order.
async fn side_by_side<F: Future>(mut futures: impl Iterator<Item = F>, most: usize) -> Vec<F::Output> {
    let mut outputs = Vec::new();
    loop {
        let mut running: Vec<_> = futures.by_ref().take(most).map(|future| (Box::pin(future), None)).collect();
        if running.is_empty() {
            return outputs;
        }
        poll_fn(|context| {
            for (future, output) in running.iter_mut().filter(|(_, output)| output.is_none()) {
                if let Poll::Ready(ready) = future.as_mut().poll(context) {
                    *output = Some(ready);
                }
            }
            if running.iter().all(|(_, output)| output.is_some()) { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
        outputs.extend(running.into_iter().filter_map(|(_, output)| output));
    }
}

/// Whether a key from the WAL belongs to a keyspace that is not in the manifest.
pub(crate) fn is_nameless(state: &VersionState, key: &[u8]) -> bool {
    let number = keyspace::number_of(key);
    number != 0 && !state.keyspaces.contains_key(&number)
}

/// The corruption error for a torn manifest tail, for use when other evidence shows that the tail had been synced.
pub(crate) fn relied_on(directory: &Path, content: &ManifestContent) -> Option<Error> {
    let (offset, fault) = content.torn.clone()?;
    let file = directory.join(version::manifest_name(content.number));
    let length = content.length - offset;
    let advice = "other files depend on the edit at this offset, so it had been synced; restore the directory from \
                  a backup, or rebuild a new one from the other replicas";
    Some(Error::Corrupt { file, offset, length, fault, advice })
}

/// Attributes a missing file to the manifest if its tail is torn: the file was removed because of an edit that is now unreadable.
pub(crate) fn blame(directory: &Path, content: &Option<ManifestContent>, error: Error) -> Error {
    let is_missing = matches!(error, Error::Corrupt { fault: Fault::FileMissing | Fault::SegmentMissing { .. }, .. });
    let torn = content.as_ref().filter(|_| is_missing).and_then(|content| relied_on(directory, content));
    torn.unwrap_or(error)
}

/// A directory without `CURRENT` is either new or in format 1, which has a WAL and no tables.
fn state_without_manifest(directory: &Path, entries: &Directory) -> Result<VersionState, Error> {
    if entries.iter().any(|entry| table_number(&entry.name).is_some()) {
        let file = directory.join(CURRENT);
        let fault = Fault::FileMissing;
        let advice = version::POINTER_ADVICE;
        return Err(Error::Corrupt { file, offset: 0, length: 0, fault, advice });
    }
    Ok(VersionState { next_table: 1, ..VersionState::default() })
}

/// Opens a table and validates it against its manifest record.
async fn open_table(
    files: &Arc<OpenFiles<AnyFile>>,
    directory: &Path,
    entries: &Directory,
    record: &TableRecord,
    cache: &Arc<BlockCache>,
) -> Result<Arc<OpenTable>, Error> {
    let number = record.facts.number;
    let name = table_name(number);
    let path = directory.join(&name);
    let corrupt = |fault, length| {
        let advice =
            "nothing was changed; restore this table from a backup, or rebuild a new directory from the other replicas";
        Error::Corrupt { file: path.clone(), offset: 0, length, fault, advice }
    };
    let Ok(place) = entries.binary_search_by(|entry| entry.name.cmp(&name)) else {
        return Err(corrupt(Fault::FileMissing, record.facts.bytes));
    };
    let entry = &entries[place];
    if entry.length_bytes != record.facts.bytes {
        return Err(corrupt(Fault::NotTheTable { what: "length mismatch" }, entry.length_bytes));
    }
    let table = Table::open_in(files, &path, number, Arc::clone(cache)).await?;
    if table.properties().tally.set_hash != record.set_hash {
        return Err(corrupt(Fault::NotTheTable { what: "set-hash mismatch" }, entry.length_bytes));
    }
    let table = OpenTable::new(table);
    if table.facts != record.facts {
        return Err(corrupt(Fault::NotTheTable { what: "properties mismatch" }, entry.length_bytes));
    }
    Ok(Arc::new(table))
}

/// Starts a new manifest.
async fn begin_manifest(
    world: &AnyWorld,
    directory: &Path,
    found: &Found,
    began: LogStart,
    options: &Options,
) -> Result<ManifestState, Error> {
    let Found { entries, content, state, .. } = found;
    let mut state = state.clone();
    if state.log.is_none() {
        let first =
            entries.iter().find_map(|entry| wal::segment_number(&entry.name)).filter(|_| found.log.segments > 0);
        let beginning = |number| LogStart { number, previous: Start::FIRST, next_sequence: Sequence(1) };
        state.log = Some(first.map_or(began, beginning));
    }
    let last_table = entries.iter().filter_map(|entry| table_number(&entry.name)).max().unwrap_or(0);
    state.next_table = state.next_table.max(last_table + 1);
    let named = entries.iter().filter_map(|entry| version::manifest_number(&entry.name)).max().unwrap_or(0);
    let number = named.max(content.as_ref().map_or(0, |content| content.number)) + 1;
    let rotate_bytes_min = MANIFEST_BYTES_MIN.min(options.memtable_bytes as u64);
    let disk = world.disk().clone();
    let directory = directory.to_path_buf();
    Ok(ManifestState::begin(disk, directory, number, state, rotate_bytes_min).await?)
}

/// Removes unreferenced files: partial and replaced tables, and earlier manifests.
async fn remove_orphans(
    disk: &AnyDisk,
    directory: &Path,
    entries: &Directory,
    state: &VersionState,
) -> Result<(), Error> {
    for entry in entries {
        let is_orphan = match table_number(&entry.name) {
            Some(number) => state.shape.table(number).is_none(),
            None => version::manifest_number(&entry.name).is_some() || entry.name == CURRENT_TEMPORARY,
        };
        if is_orphan {
            probe("recovery: an orphaned file is removed");
            disk.remove(&directory.join(&entry.name)).await.or_else(|error| match error.kind {
                crate::world::DiskErrorKind::NotFound => Ok(()),
                _ => Err(error),
            })?;
        }
    }
    Ok(())
}

/// Builds the shared state without starting any task.
fn assemble(
    world: AnyWorld,
    directory: &Path,
    options: Options,
    found: Found,
    recovery: Recovery,
    committer: Option<Committer>,
) -> Arc<Core> {
    let Found { state, shape, cache, files, memtable, .. } = found;
    let published = recovery.sequence;
    let tables = || shape.newest_first().flat_map(|(_, run)| run.iter());
    let covering = tables().filter(|table| table.covers_ranges()).cloned().collect();
    let counters = Counters::default();
    let keyspaces: BTreeMap<String, u16> =
        state.keyspaces.iter().map(|(number, name)| (name.clone(), *number)).collect();
    let numbers: BTreeSet<u16> = keyspaces.values().copied().collect();
    assert_eq!(numbers.len(), keyspaces.len(), "duplicate keyspace name");
    let shadowed = committer.as_ref().and_then(|_| Shadowed::after_recovery(directory, &options, published));
    let core = Arc::new(Core {
        shadowed,
        sealing: committer.as_ref().map(Committer::sealing).unwrap_or_default(),
        directory: directory.to_path_buf(),
        registry: Arc::new(Registry::new(options.snapshot_age_max)),
        options,
        recovery,
        read_only: committer.is_none(),
        view: ArcSwap::from_pointee(View { memtable, frozen: Vec::new(), shape: Arc::new(shape), covering }),
        installing: Mutex::new(()),
        published: AtomicU64::new(published.0),
        cache,
        files,
        counters,
        level0_reads: Default::default(),
        get_latency: Latency::default(),
        write_latency: Latency::default(),
        scan_latency: Latency::default(),
        pressure: Pressure::new(),
        watchdog: Watchdog::default(),
        queue: Mutex::new(Queue::new(committer)),
        queue_room: Arc::new(Semaphore::new(QUEUE_BYTES)),
        range_watchers: AtomicUsize::new(0),
        manifest: tokio::sync::Mutex::new(None),
        next_table: AtomicU64::new(state.next_table),
        keyspaces: Mutex::new(keyspaces),
        trouble: Mutex::new(Trouble::default()),
        is_troubled: AtomicBool::new(false),
        closed: AtomicBool::new(false),
        stopping: AtomicBool::new(false),
        flush_awaited: AtomicU64::new(0),
        flush_bell: Notify::new(),
        compaction_bell: Notify::new(),
        space_bell: Notify::new(),
        reserve_bytes: AtomicU64::new(0),
        done_bell: Notify::new(),
        rest_bell: Notify::new(),
        schedule: Mutex::default(),
        lock: Mutex::new(None),
        world,
    });
    core.share_out_memory();
    core
}
