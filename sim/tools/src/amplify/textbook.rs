//! The idealized LSM trees of the literature: level *i* holds `fanout` to the power of *i* memtables, and the only operation is
//! merging a full level down. The simulator must match their closed-form costs.
//!
//! ```text
//!   fanout 4, merging                    spills when full       the fourth arrival fills level 1, which is written, and then
//!   level 1  1 ─▶ 2 ─▶ 3 ─▶ 4                                   merged into level 2: (T + 1) / 2 per level
//!   level 2  └──────────────┴▶ 4
//!                                        straight down          the fourth arrival goes directly to level 2, with the three
//!                                                               in level 1: (T - 1) / 2 per level
//! ```
//!
//! Dayan and Idreos, Dostoevsky (SIGMOD 2018), sections 2 and 3. The WAL is excluded. Once the last level is full and all writes are
//! overwrites, each merge rewrites the whole level to add 1/`fanout` of it, for a write amplification of `fanout`.

use engine::compaction::{Added, Edit, HasFacts, Place, Shape, TableFacts, apply};

use super::contents::{Contents, Habits};
use super::merge::{Keys, Packing, Sizes, Table, empty_facts, key, merge};
use super::popularity::{Distribution, Popularity};

/// When a level is merged into the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Spill {
    /// Once it is full.
    WhenFull,
    /// On the arrival that would fill it, which is written directly to the next level.
    StraightDown,
}

/// An idealized LSM tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Textbook {
    /// How many times larger each level is than the one above.
    pub fanout: u64,
    /// Levels below the memtable.
    pub levels: usize,
    /// Whether upper levels are one run each.
    pub merges_upper: bool,
    /// Whether the last level is a single run.
    pub merges_last: bool,
    /// When a level is merged into the next.
    pub spill: Spill,
}

impl Textbook {
    /// The closed-form write amplification of each level, for a tree that grows until its last level is full.
    pub fn expected(&self) -> Vec<f64> {
        let fanout = self.fanout as f64;
        let memtables = libm::pow(fanout, self.levels as f64);
        let of = |merges: bool| match (self.spill, merges) {
            (Spill::WhenFull, true) => (fanout + 1.0) / 2.0,
            (Spill::WhenFull, false) => 1.0,
            // The memtable that would fill the whole tree is never written, hence the second factor.
            (Spill::StraightDown, true) => (fanout - 1.0) / 2.0 * memtables / (memtables - 1.0),
            (Spill::StraightDown, false) => (fanout - 1.0) / fanout * memtables / (memtables - 1.0),
        };
        (0..self.levels).map(|level| of(self.merges(level))).collect()
    }

    fn merges(&self, level: usize) -> bool {
        if level + 1 == self.levels { self.merges_last } else { self.merges_upper }
    }

    /// The simulated write amplification of each level.
    pub fn simulated(&self) -> Vec<f64> {
        let memtables = self.fanout.pow(self.levels as u32) - u64::from(self.spill == Spill::StraightDown);
        self.loaded(memtables).written_for_each(memtables)
    }

    /// The last level's write amplification for overwrites once it is full, with `Spill::WhenFull`. Equals `fanout` if that level
    /// is a single run.
    pub fn overwriting(&self) -> f64 {
        let memtables = self.fanout.pow(self.levels as u32);
        let mut tree = self.loaded(memtables);
        tree.written.fill(0);
        for _ in 0..memtables {
            tree.arrive(Contents::written(KEYS_A_MEMTABLE as f64));
        }
        tree.written_for_each(memtables)[self.levels - 1]
    }

    fn loaded(&self, memtables: u64) -> Grown<'_> {
        let keys = Keys {
            popularity: Popularity::new(memtables * KEYS_A_MEMTABLE, Distribution::Uniform),
            habits: Habits::default(),
            sizes: Sizes { value_bytes: 1.0, tombstone_bytes: 1.0, table_bytes: 0.0 },
        };
        let part = KEYS_A_MEMTABLE as f64 / keys.popularity.keys() as f64;
        let written = vec![0; self.levels];
        let mut tree = Grown { textbook: self, keys, shape: Shape::new(), next_number: 1, arrived: 0, written };
        for _ in 0..memtables {
            tree.arrive(Contents::loaded(part));
        }
        tree
    }
}

/// Keys per memtable: enough to make rounding errors negligible.
const KEYS_A_MEMTABLE: u64 = 1_000;

struct Grown<'a> {
    textbook: &'a Textbook,
    keys: Keys,
    shape: Shape<Table>,
    next_number: u64,
    /// Memtables so far.
    arrived: u64,
    written: Vec<u64>,
}

impl Grown<'_> {
    /// The write amplification of each level after `memtables` memtables.
    fn written_for_each(&self, memtables: u64) -> Vec<f64> {
        let bytes = (memtables * KEYS_A_MEMTABLE) as f64;
        self.written.iter().map(|written| *written as f64 / bytes).collect()
    }

    /// Takes in a memtable.
    fn arrive(&mut self, contents: Contents) {
        self.arrived += 1;
        let all = self.keys.popularity.keys();
        let sequence = engine::Sequence(self.next_number);
        let facts = TableFacts { min_sequence: sequence, max_sequence: sequence, ..empty_facts(key(0), key(all)) };
        let memtable = Table { facts, contents };
        match self.textbook.spill {
            Spill::StraightDown => {
                let to = (0..self.textbook.levels).find(|level| !self.would_fill(*level));
                self.bring(Some(memtable), 0, to.expect("the last level is never filled"));
            }
            Spill::WhenFull => {
                self.bring(Some(memtable), 0, 0);
                for level in 1..self.textbook.levels {
                    if self.arrived.is_multiple_of(self.textbook.fanout.pow(level as u32)) {
                        self.bring(None, level - 1, level);
                    }
                }
            }
        }
    }

    /// Memtables' worth of data in a level.
    fn memtables(&self, level: usize) -> u64 {
        (self.shape.bytes(level) + KEYS_A_MEMTABLE / 2) / KEYS_A_MEMTABLE
    }

    fn would_fill(&self, level: usize) -> bool {
        let unit = self.textbook.fanout.pow(level as u32);
        self.memtables(level) + unit >= unit * self.textbook.fanout
    }

    /// Merges a memtable, and every level from `from` up to `to` (where levels are one run, that one too), into `to`.
    fn bring(&mut self, memtable: Option<Table>, from: usize, to: usize) {
        let merges = self.textbook.merges(to);
        let levels = if merges { from..to + 1 } else { from..to };
        let of_level =
            |level| self.shape.runs(level).iter().flat_map(|run| run.iter()).map(move |table| (level, table));
        let moved: Vec<(usize, &Table)> = levels.flat_map(of_level).collect();
        let inputs: Vec<&Table> = memtable.iter().chain(moved.iter().map(|(_, table)| *table)).collect();
        let packing = Packing { table_bytes: u64::MAX, cut_at: &[], is_purged: false };
        let tables = merge(&self.keys, &inputs, &packing, &mut self.next_number);
        self.written[to] += tables.iter().map(|table| table.facts().bytes).sum::<u64>();
        let removed = moved.iter().map(|(level, table)| (*level, table.facts().number)).collect();
        let edit = Edit { removed, added: vec![Added { level: to, place: Place::Newest, tables }] };
        apply(&mut self.shape, &edit).expect("the moved table exists");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What the papers' formulas give, to three places: per level for the first two trees, in all for lazy leveling.
    #[test]
    fn the_simulator_meets_the_closed_forms_of_growing_trees() {
        let golden = [
            // fanout, upper levels merged, last merged, straight down: in all, when full: in all
            (10, true, true, 13.514, 16.500),
            (10, false, false, 2.703, 3.000),
            (10, false, true, 6.306, 7.500),
            (4, true, true, 4.571, 7.500),
            (4, false, false, 2.286, 3.000),
            (4, false, true, 3.048, 4.500),
        ];
        for (fanout, merges_upper, merges_last, straight_down, when_full) in golden {
            for (spill, golden) in [(Spill::StraightDown, straight_down), (Spill::WhenFull, when_full)] {
                let tree = Textbook { fanout, levels: 3, merges_upper, merges_last, spill };
                let (simulated, expected) = (tree.simulated(), tree.expected());
                let all: f64 = simulated.iter().sum();
                assert!((all - golden).abs() < 0.000_6 * golden.max(1.0), "{tree:?}: {simulated:?}, expected {golden}");
                for (simulated, expected) in simulated.iter().zip(&expected) {
                    assert!((simulated / expected - 1.0).abs() < 0.001, "{tree:?}: {simulated} instead of {expected}");
                }
            }
        }
    }
    #[test]
    fn overwriting_writes_the_fanout_to_a_last_level_of_one_run() {
        for (fanout, merges_upper) in [(4, true), (4, false), (10, true), (10, false)] {
            let tree = Textbook { fanout, levels: 3, merges_upper, merges_last: true, spill: Spill::WhenFull };
            let written = tree.overwriting();
            assert!((written / fanout as f64 - 1.0).abs() < 0.001, "{tree:?}: {written}");
        }
    }
}
