//! Engine metrics.
//!
//! They give write amplification (bytes written to files per user byte), space amplification (bytes on disk per live byte) and
//! read amplification (blocks and files accessed per read).

use std::sync::atomic::Ordering;

use serde::Serialize;

use super::compact::JobReport;
use super::core::Core;
use super::latency::LatencyStatistics;
use super::set_aside::TableSetAside;
use crate::cache::CacheStatistics;
use crate::cost::ReadCost;
use crate::format::Sequence;

/// One level of tables.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LevelStatistics {
    /// Its number; 0 takes the flushed memtables.
    pub level: u32,
    /// Sorted runs. A point read searches at most one table of each.
    pub runs: u64,
    /// Tables.
    pub tables: u64,
    /// Bytes of their files.
    pub bytes: u64,
    /// Versions in them, tombstones included.
    pub entries: u64,
    /// Tombstones in them, including range tombstones.
    pub tombstones: u64,
}

/// Totals for flushes or for compactions since the engine was opened.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct MergeStatistics {
    /// Completed jobs.
    pub jobs: u64,
    /// Bytes of their input tables.
    pub bytes_in: u64,
    /// Bytes of their output tables.
    pub bytes_out: u64,
    /// Input entries (key versions).
    pub entries_in: u64,
    /// Entries dropped because they were superseded, deleted or expired.
    pub entries_dropped: u64,
}

/// The engine's current state, and its counters since it was opened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Statistics {
    /// The newest published write.
    pub sequence: Sequence,
    /// Keys in the memtables, deleted ones included.
    pub memtable_keys: u64,
    /// Key versions in the memtables.
    pub memtable_entries: u64,
    /// Memory used by the memtables, in bytes.
    pub memtable_bytes: u64,
    /// Memtables waiting to be flushed.
    pub memtables_frozen: u64,
    /// Live snapshots.
    pub snapshots: u64,
    /// The sequence of the oldest live snapshot.
    pub oldest_snapshot: Option<Sequence>,
    /// WAL segments.
    pub wal_segments: u64,
    /// Total size of the WAL segments, in bytes.
    pub wal_bytes: u64,
    /// WAL syncs.
    pub wal_syncs: u64,
    /// WAL appends, one per commit group.
    pub wal_appends: u64,
    /// Bytes appended to the log.
    pub wal_bytes_written: u64,
    /// Bytes appended to manifests.
    pub manifest_bytes_written: u64,
    /// Bytes written to the reserve file, which is deleted to free space when the disk is full.
    pub reserve_bytes_written: u64,
    /// Committed batches. Divide by `wal_appends` for the mean group size.
    pub batches_committed: u64,
    /// Batches rejected by a precondition.
    pub batches_refused: u64,
    /// Writes in the committed batches.
    pub operations_committed: u64,
    /// Bytes of keys and values in the committed batches, including each key's two-byte keyspace prefix.
    pub user_bytes_written: u64,
    /// Memtable flushes.
    pub flushes: MergeStatistics,
    /// Compactions.
    pub compactions: MergeStatistics,
    /// Tables that moved to another level without being rewritten.
    pub trivial_moves: u64,
    /// Tables that were dropped whole.
    pub tables_dropped: u64,
    /// Recent compactions and their reasons, newest last.
    pub recent_jobs: Vec<JobReport>,
    /// Failed background jobs.
    pub jobs_failed: u64,
    /// The last failed job's error.
    pub last_failure: Option<String>,
    /// Tables excluded from compaction after a failure.
    pub tables_set_aside: Vec<TableSetAside>,
    /// The levels that hold tables.
    pub levels: Vec<LevelStatistics>,
    /// Point reads.
    pub gets: u64,
    /// Point reads that found a value.
    pub gets_found: u64,
    /// Range scans.
    pub scans: u64,
    /// Keys returned by range scans.
    pub scan_entries: u64,
    /// The total cost of all reads.
    pub reads: ReadCost,
    /// Point read latency.
    pub get_latency: LatencyStatistics,
    /// Write latency, including back-pressure delays.
    pub write_latency: LatencyStatistics,
    /// Iterator lifetime, including time spent in the caller.
    pub scan_latency: LatencyStatistics,
    /// The block cache.
    pub cache: CacheStatistics,
    /// Memory for the indexes of open tables, in bytes.
    pub pinned_bytes: u64,
    /// Writes delayed by back-pressure.
    pub delayed_writes: u64,
    /// Their total delay, in microseconds.
    pub delayed_micros: u64,
    /// Their longest delay, in microseconds.
    pub delay_micros_max: u64,
    /// The failure that poisoned the engine, if any.
    pub poisoned: Option<String>,
    /// The operation that ran out of disk space, if any. Writes are rejected, or soon will be, until space is freed.
    pub out_of_space: Option<String>,
}

impl Statistics {
    /// Bytes of all tables.
    pub fn table_bytes(&self) -> u64 {
        self.levels.iter().map(|level| level.bytes).sum()
    }

    /// Bytes written to files since the engine was opened.
    pub fn bytes_written(&self) -> u64 {
        let kept = self.wal_bytes_written + self.manifest_bytes_written + self.reserve_bytes_written;
        kept + self.flushes.bytes_out + self.compactions.bytes_out
    }
}

/// See [`Statistics`].
pub(super) fn statistics(core: &Core) -> Statistics {
    let view = core.view.load_full();
    let mut memtables = vec![&view.memtable];
    memtables.extend(view.frozen.iter().map(|frozen| &frozen.memtable));
    let usages: Vec<_> = memtables.iter().map(|memtable| memtable.usage()).collect();
    let (snapshots, oldest_snapshot) = core.registry.count();
    let (gets, gets_found, reads) = core.counters.reads();
    let (recent_jobs, tables_set_aside) = {
        let schedule = core.schedule();
        (schedule.recent.iter().cloned().collect(), schedule.set_aside.report())
    };
    // Release the schedule lock first, to avoid a lock order inversion with the compaction picker.
    let trouble = core.trouble();
    let counters = &core.counters;
    let load = |counter: &std::sync::atomic::AtomicU64| counter.load(Ordering::Relaxed);
    Statistics {
        sequence: core.published(),
        memtable_keys: usages.iter().map(|usage| usage.keys).sum(),
        memtable_entries: usages.iter().map(|usage| usage.entries).sum(),
        memtable_bytes: memtables.iter().map(|memtable| memtable.allocated_bytes() as u64).sum(),
        memtables_frozen: view.frozen.len() as u64,
        snapshots,
        oldest_snapshot,
        wal_segments: load(&counters.wal_segments),
        wal_bytes: load(&counters.wal_bytes),
        wal_syncs: load(&counters.wal_syncs),
        wal_appends: load(&counters.wal_appends),
        wal_bytes_written: load(&counters.wal_bytes_written),
        manifest_bytes_written: load(&counters.manifest_bytes_written),
        reserve_bytes_written: load(&counters.reserve_bytes_written),
        batches_committed: load(&counters.batches_committed),
        batches_refused: load(&counters.batches_refused),
        operations_committed: load(&counters.operations_committed),
        user_bytes_written: load(&counters.user_bytes),
        flushes: counters.flushes.statistics(),
        compactions: counters.compactions.statistics(),
        trivial_moves: load(&counters.trivial_moves),
        tables_dropped: load(&counters.tables_dropped),
        recent_jobs,
        jobs_failed: load(&counters.jobs_failed),
        last_failure: trouble.last_failure.as_ref().map(ToString::to_string),
        tables_set_aside,
        levels: levels(&view.shape),
        gets,
        gets_found,
        scans: load(&counters.scans),
        scan_entries: load(&counters.scan_entries),
        reads,
        get_latency: core.get_latency.statistics(),
        write_latency: core.write_latency.statistics(),
        scan_latency: core.scan_latency.statistics(),
        cache: core.cache.statistics(),
        pinned_bytes: core.cache.pinned().metadata_bytes() as u64,
        delayed_writes: load(&counters.delayed_writes),
        delayed_micros: load(&counters.delayed_micros),
        delay_micros_max: load(&counters.delay_micros_max),
        poisoned: trouble.poisoned.as_ref().map(|cause| cause.to_string()),
        out_of_space: trouble.full_disk.as_ref().or(trouble.out_of_space.as_ref()).map(|cause| cause.to_string()),
    }
}

fn levels(shape: &crate::version::TableShape) -> Vec<LevelStatistics> {
    let mut levels = Vec::new();
    for number in 0..shape.depth() {
        let mut found =
            LevelStatistics { level: number as u32, runs: 0, tables: 0, bytes: 0, entries: 0, tombstones: 0 };
        for run in shape.runs(number) {
            found.runs += 1;
            for table in run.iter() {
                found.tables += 1;
                found.bytes += table.facts.bytes;
                found.entries += table.facts.entries;
                found.tombstones += table.facts.tombstones;
            }
        }
        if found.tables > 0 {
            levels.push(found);
        }
    }
    levels
}
