//! Disk-full handling. Puts are rejected while reads and deletions continue, and writes resume automatically once space is freed.
//!
//! ```text
//!   RESERVE    a fully written file: an eighth of the data size, at most the memtable size
//!
//!   no space for the WAL, the manifest, an open or two memtables ─▶ truncate the partial write ─▶ remove RESERVE ─▶ retry
//!     ─▶ batches with puts fail at once with `OutOfSpace`;  delete-only batches succeed while the space lasts
//!     ─▶ space for a new RESERVE? checked every 200 ms ─▶ writes resume while it is recreated
//! ```
//!
//! Deleting data needs space too: for the WAL, for the rewritten tables and for the manifest. The reserve provides it, like
//! CockroachDB's ballast file. It contains random bytes, because some file systems store zeros without allocating space. It holds
//! no data, so it may be missing or have any length at startup.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use tokio::sync::oneshot;

use super::Db;
use super::batch::Batch;
use super::commit;
use super::core::Core;
use super::flush::RETRY_AFTER;
use super::handle::Handle;
use super::request::Request;
use crate::compaction::pause_for_commit;
use crate::erased::{AnyDisk, BoxFuture};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::operation::OperationRef;
use crate::table::table_number;
use crate::version::{ManifestContent, VersionEdit};
use crate::world::{Access, Clock, Directory, Disk, DiskError, DiskErrorKind, File, Limit, Rng, World, probe};

/// The name of the reserve file.
const RESERVE: &str = "RESERVE";

/// The minimum reserve size, unless the memtable size is smaller.
const RESERVE_BYTES_MIN: u64 = 64 * 1024;

/// The reserve is an eighth of the data.
const RESERVE_SHARE: u64 = 8;

/// On a full disk, flushes and compactions leave a sixteenth of the reserve to the WAL and to other engines.
const KEPT_FREE_SHARE: u64 = 16;

/// The reserve and the free space are checked whenever the WAL has grown by this much.
pub(super) const WAL_BYTES_PER_CHECK: Limit<u64> =
    Limit::new("bytes of WAL between checks of free space", 1 << 20, 4 << 10);

/// The memtable is flushed early unless the disk has room for it this many times.
const FLUSH_HEADROOM: u64 = 8;

/// Bytes per append to the reserve. Kept small because writers queue behind it on a slow disk.
const WRITE_BYTES: u64 = 16 * 1024;

/// An append to the reserve that takes this long is followed by a pause, which leaves most of a slow disk to the WAL and to flushes.
const SLOW_WRITE: Duration = Duration::from_millis(20);
const SLOW_WRITE_PAUSE: Duration = Duration::from_millis(100);

/// Bytes written to the reserve between syncs.
const SYNC_BYTES: u64 = 1024 * 1024;

/// How often, and at which interval, a write that may use the reserve is repeated. A flush or a compaction that does not fit takes all free
/// space until it fails.
const RESERVE_RETRIES: u32 = 20;
const RESERVE_RETRY_AFTER: Duration = Duration::from_millis(30);

impl Db {
    /// Like [`Db::write`], but also accepted on a full disk while the reserved space lasts. For the small records that an application must
    /// store before it can delete data.
    pub async fn write_using_reserve(&self, batch: Batch) -> Result<Sequence, Error> {
        self.handle.write_using_reserve(batch).await
    }

    /// Whether puts are rejected, or the last flush or compaction has found no space.
    pub fn is_short_of_space(&self) -> bool {
        self.handle.core.is_short_of_space()
    }
}

impl Handle {
    #[inline(never)]
    fn write_using_reserve(&self, batch: Batch) -> BoxFuture<'_, Result<Sequence, Error>> {
        Box::pin(async move {
            let batch = batch.as_deletion();
            let clock = self.core.world.clock();
            for _ in 0..RESERVE_RETRIES {
                match async { self.write(batch.clone())?.await }.await {
                    Err(Error::OutOfSpace { .. }) => {
                        probe("space: a write waits for the reserve");
                        clock.sleep_until(clock.now() + RESERVE_RETRY_AFTER).await
                    }
                    written => return written,
                }
            }
            self.write(batch)?.await
        })
    }
}

/// The size of the reserve file in a directory listing.
pub(super) fn reserve_bytes(entries: &Directory) -> u64 {
    entries.iter().find(|entry| entry.name == RESERVE).map_or(0, |entry| entry.length_bytes)
}

/// Frees space for an open by removing the reserve and any tables left incomplete at shutdown. Tables referenced by any manifest
/// edit are kept, whether or not that edit turns out to be committed.
pub(super) async fn make_room(
    disk: &AnyDisk,
    directory: &Path,
    entries: &Directory,
    content: Option<&ManifestContent>,
) -> Result<(), DiskError> {
    let mut named = BTreeSet::new();
    for edit in content.iter().flat_map(|content| &content.edits).filter_map(|(_, edit)| VersionEdit::decode(edit).ok())
    {
        named.extend(edit.tables.removed.iter().map(|(_, number)| *number));
        named.extend(edit.tables.added.iter().flat_map(|added| &added.tables).map(|table| table.facts.number));
    }
    let is_half_made = |name: &str| table_number(name).is_some_and(|number| !named.contains(&number));
    for entry in entries.iter().filter(|entry| entry.name == RESERVE || is_half_made(&entry.name)) {
        disk.remove(&directory.join(&entry.name)).await?;
    }
    disk.sync_dir(directory).await
}

/// Maintains the reserve until the engine stops, and polls for free space while the disk is full.
pub(super) async fn run(core: Arc<Core>) {
    let _working = core.working();
    while !core.is_stopping() {
        let has_room = look_for_room(&core).await.is_ok();
        if has_room && core.full_disk().is_some() {
            probe("space: a full disk has room again");
            core.set_full_disk(None);
            // Flush: tables are smaller than the WAL, and the open may have lacked the space to rewrite the last segment.
            commit::send(&core, Request::Freeze(oneshot::channel().0));
            core.flush_bell.notify_one();
        }
        if has_room {
            // The engine also works without a reserve.
            let _ = fill_reserve(&core).await;
        }
        flush_while_it_fits(&core).await;
        // A task that runs out of space notifies `space_bell`.
        if core.full_disk().is_some() {
            core.rest(&core.space_bell, core.world.clock().now() + RETRY_AFTER).await;
        } else {
            core.space_bell.notified().await;
        }
    }
}

/// A WAL is freed only as a whole, so one that has filled the disk could not shrink when a part of its data is deleted.
async fn flush_while_it_fits(core: &Arc<Core>) {
    let bytes = core.view.load().memtable.usage().needed_bytes() as u64;
    if bytes < RESERVE_BYTES_MIN.max(core.reserve_wanted() / 2) || core.is_short_of_space() {
        return;
    }
    let space = core.world.disk().space(&core.directory).await;
    if space.is_ok_and(|space| space.available_bytes / FLUSH_HEADROOM < bytes) && core.view.load().frozen.is_empty() {
        commit::send(core, Request::Freeze(oneshot::channel().0));
    }
}

/// A disk that was full before a restart still is. Otherwise puts would use up the space that the reserve has freed.
pub(super) async fn notice_spent_reserve(core: &Core) {
    if core.reserve_bytes.load(Ordering::Relaxed) == 0
        && core.held_bytes() > RESERVE_BYTES_MIN
        && let Err(cause) = look_for_room(core).await
        && cause.kind == DiskErrorKind::NoSpace
    {
        core.set_full_disk(Some(cause));
    }
}

/// Fails unless the free space is at least twice the reserve's shortfall, so that the reserve itself never fills the disk.
async fn look_for_room(core: &Core) -> Result<(), DiskError> {
    let lacking = core.reserve_wanted().saturating_sub(core.reserve_bytes.load(Ordering::Relaxed));
    let is_there =
        lacking == 0 || core.world.disk().space(&core.directory).await?.available_bytes >= lacking.saturating_mul(2);
    if is_there { Ok(()) } else { Err(DiskError::new(DiskErrorKind::NoSpace, "append", &core.directory.join(RESERVE))) }
}

/// Grows the reserve to its target size.
async fn fill_reserve(core: &Core) -> Result<(), DiskError> {
    let (wanted, mut length) = (core.reserve_wanted(), core.reserve_bytes.load(Ordering::Relaxed));
    if length >= wanted {
        return Ok(());
    }
    let disk = core.world.disk();
    let clock = core.world.clock();
    let path = core.directory.join(RESERVE);
    let file = match disk.open(&path, Access::Append).await {
        Err(error) if error.kind == DiskErrorKind::NotFound => disk.create(&path).await?,
        opened => opened?,
    };
    length = file.len().await?;
    while length < wanted && !core.is_stopping() {
        let noise = noise(length, (wanted - length).min(WRITE_BYTES));
        let added = noise.len() as u64;
        length += added;
        core.counters.reserve_bytes_written.fetch_add(added, Ordering::Relaxed);
        let began = clock.now();
        let mut written = file.append(vec![noise]).await.map(drop);
        let took = clock.now().saturating_since(began);
        if written.is_ok() && (length.is_multiple_of(SYNC_BYTES) || length >= wanted) {
            // Some file systems allocate only at sync. Sync in pieces, because `close` waits for it.
            written = file.sync().await;
        }
        if let Err(error) = written {
            probe("space: the reserve cannot be filled");
            // Less space was available than reported, because of a quota or another writer.
            drop(file);
            core.remove_reserve().await;
            return Err(error);
        }
        if took >= SLOW_WRITE && length < wanted {
            let for_commit = pause_for_commit(took, core.watchdog.commit.elapsed(clock.now()));
            clock.sleep_until(clock.now() + for_commit.unwrap_or_default().max(SLOW_WRITE_PAUSE)).await;
        }
    }
    // The reserve may have been removed while it was being filled.
    disk.open(&path, Access::Read).await?;
    core.reserve_bytes.store(length, Ordering::Relaxed);
    Ok(())
}

/// Incompressible bytes.
fn noise(seed: u64, length: u64) -> Bytes {
    let mut rng = Rng::from_seed(seed);
    let mut noise = BytesMut::new();
    while (noise.len() as u64) < length {
        noise.put_u64_le(rng.next_u64());
    }
    noise.truncate(usize::try_from(length).unwrap_or(usize::MAX));
    noise.freeze()
}

/// Whether a batch adds data, and must therefore be rejected while the disk is full.
pub(super) fn puts_something(batch: &Batch) -> bool {
    !batch.only_deletes && batch.operations().any(|operation| matches!(operation, OperationRef::Put { .. }))
}

impl Core {
    /// Records that the WAL or the manifest ran out of space, and removes the reserve. Returns true if that freed space, so that the
    /// failed operation is worth retrying.
    pub(super) async fn run_out_of_space(&self, cause: &DiskError) -> bool {
        probe("space: the reserve is given up");
        self.set_full_disk(Some(cause.clone()));
        let had_reserve = self.remove_reserve().await;
        self.space_bell.notify_one();
        had_reserve
    }

    /// Returns whether a reserve was removed.
    async fn remove_reserve(&self) -> bool {
        self.reserve_bytes.store(0, Ordering::Relaxed);
        let disk = self.world.disk();
        let removed = disk.remove(&self.directory.join(RESERVE)).await.is_ok();
        // Some file systems free the space only once the removal is durable. Correctness does not depend on this sync.
        removed && disk.sync_dir(&self.directory).await.is_ok()
    }

    pub(super) fn is_short_of_space(&self) -> bool {
        self.is_troubled.load(Ordering::Acquire) && {
            let trouble = self.trouble();
            trouble.full_disk.is_some() || trouble.out_of_space.is_some()
        }
    }

    pub(super) fn bytes_kept_free(&self) -> u64 {
        self.full_disk().map_or(0, |_| self.reserve_wanted() / KEPT_FREE_SHARE)
    }

    /// Some file systems free the space of a file only once its removal is durable. Correctness does not depend on this sync.
    pub(super) async fn release_removed_files(&self) {
        if self.is_short_of_space() {
            let _ = self.world.disk().sync_dir(&self.directory).await;
        }
    }

    fn held_bytes(&self) -> u64 {
        self.view.load().shape.bytes_total().saturating_add(self.counters.wal_bytes.load(Ordering::Relaxed))
    }

    fn reserve_wanted(&self) -> u64 {
        let wanted = (self.held_bytes() / RESERVE_SHARE).next_power_of_two().max(RESERVE_BYTES_MIN);
        wanted.min(self.options.memtable_bytes as u64)
    }

    /// The operation that ran out of space, while the disk is full.
    pub(super) fn full_disk(&self) -> Option<Arc<DiskError>> {
        if self.is_troubled.load(Ordering::Acquire) { self.trouble().full_disk.clone() } else { None }
    }

    /// The reason to reject puts, if any. Without space for tables, memtables cannot be flushed: one frozen memtable is tolerated,
    /// and a second marks the disk as full.
    pub(super) async fn lack_of_room(&self) -> Option<Arc<DiskError>> {
        if !self.is_troubled.load(Ordering::Acquire) {
            return None;
        }
        let (full_disk, no_tables) = {
            let trouble = self.trouble();
            if trouble.poisoned.is_some() {
                // Poisoning is more severe and is reported instead.
                return None;
            }
            (trouble.full_disk.clone(), trouble.out_of_space.clone())
        };
        if full_disk.is_some() {
            return full_disk;
        }
        let cause = no_tables.filter(|_| self.view.load().frozen.len() > 1)?;
        Box::pin(self.run_out_of_space(&cause)).await;
        Some(cause)
    }

    /// Fails while the disk is full.
    pub(super) fn check_room(&self) -> Result<(), Error> {
        self.full_disk().map_or(Ok(()), |cause| Err(Error::OutOfSpace { cause }))
    }
}
