//! A single-machine simulator: the simulated disk under a minimal executor, for code that runs a hundred thousand times.
//!
//! ```text
//!   SoloMachine ── run(seed, main) ──▶ one process: main and its tasks, on this thread, in a seeded random order
//!        │                             SoloWorld: clock (advances when all tasks are blocked), disk, tasks, rng
//!        ╰─ disk: outlives the process; record, corrupt, power loss ──▶ run again
//! ```
//!
//! There is no network, latency or trace. A disk call takes effect on its first poll and completes on the task's next poll. A
//! sync becomes durable then, or after a configured number of polls. When `main` returns, all other tasks are dropped, as in a
//! kill. The same seed and disk give the same run.

mod disk;
mod executor;
mod world;

#[cfg(test)]
mod tests;

use std::future::{Future, poll_fn};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_world::Rng;

use self::disk::SoloDisk;
use self::executor::Executor;
pub use self::world::SoloWorld;
use super::disk::file_system::FileSystem;
use super::disk::{Boundary, DiskImage, DiskSettings, PowerLoss, Survival, Survivor};

/// The duration of a power outage: long enough for every pending expiry to pass.
pub const OUTAGE: Duration = Duration::from_secs(24 * 60 * 60);

/// The file system that the processes of one machine share.
type Files = Arc<Mutex<FileSystem>>;

fn lock(files: &Files) -> MutexGuard<'_, FileSystem> {
    // Each change is a single call, and a panic ends the run, so poisoning can be ignored.
    files.lock()
}

/// Yields to other tasks `count` times.
pub async fn turns(count: u64) {
    let mut left = count;
    poll_fn(|context| {
        if left == 0 {
            return Poll::Ready(());
        }
        left -= 1;
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}

/// A machine and its disk.
#[derive(Debug)]
pub struct SoloMachine {
    files: Files,
    poll_nanos: u64,
    sync_turns: u64,
    /// The clock reading between processes. The next process continues from it.
    now_nanos: AtomicU64,
}

impl SoloMachine {
    /// A machine with an empty disk.
    pub fn new(settings: DiskSettings, seed: u64) -> Self {
        Self::of(FileSystem::new(settings, Rng::from_seed(seed).fork("disk")))
    }

    /// The machine after a power loss that left `image` in the state `survivor`.
    pub fn found(image: &DiskImage, survivor: &Survivor, settings: DiskSettings, seed: u64) -> Self {
        let machine = Self::of(image.found(survivor, settings, Rng::from_seed(seed).fork("disk")));
        machine.rest(OUTAGE);
        machine
    }

    fn of(files: FileSystem) -> Self {
        Self { files: Arc::new(Mutex::new(files)), poll_nanos: 0, sync_turns: 1, now_nanos: AtomicU64::new(0) }
    }

    /// Advances the clock while no process runs.
    pub fn rest(&self, duration: Duration) {
        let nanos = u64::try_from(duration.as_nanos()).expect("a sleep is shorter than centuries");
        self.now_nanos.fetch_add(nanos, Ordering::Relaxed);
    }

    /// Makes every task poll take `nanos` of virtual time. The default is zero.
    #[must_use]
    pub fn with_polls_of(self, nanos: u64) -> Self {
        Self { poll_nanos: nanos, ..self }
    }

    /// Makes every sync yield `turns` times instead of once, so that writers queue up behind it.
    #[must_use]
    pub fn with_syncs_of(self, turns: u64) -> Self {
        Self { sync_turns: turns, ..self }
    }

    /// Runs a process until `main` returns. Panics on deadlock.
    pub fn run<T, F: Future<Output = T>>(&self, seed: u64, main: impl FnOnce(SoloWorld) -> F) -> T {
        let rng = Rng::from_seed(seed);
        let executor = Executor::new(rng.fork("order"), self.poll_nanos, self.now_nanos.load(Ordering::Relaxed));
        let clock = executor.handle();
        let value = {
            let world =
                SoloWorld::new(SoloDisk::new(&self.files, self.sync_turns), executor.handle(), rng.fork("process"));
            executor.run(main(world))
        };
        self.now_nanos.store(clock.now_nanos(), Ordering::Relaxed);
        lock(&self.files).process_died(0);
        value
    }

    /// Replaces the disk settings.
    pub fn set(&self, settings: DiskSettings) {
        lock(&self.files).settings = settings;
    }

    /// Sets the quota so that `bytes` of free space remain.
    pub fn leave_room(&self, bytes: u64) {
        let mut files = lock(&self.files);
        files.settings.quota_bytes = files.used_bytes().saturating_add(bytes);
    }

    /// After `count` more appends, makes one append run out of space.
    pub fn end_room_after(&self, count: u64) {
        lock(&self.files).end_room_after(count);
    }

    /// After `count` more appends, makes one append fail. See `DiskControl`.
    pub fn fail_append_after(&self, count: u64) {
        lock(&self.files).fail_append_after(count);
    }

    /// After `count` more file syncs, makes one sync fail. See `DiskControl`.
    pub fn fail_sync_after(&self, count: u64) {
        lock(&self.files).fail_sync_after(count);
    }

    /// Like [`Self::fail_sync_after`], but the sync reports that the disk is full, as `fsync` can on NFS or a thinly provisioned volume.
    pub fn exhaust_space_at_sync(&self, count: u64) {
        lock(&self.files).exhaust_space_at_sync(count);
    }

    /// Redirects the next append to `offset` of the file at `path`. Returns false if the file does not exist.
    pub fn misdirect_next_append(&self, path: &Path, offset: u64) -> bool {
        lock(&self.files).misdirect_next_append(path, offset)
    }

    /// Flips the bits of `mask` in one stored byte of a file. Returns false if the byte does not exist.
    pub fn rot(&self, path: &Path, offset: u64, mask: u8) -> bool {
        lock(&self.files).rot(path, offset, mask)
    }

    /// Overwrites stored bytes at `offset` without extending the file. Returns the number of bytes overwritten.
    pub fn overwrite(&self, path: &Path, offset: u64, bytes: &[u8]) -> usize {
        lock(&self.files).overwrite(path, offset, bytes)
    }

    /// The number of faults injected since the previous call.
    pub fn faults_struck(&self) -> u64 {
        lock(&self.files).faults_struck()
    }

    /// Simulates a power loss. `survival` decides what happens to unsynced data.
    pub fn power_loss(&self, survival: Survival) -> PowerLoss {
        lock(&self.files).power_loss(survival)
    }

    /// Starts taking a disk image at every boundary. Returns a live count of the boundaries recorded.
    pub fn record(&self) -> Arc<AtomicU64> {
        lock(&self.files).record()
    }

    /// Stops recording and returns the recorded boundaries.
    pub fn take_recording(&self) -> Vec<Boundary> {
        lock(&self.files).take_recording()
    }

    /// An image of the current disk state.
    pub fn image(&self) -> DiskImage {
        lock(&self.files).image()
    }

    /// The hash of every name and every byte on the disk.
    pub fn hash(&self) -> u128 {
        lock(&self.files).hash()
    }

    /// Every directory entry, indented by depth, with its length if it is a file.
    pub fn listing(&self) -> Vec<(String, Option<u64>)> {
        lock(&self.files).listing()
    }

    /// What a process would read from the file at `path`; `None` when there is no such file.
    pub fn content(&self, path: &Path) -> Option<Bytes> {
        let files = lock(&self.files);
        let content = files.content(files.find(path).ok()?).ok()?;
        Some(Bytes::copy_from_slice(content.bytes()))
    }

    /// The path, inode number (as used by boundaries) and length of every file in a directory. Empty if the directory does not exist.
    pub fn files_in(&self, folder: &Path) -> Vec<(PathBuf, u64, u64)> {
        let files = lock(&self.files);
        let entries = files.list(folder).unwrap_or_default().into_iter();
        let found = entries.filter_map(|entry| {
            let path = folder.join(entry.name);
            let number = files.number_of(&path)?;
            Some((path, number, entry.length_bytes))
        });
        found.collect()
    }
}
