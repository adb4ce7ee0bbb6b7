//! Detects a disk that hangs or fails, without waiting for it.
//!
//! ```text
//!   the committer starts a unit of work ─┐
//!   a probe starts ──────────────────────┴▶ start time, cleared at the end ─▶ `Db::stalled_for`
//!   probe: marker ─▶ replace PROBE ─▶ append ─▶ sync
//! ```
//!
//! A hung system call cannot be cancelled, so the watchdog only reports. The probe has a file of its own: it never syncs a file whose
//! sync has failed, and can therefore test the disk of a poisoned engine. `PROBE` holds no data.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use bytes::Bytes;
use parking_lot::Mutex;

use super::core::Core;
use super::handle::Handle;
use super::options::Durability;
use super::sync_floor::SyncFloor;
use super::{Db, directory};
use crate::erased::BoxFuture;
use crate::error::Error;
use crate::latencies::{Latencies, LatencyHistogram};
use crate::wal::Writer;
use crate::world::{Clock, Disk, DiskError, DiskErrorKind, File, Instant, TaskHandle, Tasks, World};

const PROBE: &str = "PROBE";

/// When the commit and the probe in progress began.
#[derive(Debug, Default)]
pub(super) struct Watchdog {
    pub(super) commit: Stopwatch,
    pub(super) syncs: Latencies,
    sync_floor: Mutex<SyncFloor>,
    probe: Stopwatch,
    probe_turn: tokio::sync::Mutex<()>,
    probe_failure: ArcSwapOption<Error>,
}

/// Times one operation at a time: its start in nanoseconds plus one, or 0 while there is none.
#[derive(Debug, Default)]
pub(super) struct Stopwatch(AtomicU64);

/// Resets its stopwatch when it is dropped.
pub(super) struct Timed<'a>(&'a Stopwatch);

impl Stopwatch {
    pub(super) fn start(&self, now: Instant) -> Timed<'_> {
        self.0.store(now.as_nanos().saturating_add(1), Ordering::Relaxed);
        Timed(self)
    }

    pub(super) fn elapsed(&self, now: Instant) -> Duration {
        let began = self.0.load(Ordering::Relaxed).checked_sub(1);
        began.map_or(Duration::ZERO, |began| now.saturating_since(Instant::from_nanos(began)))
    }
}

impl Drop for Timed<'_> {
    fn drop(&mut self) {
        self.0.0.store(0, Ordering::Relaxed);
    }
}

impl Db {
    /// How long the commit or the [probe](Db::probe_disk) in progress has been waiting for the disk; zero if there is none.
    pub fn stalled_for(&self) -> Duration {
        self.handle.stalled_for()
    }

    /// How long the syncs of the WAL have taken.
    pub fn sync_latencies(&self) -> LatencyHistogram {
        self.handle.core.watchdog.syncs.histogram()
    }

    /// How long a small write has to wait for its sync at least, judging by recent commits. Zero unless every commit syncs.
    pub fn sync_floor(&self) -> Duration {
        self.handle.core.watchdog.sync_floor.lock().get()
    }

    /// How long compactions and flushes have paused for commits that were waiting for the disk.
    pub fn compaction_pauses(&self) -> Duration {
        Duration::from_micros(self.handle.core.counters.compaction_pause_micros.load(Ordering::Relaxed))
    }

    /// Writes and syncs a small file in the data directory, to learn whether its disk accepts writes. It also works on a poisoned
    /// engine, which stays poisoned: success means that reopening is worth a try.
    ///
    /// # Errors
    ///
    /// `Disk`; `Missing` or `NotOurs` if the directory is gone, as when its volume was unmounted; `ReadOnly`, `Closed`.
    pub async fn probe_disk(&self) -> Result<(), Error> {
        self.handle.probe_disk().await
    }

    /// The error of the last [probe](Db::probe_disk), if it failed.
    pub fn probe_failure(&self) -> Option<Error> {
        self.handle.probe_failure()
    }
}

impl Handle {
    fn stalled_for(&self) -> Duration {
        let watchdog = &self.core.watchdog;
        let now = self.now();
        watchdog.commit.elapsed(now).max(watchdog.probe.elapsed(now))
    }

    #[inline(never)]
    fn probe_disk(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.check_writer()?;
            // In a task of its own, so that a caller that gives up does not hide the stall.
            let core = Arc::clone(&self.core);
            let probing = self.core.world.tasks().spawn("disk probe", async move {
                let _turn = core.watchdog.probe_turn.lock().await;
                let probed = probe(&core).await;
                core.watchdog.probe_failure.store(probed.clone().err().map(Arc::new));
                probed
            });
            probing.join().await.unwrap_or(Err(Error::Closed))
        })
    }

    fn probe_failure(&self) -> Option<Error> {
        self.core.watchdog.probe_failure.load().as_deref().cloned()
    }
}

/// Records how long a sync of the WAL takes.
pub(super) async fn timed_sync(core: &Core, writer: &mut Writer) -> Result<(), DiskError> {
    let clock = core.world.clock();
    let began = clock.read_again();
    let bytes = writer.unsynced_bytes();
    let synced = writer.sync().await;
    let took = clock.read_again().saturating_since(began);
    core.watchdog.syncs.note(took.as_micros() as u64);
    if core.options.durability == Durability::Always {
        core.watchdog.sync_floor.lock().record(bytes, took);
    }
    synced
}

async fn probe(core: &Core) -> Result<(), Error> {
    let _timed = core.watchdog.probe.start(core.world.clock().now());
    let disk = core.world.disk();
    let path = core.directory.join(PROBE);
    directory::check(disk, &core.directory).await?;
    match disk.remove(&path).await {
        Err(error) if error.kind != DiskErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let file = disk.create(&path).await?;
    file.append(vec![Bytes::from_static(b"\n")]).await?;
    Ok(file.sync().await?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_operation_in_progress_counts_as_a_stall() {
        let stopwatch = Stopwatch::default();
        let later = Instant::from_micros(7_000_000);
        let timed = stopwatch.start(Instant::from_micros(0));
        assert_eq!(stopwatch.elapsed(later), Duration::from_secs(7));
        drop(timed);
        assert_eq!(stopwatch.elapsed(later), Duration::ZERO);
    }
}
