//! Runs a workload through the modeled tree, one memtable at a time.
//!
//! ```text
//!   memtable full ─▶ flush ─▶ all pending compactions ─▶ the next memtable
//! ```

use std::collections::BTreeMap;

use engine::Options;

use super::contents::Contents;
use super::merge::Keys;
use super::popularity::Popularity;
use super::real::Measures;
use super::tree::{Memtable, Traffic, Tree, Way};
use super::workload::{Load, Workload};

/// The result of a simulation.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Outcome {
    /// Bytes of keys and values that callers wrote.
    pub user_bytes: f64,
    /// I/O by source and destination level.
    pub traffic: BTreeMap<Way, Traffic>,
    /// The levels at the end.
    pub levels: Vec<Held>,
}

/// What a level holds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Held {
    /// Sorted runs.
    pub runs: usize,
    /// Tables.
    pub tables: u64,
    /// Entries, including tombstones.
    pub entries: u64,
    /// Total size, in bytes.
    pub bytes: u64,
}

impl Outcome {
    /// Bytes that flushes wrote.
    pub fn flushed_bytes(&self) -> u64 {
        self.traffic.iter().filter(|(way, _)| way.from.is_none()).map(|(_, traffic)| traffic.bytes_written).sum()
    }

    /// Bytes that compactions wrote.
    pub fn compacted_bytes(&self) -> u64 {
        self.traffic.iter().filter(|(way, _)| way.from.is_some()).map(|(_, traffic)| traffic.bytes_written).sum()
    }

    /// The disk bandwidth needed for the WAL, flushes and compactions at the base write rate, in bytes per second.
    pub fn needed_bytes_per_second(&self, workload: &Workload) -> f64 {
        let moved: u64 = self.traffic.values().map(|traffic| traffic.bytes_read + traffic.bytes_written).sum();
        (moved as f64 + self.user_bytes) / workload.writes() as f64 * workload.rate as f64
    }

    /// Bytes of all tables.
    pub fn table_bytes(&self) -> u64 {
        self.levels.iter().map(|held| held.bytes).sum()
    }
}

/// Simulates a workload, assuming that compaction always keeps up. As in a running engine, the writes that do not fill the last
/// memtable stay in memory.
pub fn simulate(workload: &Workload, options: &Options, measures: &Measures) -> Outcome {
    run(Loading { flushes_whole_load: false, ..Loading::new(workload, measures) }, options)
}

/// Like [`simulate`], but every key reaches a table, so that table bytes can be compared with live bytes.
pub(super) fn simulate_flushed(workload: &Workload, options: &Options, measures: &Measures) -> Outcome {
    run(Loading::new(workload, measures), options)
}

fn run(mut loading: Loading<'_>, options: &Options) -> Outcome {
    let workload = loading.workload;
    let mut tree = loading.tree(options);
    while let Some(memtable) = loading.next_memtable(&tree) {
        tree.now_micros += memtable.writes * 1_000_000 / workload.rate;
        tree.flush(memtable);
        tree.settle(options.compaction_jobs);
    }
    outcome(workload, tree)
}

/// Summarizes the final tree.
pub(super) fn outcome(workload: &Workload, tree: Tree) -> Outcome {
    let depth = tree.shape.depth();
    Outcome {
        user_bytes: workload.user_bytes(),
        levels: (0..depth).map(|level| held(&tree, level)).collect(),
        traffic: tree.traffic,
    }
}

pub(super) fn held(tree: &Tree, level: usize) -> Held {
    let runs = tree.shape.runs(level);
    Held {
        runs: runs.len(),
        tables: runs.iter().map(|run| run.len()).sum(),
        entries: runs.iter().map(|run| run.entries()).sum(),
        bytes: tree.shape.bytes(level),
    }
}

/// Progress through a workload.
pub(super) struct Loading<'a> {
    workload: &'a Workload,
    measures: &'a Measures,
    loaded: u64,
    overwritten: u64,
    /// Whether the last memtable of the load is flushed even if it never fills.
    flushes_whole_load: bool,
}

impl<'a> Loading<'a> {
    pub(super) fn new(workload: &'a Workload, measures: &'a Measures) -> Self {
        let loaded = if matches!(workload.load, Load::Found(_)) { workload.keys } else { 0 };
        Self { workload, measures, loaded, overwritten: 0, flushes_whole_load: true }
    }

    /// The tree that it fills.
    pub(super) fn tree(&self, options: &Options) -> Tree {
        let popularity = Popularity::new(self.workload.keys, self.workload.distribution);
        let keys = Keys { popularity, habits: self.workload.habits, sizes: self.measures.sizes };
        let mut tree = Tree::new(keys, options.strategy.clone(), options.memtable_bytes as u64);
        if let Load::Found(found) = &self.workload.load {
            tree.begin_as(found);
        }
        tree
    }

    /// The next memtable to flush. Overwrites that do not fill one stay in memory.
    pub(super) fn next_memtable(&mut self, tree: &Tree) -> Option<Memtable> {
        let Workload { keys, overwrites, lives_micros, .. } = *self.workload;
        if self.loaded < keys {
            let writes = libm::round(self.measures.keys_a_memtable).max(1.0) as u64;
            if writes > keys - self.loaded && overwrites == 0 && !self.flushes_whole_load {
                return None;
            }
            let writes = writes.min(keys - self.loaded);
            let (from, to, part) = match self.workload.load {
                Load::Ascending => (self.loaded, self.loaded + writes, 1.0),
                _ => (0, keys, writes as f64 / keys as f64),
            };
            self.loaded += writes;
            return Some(Memtable { from, to, contents: Contents::loaded(part), writes, lives_micros });
        }
        let writes = self.overwrites_a_memtable(&tree.keys.popularity);
        if writes > overwrites - self.overwritten {
            return None;
        }
        self.overwritten += writes;
        let contents = Contents::written(writes as f64);
        Some(Memtable { from: 0, to: keys, contents, writes, lives_micros })
    }

    /// The number of overwrites that fill a memtable. A key that is already present uses less memory.
    fn overwrites_a_memtable(&self, popularity: &Popularity) -> u64 {
        let Measures { keys_a_memtable, versions_a_memtable, tombstones_a_memtable, .. } = *self.measures;
        let deletes = self.workload.habits.deletes;
        // Average entry size relative to a put, given the fraction of deletes. Applies to both new and existing keys.
        let lighter = 1.0 - deletes + deletes * keys_a_memtable / tombstones_a_memtable;
        let taken = |writes: f64| {
            let new = popularity.touched(writes) * popularity.keys() as f64;
            (new / keys_a_memtable + (writes - new) / versions_a_memtable) * lighter
        };
        let (mut least, mut most) = (1.0, keys_a_memtable.max(versions_a_memtable) / lighter + 1.0);
        while most - least > 1.0 {
            let middle = (least + most) / 2.0;
            if taken(middle) < 1.0 { least = middle } else { most = middle }
        }
        libm::round(most) as u64
    }
}
