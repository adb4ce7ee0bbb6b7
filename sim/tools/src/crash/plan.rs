//! Generates the workload before a power loss from a seed: a series of process lifetimes, each a list of steps.
//!
//! ```text
//!   life 1  open, leveled ─▶ write, write │ write ─▶ snapshot ─▶ delete range, flush ─▶ read snapshots ─▶ killed
//!   life 2  open, tiered (recovery) ─▶ write ─▶ compact ─▶ checkpoint                                 ─▶ closed
//! ```
//!
//! Values are unique within a seed and identify their write. Memtables, segments, blocks and levels are small enough that a few
//! writes cause flushes, compactions and WAL rotations. A new step type needs one match arm here and one in `live`.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use engine::compaction::{LazyLeveled, Leveled, Strategy, Tiered};
use engine::world::{Rng, WallTime};
use engine::{Compression, Durability, Options};

/// Keyspaces that are written: the default one, and one with a name.
pub(super) const SPACES: [Option<&str>; 2] = [None, Some("other")];

/// Upper bound on sync latency. With interval durability, a write is durable after the interval plus this time.
pub(super) const SYNC_MOST: Duration = Duration::from_millis(500);

/// A keyspace, as an index into [`SPACES`], and a key.
pub(super) type Key = (usize, Bytes);

/// What happens to a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Action {
    Put(Bytes),
    /// A put with an expiry time.
    PutUntil(Bytes, Expiry),
    Delete,
    /// Deletes from the key up to this exclusive end key, within its keyspace.
    DeleteRange(Bytes),
}

/// When a value expires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Expiry {
    /// Before the write, so the value is never visible.
    Before,
    /// This long after the request: usually while the process runs, and possibly while a snapshot holds the value.
    After(Duration),
    /// After the end of every run.
    Never,
}

/// A wall time before every run: 1970.
const LONG_AGO: WallTime = WallTime { micros: 1_000_000 };

/// A wall time that no run reaches: 2096.
const NEVER: WallTime = WallTime { micros: 4_000_000_000_000_000 };

impl Expiry {
    /// The expiry time of a value requested at `asked`.
    pub(super) fn of(self, asked: WallTime) -> WallTime {
        match self {
            Self::Before => LONG_AGO,
            Self::After(duration) => WallTime {
                micros: asked.micros + u64::try_from(duration.as_micros()).expect("the TTL fits in 64 bits"),
            },
            Self::Never => NEVER,
        }
    }
}

/// A change of one key, or of a range that begins with it.
pub(super) type Change = (Key, Action);

/// One thing that a process does.
#[derive(Debug, Clone)]
pub(super) enum Step {
    /// Writes batches concurrently.
    Write(Vec<Vec<Change>>),
    /// Makes all acknowledged writes durable.
    Sync,
    /// Writes every memtable to a table.
    Flush,
    /// Compacts everything into one level.
    Compact,
    /// Waits until all data is flushed and no compaction is pending.
    Settle,
    /// Writes batches concurrently while reading them from a new change stream.
    WriteFollowed(Vec<Vec<Change>>),
    /// Writes batches serially, each conditional on the versions just read for its keys.
    Claim(Vec<Vec<Change>>),
    /// Copies the database during concurrent writes and a full compaction.
    Copy(Copying),
    /// Takes a snapshot and records its contents.
    TakeSnapshot,
    /// Checks that every snapshot is unchanged and that current reads match the writes.
    Read,
    /// Opens a change stream, and reads about this many changes from each open stream.
    Follow(u64),
    /// Releases all snapshots.
    DropSnapshots,
    /// Does nothing for this long.
    Wait(Duration),
}

/// How a copy is made, and what happens meanwhile.
#[derive(Debug, Clone)]
pub(super) struct Copying {
    /// Whether to use backup and restore instead of a hard-link checkpoint.
    pub(super) is_backup: bool,
    pub(super) batches: Vec<Vec<Change>>,
    /// Whether the compaction starts before the copy.
    pub(super) is_merge_first: bool,
    /// The delay between the start of the first and the second.
    pub(super) apart: Duration,
    /// When to try removing the oldest backup, relative to the start of this one.
    pub(super) removal: Option<Duration>,
}

/// How a process lifetime ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    /// The engine is closed.
    Closed,
    /// The engine is closed this long after a flush starts, while another process waits to open its directory.
    Replaced(Duration),
    /// The process is killed; the page cache stays.
    Killed,
}

/// One process, from opening to its end.
#[derive(Debug, Clone)]
pub(super) struct Life {
    pub(super) strategy: Strategy,
    /// Changes written by a second task that opens the keyspaces concurrently, as soon as it has them.
    pub(super) greeting: Vec<Change>,
    pub(super) steps: Vec<Step>,
    pub(super) end: End,
}

/// Everything that happens before power is lost.
#[derive(Debug, Clone)]
pub(super) struct Plan {
    /// Options shared by all lifetimes; each overrides the compaction strategy.
    pub(super) options: Options,
    pub(super) lives: Vec<Life>,
    /// Whether disk space becomes available again immediately after an out-of-space error.
    pub(super) room_returns: bool,
}

/// Keys per keyspace. Kept small so that most writes overwrite an earlier version.
const KEYS: u64 = 10;

fn key_name(number: u64) -> Bytes {
    Bytes::from(format!("key {number:02}"))
}

/// Maximum padding of a value that spans sectors.
const LONG_BYTES: u64 = 1_600;

/// Upper bound on the number of sorted runs that triggers a compaction.
const RUNS_MOST: u64 = 3;

/// Target size of compaction output files.
const TABLE_BYTES: Range<u64> = 1_000..4_000;

/// Maximum number of copies per plan. Each is opened in every state that contains it.
const COPIES_MOST: u64 = 2;

/// Maximum number of lifetimes of a restored database.
const LIVES_AFTER_RESTORE: usize = 2;

/// Generates plans and numbers their batches.
struct Author {
    rng: Rng,
    seed: u64,
    batches: u64,
    copies: u64,
    /// Maximum number of concurrent batches in a step.
    writers: u64,
    /// Range deletes per 16 changes. A high rate puts overlapping range tombstones in a memtable.
    ranges: u64,
    /// One in this many values spans sectors. A high rate makes compactions write several SSTables.
    long_one_in: u64,
    /// Whether the WAL is synced on an interval.
    is_by_clock: bool,
}

impl Plan {
    /// The plan of a seed.
    pub(super) fn of(seed: u64) -> Self {
        let mut rng = Rng::from_seed(seed).fork("plan");
        let durability = match rng.below(6) {
            0 => Durability::None,
            1 | 2 => Durability::Interval(Duration::from_micros(rng.within(50..2_000))),
            _ => Durability::Always,
        };
        let mut options = options(durability, &mut rng);
        let mut author = Author::new(rng, seed, &options, 4);
        let mut lives: Vec<Life> = (0..=author.rng.below(3)).map(|_| author.life()).collect();
        let mut seldom = Rng::from_seed(seed).fork("settled");
        for life in lives.iter_mut().filter(|_| seldom.chance(1, 8)) {
            life.steps.push(Step::Settle);
        }
        author.rng = Rng::from_seed(seed).fork("side by side");
        for life in &mut lives {
            if author.rng.chance(1, 6) {
                author.delete_beside(&mut life.steps);
            }
        }
        author.rng = Rng::from_seed(seed).fork("behind a merge");
        for life in &mut lives {
            // Rare, because it costs as much as several other lifetimes.
            if author.rng.chance(1, 16) {
                author.delete_behind_a_merge(&mut life.steps);
                // Gives each long value its own SSTable, and allows a concurrent compaction.
                *table_bytes(&mut life.strategy) = TABLE_BYTES.start;
                options.compaction_jobs = 2;
            }
        }
        let mut rng = Rng::from_seed(seed).fork("removals");
        for step in lives.iter_mut().flat_map(|life| &mut life.steps) {
            if let Step::Copy(copying) = step {
                copying.removal = rng.chance(1, 2).then(|| Duration::from_micros(rng.below(3_000)));
            }
        }
        Self { options, lives, room_returns: false }
    }

    /// A single-lifetime plan whose writes are serial and durable when acknowledged.
    pub(super) fn one_by_one(seed: u64) -> Self {
        let mut rng = Rng::from_seed(seed).fork("one by one");
        let options = options(Durability::Always, &mut rng);
        let mut author = Author::new(rng, seed, &options, 1);
        Self { options, lives: vec![author.life()], room_returns: false }
    }

    /// A plan for a restored database: every copy is a backup, and each lifetime ends with one.
    pub(super) fn after_restore(seed: u64) -> Self {
        let mut plan = Self::of(seed);
        plan.lives.truncate(LIVES_AFTER_RESTORE);
        for steps in plan.lives.iter_mut().map(|life| &mut life.steps) {
            for step in steps.iter_mut() {
                if let Step::Copy(copying) = step {
                    (copying.is_backup, copying.removal) = (true, None);
                }
            }
            let apart = Duration::from_millis(5);
            let (batches, removal) = (Vec::new(), None);
            steps.push(Step::Copy(Copying { is_backup: true, batches, is_merge_first: false, apart, removal }));
        }
        plan
    }

    /// The same plan with different values of equal length, so that its files have similar names and sizes.
    pub(super) fn twin(&self) -> Self {
        let mut twin = self.clone();
        for step in twin.lives.iter_mut().flat_map(|life| &mut life.steps) {
            let (Step::Write(batches)
            | Step::WriteFollowed(batches)
            | Step::Claim(batches)
            | Step::Copy(Copying { batches, .. })) = step
            else {
                continue;
            };
            for (_, action) in batches.iter_mut().flatten() {
                if let Action::Put(value) | Action::PutUntil(value, _) = action {
                    *value = [b"S", &value[1..]].concat().into();
                }
            }
        }
        twin
    }

    /// The options of one life.
    pub(super) fn options_of(&self, life: usize) -> Options {
        Options { strategy: self.lives[life].strategy.clone(), ..self.options.clone() }
    }
}

fn options(durability: Durability, rng: &mut Rng) -> Options {
    // A full memtable forces a WAL sync. Make that rare when testing interval syncs.
    let memtables = if matches!(durability, Durability::Interval(_)) { 4 } else { 1 };
    let mut seldom = rng.fork("seldom");
    let compression = if seldom.chance(1, 8) { Compression::Zstd } else { Compression::default() };
    let open_files_most = seldom.chance(1, 8).then(|| seldom.within(1..4) as usize);
    Options {
        durability,
        segment_bytes: rng.within(400..4_000),
        memory_bytes: 1 << 20,
        memtable_bytes: rng.within(1_024..2_500) as usize * memtables,
        block_bytes: rng.within(128..600) as usize,
        strategy: strategy(rng),
        compaction_jobs: rng.within(1..3) as usize,
        compression,
        open_files_most,
        ..Options::default()
    }
}

pub(crate) fn strategy(rng: &mut Rng) -> Strategy {
    let (runs, table_bytes) = (rng.within(2..RUNS_MOST + 1) as usize, rng.within(TABLE_BYTES));
    match rng.below(3) {
        0 => {
            let base_bytes = rng.within(1_000..6_000);
            Strategy::Leveled(Leveled { levels: 3, level0_runs: runs, base_bytes, fanout: 2, table_bytes })
        }
        1 => Strategy::Tiered(Tiered { levels: 3, runs, table_bytes }),
        _ => Strategy::LazyLeveled(LazyLeveled { levels: 3, runs, table_bytes }),
    }
}

fn table_bytes(strategy: &mut Strategy) -> &mut u64 {
    match strategy {
        Strategy::Leveled(Leveled { table_bytes, .. })
        | Strategy::Tiered(Tiered { table_bytes, .. })
        | Strategy::LazyLeveled(LazyLeveled { table_bytes, .. }) => table_bytes,
        Strategy::Fifo(_) => unreachable!("only FIFO plans use this strategy, and they set it directly"),
    }
}

impl Author {
    fn new(mut rng: Rng, seed: u64, options: &Options, writers: u64) -> Self {
        let ranges = if rng.chance(1, 3) { 6 } else { 1 };
        let long_one_in = if rng.chance(1, 3) { 2 } else { 8 };
        let is_by_clock = matches!(options.durability, Durability::Interval(_));
        Self { rng, seed, batches: 0, copies: 0, writers, ranges, long_one_in, is_by_clock }
    }

    fn life(&mut self) -> Life {
        let mut steps = Vec::new();
        for _ in 0..self.rng.within(6..22) {
            let step = self.step();
            let is_synced_later =
                self.is_by_clock && matches!(step, Step::Write(_) | Step::WriteFollowed(_) | Step::Claim(_));
            steps.push(step);
            if is_synced_later {
                self.sync_later(&mut steps);
            }
            if self.rng.chance(1, 16) {
                self.delete_alone(&mut steps);
            }
            if self.rng.chance(1, 24) {
                self.delete_above(&mut steps);
            }
        }
        if self.is_by_clock && self.rng.chance(1, 2) {
            // Otherwise the lifetime ends before the interval sync runs.
            steps.push(Step::Wait(2 * SYNC_MOST));
        }
        let end = match self.rng.below(4) {
            0 => End::Closed,
            1 => End::Replaced(self.soon()),
            _ => End::Killed,
        };
        let greeting = self.batch().into_iter().map(|((_, key), action)| ((1, key), action)).collect();
        Life { strategy: strategy(&mut self.rng), greeting, steps, end }
    }

    /// Flushes an SSTable that contains only a range tombstone.
    fn delete_alone(&mut self, steps: &mut Vec<Step>) {
        self.batches += 1;
        let (from, to) = (self.rng.below(KEYS / 2), self.rng.within(KEYS / 2..KEYS + 1));
        let deletion = ((0, key_name(from)), Action::DeleteRange(key_name(to)));
        steps.extend([Step::Flush, Step::Write(vec![vec![deletion]]), Step::Flush]);
    }

    /// Waits for the interval sync, syncs explicitly before it, or does neither.
    fn sync_later(&mut self, steps: &mut Vec<Step>) {
        let wait = Step::Wait(2 * SYNC_MOST);
        match self.rng.below(3) {
            0 => steps.push(wait),
            1 => steps.extend([Step::Sync, wait]),
            _ => {}
        }
    }

    /// Deletes a range of data in a deep level, then rewrites part of it with values large enough that later compactions split the
    /// range tombstone across two SSTables.
    fn delete_above(&mut self, steps: &mut Vec<Step>) {
        self.batches += 1;
        let (from, to) = (self.rng.below(KEYS / 2), self.rng.within(KEYS / 2 + 1..KEYS + 1));
        let deletion = ((0, key_name(from)), Action::DeleteRange(key_name(to)));
        steps.extend([Step::Compact, Step::Write(vec![vec![deletion]]), Step::Flush]);
        for _ in 0..4 {
            self.batches += 1;
            let key = (0, key_name(self.rng.within(from..to)));
            let put = Action::Put(self.value(0, LONG_BYTES));
            steps.extend([Step::Write(vec![vec![(key, put)]]), Step::Flush]);
        }
        steps.push(Step::Read);
    }

    /// Deletes a range of data in a deep level. The neighboring SSTables do not overlap the tombstone, so compaction can use
    /// trivial moves.
    fn delete_beside(&mut self, steps: &mut Vec<Step>) {
        steps.push(Step::Compact);
        let deleted = self.rng.below(KEYS / 2);
        for pair in 0..KEYS / 2 {
            self.batches += 1;
            let (key, end) = ((0, key_name(2 * pair)), key_name(2 * pair + 2));
            let action = if pair == deleted { Action::DeleteRange(end) } else { Action::Put(self.value(0, 0)) };
            steps.extend([Step::Write(vec![vec![(key, action)]]), Step::Flush]);
        }
        steps.extend([Step::Settle, Step::Read]);
    }

    /// Rewrites all data to start a long compaction, then deletes some of it in small flushes that are compacted with each other.
    /// The only data beneath those tombstones is the input of the running compaction.
    fn delete_behind_a_merge(&mut self, steps: &mut Vec<Step>) {
        let spaces = 0..SPACES.len();
        let clear = |space| ((space, key_name(0)), Action::DeleteRange(key_name(KEYS)));
        self.batches += 1;
        steps.extend([Step::DropSnapshots, Step::Write(vec![spaces.clone().map(clear).collect()]), Step::Compact]);
        for _ in 0..RUNS_MOST {
            self.batches += 1;
            let keys = spaces.clone().flat_map(|space| (0..KEYS).map(move |number| (space, key_name(number))));
            let puts = (0..).zip(keys).map(|(place, key)| (key, Action::Put(self.value(place, LONG_BYTES))));
            steps.extend([Step::Write(vec![puts.collect()]), Step::Flush]);
        }
        for _ in 0..self.rng.within(2..3 * RUNS_MOST) {
            self.batches += 1;
            let (space, number) = (self.rng.below(SPACES.len() as u64) as usize, self.rng.below(KEYS));
            let is_range = self.rng.chance(1, 4);
            let action = if is_range { Action::DeleteRange(key_name(number + 2)) } else { Action::Delete };
            steps.extend([Step::Write(vec![vec![((space, key_name(number)), action)]]), Step::Flush]);
        }
        steps.extend([Step::Settle, Step::Read]);
    }

    fn step(&mut self) -> Step {
        match self.rng.below(30) {
            0 | 1 => Step::TakeSnapshot,
            2 | 3 => Step::Read,
            4 => Step::DropSnapshots,
            // Sometimes long enough for the interval sync to run.
            5 if self.rng.chance(1, 3) => Step::Wait(2 * SYNC_MOST),
            5 => Step::Wait(Duration::from_micros(self.rng.within(1..3_000))),
            6..=8 => Step::Sync,
            9 | 10 => Step::Flush,
            11 => Step::Compact,
            12 | 13 if self.copies < COPIES_MOST => {
                self.copies += 1;
                let is_backup = self.rng.chance(1, 2);
                let (is_merge_first, apart) = (self.rng.chance(1, 2), self.soon());
                // A serial plan has no writes during the copy.
                let batches = (1..self.writers).map(|_| self.batch()).collect();
                Step::Copy(Copying { is_backup, batches, is_merge_first, apart, removal: None })
            }
            14 | 15 => Step::Follow(self.rng.within(1..12)),
            16..=18 => Step::WriteFollowed((0..self.writers).map(|_| self.batch()).collect()),
            19 | 20 => Step::Claim((0..2).map(|_| self.batch()).collect()),
            _ => Step::Write((0..=self.rng.below(self.writers)).map(|_| self.batch()).collect()),
        }
    }

    /// A delay within the few milliseconds that a flush, compaction or copy takes.
    fn soon(&mut self) -> Duration {
        let most_micros = 1 << self.rng.within(1..13);
        Duration::from_micros(self.rng.below(most_micros))
    }

    fn batch(&mut self) -> Vec<Change> {
        self.batches += 1;
        (0..=self.rng.below(4)).map(|place| self.change(place)).collect()
    }

    /// A unique value, padded by `longer` bytes.
    fn value(&self, place: u64, longer: u64) -> Bytes {
        let mut value = format!("seed {}, batch {}, place {place}", self.seed, self.batches).into_bytes();
        value.resize(value.len() + longer as usize, b'.');
        value.into()
    }

    fn change(&mut self, place: u64) -> Change {
        let number = self.rng.below(KEYS);
        let key = (usize::from(self.rng.chance(1, 4)), key_name(number));
        match self.rng.below(16) {
            0..=2 => return (key, Action::Delete),
            drawn if drawn < 3 + self.ranges => {
                return (key, Action::DeleteRange(key_name(self.rng.within(number + 1..KEYS + 1))));
            }
            _ => {}
        }
        let longer = if self.rng.chance(1, self.long_one_in) { self.rng.below(LONG_BYTES) } else { 0 };
        let value = self.value(place, longer);
        match self.rng.below(8) {
            0 => (key, Action::PutUntil(value, Expiry::Never)),
            1 => (key, Action::PutUntil(value, Expiry::Before)),
            // TTLs range from the duration of a few operations to that of a long wait.
            2 | 3 => {
                let after = Duration::from_micros(10_u64.pow(self.rng.within(1..7) as u32));
                (key, Action::PutUntil(value, Expiry::After(after)))
            }
            _ => (key, Action::Put(value)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kind<T: std::fmt::Debug>(value: &T) -> String {
        format!("{value:?}").chars().take_while(|char| char.is_alphabetic()).collect()
    }

    #[test]
    fn plans_have_every_kind_of_step_action_strategy_end_and_durability() {
        let plans: Vec<Plan> = (0..100).map(Plan::of).collect();
        let lives = || plans.iter().flat_map(|plan| &plan.lives);
        let steps = || lives().flat_map(|life| &life.steps);
        let kinds: std::collections::BTreeSet<String> = steps().map(kind).collect();
        assert_eq!(kinds.len(), 13, "{kinds:?}");
        let batches = || steps().filter_map(|step| if let Step::Write(batches) = step { Some(batches) } else { None });
        assert!(batches().any(|batches| batches.len() > 1));
        let changes = || batches().flatten().flatten();
        let actions: std::collections::BTreeSet<String> = changes().map(|(_, action)| kind(action)).collect();
        assert_eq!(actions.len(), 4, "{actions:?}");
        assert!(batches().flatten().any(|batch| batch.iter().any(|((space, _), _)| *space != batch[0].0.0)));
        let strategies: std::collections::BTreeSet<String> = lives().map(|life| kind(&life.strategy)).collect();
        assert_eq!(strategies.len(), 3, "{strategies:?}");
        let ends = |end| lives().any(|life| life.end == end);
        assert!(ends(End::Closed) && ends(End::Killed));
        assert!(lives().any(|life| matches!(life.end, End::Replaced(_))));
        assert!(plans.iter().any(|plan| plan.options.durability == Durability::None));
        assert!(plans.iter().any(|plan| plan.options.compression == Compression::Zstd));
        assert!(plans.iter().any(|plan| plan.options.open_files_most.is_some()));
        let expires = |wanted: fn(&Expiry) -> bool| {
            changes().any(|(_, action)| matches!(action, Action::PutUntil(_, expiry) if wanted(expiry)))
        };
        assert!(expires(|expiry| *expiry == Expiry::Before) && expires(|expiry| *expiry == Expiry::Never));
        assert!(expires(|expiry| matches!(expiry, Expiry::After(_))));
    }
}
