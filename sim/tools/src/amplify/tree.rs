//! An LSM tree of SSTables without data. The engine's compaction picker maintains it, and it accounts for all I/O.
//!
//! ```text
//!   memtable ─ flush ─▶ shape ─ engine::compaction::pick ─▶ job ─ merge ─▶ engine::compaction::apply ─▶ shape
//!                                                                └─▶ traffic: bytes by source and destination level
//! ```

use std::collections::BTreeMap;

use engine::Sequence;
use engine::compaction::{
    Added, Claim, Context, Cursors, Edit, HasFacts, Job, Kind, Place, Run, Shape, Strategy, TableFacts, applied, pick,
};

use super::contents::Contents;
use super::existing::{Found, Spread};
use super::merge::{Keys, Packing, Table, empty_facts, key, merge};

/// The source and destination levels of a flush or compaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Way {
    /// The newest input level; `None` for a flush.
    pub from: Option<usize>,
    /// The output level.
    pub to: usize,
}

/// The I/O for one pair of levels.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Traffic {
    /// Jobs.
    pub jobs: u64,
    /// Input bytes from the source level. The remaining input is overlapping data from lower levels.
    pub bytes_moved: u64,
    /// Bytes read.
    pub bytes_read: u64,
    /// Bytes written.
    pub bytes_written: u64,
}

/// A tree.
pub(super) struct Tree {
    pub(super) shape: Shape<Table>,
    pub(super) keys: Keys,
    pub(super) strategy: Strategy,
    pub(super) memtable_bytes: u64,
    pub(super) traffic: BTreeMap<Way, Traffic>,
    /// Wall time in microseconds.
    pub(super) now_micros: u64,
    cursors: Cursors,
    running: Vec<(u64, Claim)>,
    jobs_begun: u64,
    next_number: u64,
    sequence: u64,
}

/// What a full memtable holds.
#[derive(Debug, Clone, Copy)]
pub(super) struct Memtable {
    /// The start of its key range.
    pub(super) from: u64,
    pub(super) to: u64,
    pub(super) contents: Contents,
    /// Writes in it.
    pub(super) writes: u64,
    /// The TTL of its values; `None` if they never expire.
    pub(super) lives_micros: Option<u64>,
}

impl Tree {
    pub(super) fn new(keys: Keys, strategy: Strategy, memtable_bytes: u64) -> Self {
        Self {
            shape: Shape::new(),
            keys,
            strategy,
            memtable_bytes,
            traffic: BTreeMap::new(),
            now_micros: 1,
            cursors: Cursors::default(),
            running: Vec::new(),
            jobs_begun: 0,
            next_number: 1,
            sequence: 0,
        }
    }

    /// Initializes the tree from an existing database.
    pub(super) fn begin_as(&mut self, found: &Found) {
        let mut added = Vec::new();
        for (level, tables) in found.runs.iter().rev() {
            let tables: Vec<Table> = tables.iter().map(|spread| self.table_of(spread)).collect();
            for TableFacts { number, max_sequence, created_micros, .. } in tables.iter().map(HasFacts::facts) {
                self.next_number = self.next_number.max(number + 1);
                self.sequence = self.sequence.max(max_sequence.0);
                self.now_micros = self.now_micros.max(*created_micros);
            }
            added.push(Added { level: *level, place: Place::Newest, tables });
        }
        self.change(&Edit { removed: Vec::new(), added });
    }

    fn table_of(&self, spread: &Spread) -> Table {
        let Spread { facts, from, to, is_over } = spread;
        let part = (facts.entries as f64 / (to - from) as f64).min(1.0);
        let contents = if *is_over {
            Contents::written(self.keys.popularity.writes_touching(part))
        } else {
            Contents::loaded(part)
        };
        Table { facts: TableFacts { smallest: key(*from), end: key(*to), ..facts.clone() }, contents }
    }

    /// Writes a memtable to level 0.
    pub(super) fn flush(&mut self, memtable: Memtable) {
        let first = self.sequence + 1;
        self.sequence += memtable.writes;
        let facts = TableFacts {
            min_sequence: Sequence(first),
            max_sequence: Sequence(self.sequence),
            max_expires_micros: memtable.lives_micros.map_or(0, |lives| self.now_micros + lives),
            created_micros: self.now_micros,
            ..empty_facts(key(memtable.from), key(memtable.to))
        };
        let whole = Table { facts, contents: memtable.contents };
        let packing = Packing { table_bytes: self.memtable_bytes * 2, cut_at: &[], is_purged: false };
        let tables = merge(&self.keys, &[&whole], &packing, &mut self.next_number);
        let bytes_written = tables.iter().map(|table| table.facts.bytes).sum();
        let traffic = Traffic { jobs: 1, bytes_moved: bytes_written, bytes_read: 0, bytes_written };
        self.note(Way { from: None, to: 0 }, traffic);
        self.change(&Edit::flush(tables));
    }

    /// Runs all pending compactions, `jobs` at a time and at equal speeds. Concurrent jobs cannot take neighbouring tables, so they
    /// drain a level unevenly and write more.
    pub(super) fn settle(&mut self, jobs: usize) {
        // Each job with the work that every running job has done when it ends.
        let mut running: Vec<(u64, Running)> = Vec::new();
        let mut done_bytes = 0;
        loop {
            while running.len() < jobs.max(1)
                && let Some(job) = self.begin()
            {
                running.push((done_bytes + job.work_bytes(), job));
            }
            let Some(first) = (0..running.len()).min_by_key(|place| running[*place].0) else { return };
            let (end_bytes, job) = running.remove(first);
            done_bytes = end_bytes;
            self.finish(job);
        }
    }

    /// Starts the next pending compaction that does not conflict with a running one.
    pub(super) fn begin(&mut self) -> Option<Running> {
        let context = Context {
            now_micros: self.now_micros,
            oldest_snapshot: Sequence(self.sequence),
            memtable_bytes: self.memtable_bytes,
            running: self.running.iter().map(|(_, claim)| claim.clone()).collect(),
            cursors: self.cursors.clone(),
        };
        let job = pick(&self.shape, &self.strategy, &context)?;
        self.cursors.advance(&job);
        self.jobs_begun += 1;
        self.running.push((self.jobs_begun, job.claim()));
        let inputs = inputs(&self.shape, &job);
        let way = Way { from: job.inputs.first().map(|input| input.level), to: job.output_level };
        let (tables, traffic) = match job.kind {
            Kind::Drop => (Vec::new(), None),
            Kind::TrivialMove => (inputs.into_iter().cloned().collect(), None),
            Kind::Merge => {
                let packing = Packing {
                    table_bytes: job.target_table_bytes,
                    cut_at: &job.cut_at,
                    is_purged: job.drop_tombstones,
                };
                let tables = merge(&self.keys, &inputs, &packing, &mut self.next_number);
                let traffic = Traffic {
                    jobs: 1,
                    bytes_moved: job.bytes_by_level.first().map_or(0, |(_, bytes)| *bytes),
                    bytes_read: job.input_bytes(),
                    bytes_written: tables.iter().map(|table| table.facts().bytes).sum(),
                };
                (tables, Some((way, traffic)))
            }
        };
        let added = Added { level: job.output_level, place: job.place, tables };
        let added = if added.tables.is_empty() { Vec::new() } else { vec![added] };
        Some(Running { number: self.jobs_begun, edit: Edit { removed: job.removed(), added }, traffic })
    }

    /// Replaces a compaction's inputs with its outputs.
    pub(super) fn finish(&mut self, job: Running) {
        self.running.retain(|(number, _)| *number != job.number);
        if let Some((way, traffic)) = job.traffic {
            self.note(way, traffic);
        }
        self.change(&job.edit);
    }

    /// Applies an edit in place, since nothing refers to the previous shape.
    fn change(&mut self, edit: &Edit<Table>) {
        let shape = std::mem::take(&mut self.shape);
        self.shape = applied(shape, edit).expect("a picked compaction stays valid when other jobs finish");
    }

    fn note(&mut self, way: Way, traffic: Traffic) {
        let sum = self.traffic.entry(way).or_default();
        sum.jobs += traffic.jobs;
        sum.bytes_moved += traffic.bytes_moved;
        sum.bytes_read += traffic.bytes_read;
        sum.bytes_written += traffic.bytes_written;
    }
}

/// A job's input SSTables. Those from one run are contiguous.
fn inputs<'a>(shape: &'a Shape<Table>, job: &Job) -> Vec<&'a Table> {
    let mut tables = Vec::new();
    for input in &job.inputs {
        let first = shape.table(input.tables[0]).expect("a job's input tables exist").1.facts();
        let holds =
            |run: &&Run<Table>| run.find(&first.smallest).is_some_and(|table| table.facts.number == first.number);
        let run = shape.runs(input.level).iter().find(holds).expect("every table belongs to a run");
        tables.extend(run.from(&first.smallest).take(input.tables.len()));
    }
    tables
}

/// A compaction under way.
pub(super) struct Running {
    number: u64,
    edit: Edit<Table>,
    traffic: Option<(Way, Traffic)>,
}

impl Running {
    /// Bytes that it reads and writes.
    pub(super) fn work_bytes(&self) -> u64 {
        self.traffic.map_or(0, |(_, traffic)| traffic.bytes_read + traffic.bytes_written)
    }
}
