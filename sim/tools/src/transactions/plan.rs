//! The plan generated from a seed: engine options, data layout, clients, and how each process lifetime (a *life*) ends.
//!
//! ```text
//!   snapshot, list-append, wandering, 3 keys, tiered, memtables of 1,300 bytes
//!   life 1  4 clients x 23 transactions   power lost after 117 steps
//!   life 2  3 clients x 11 transactions   killed after 40 steps
//!   life 3  everything is read
//! ```

use std::time::Duration;

use engine::world::Rng;
use engine::{Durability, Isolation, Options};

use super::Settings;
use super::layout::Layout;
use crate::crash::strategy;
use crate::history::transactions::TransactionModel;

/// How a life ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    /// All clients finish, and the engine is closed.
    Closed,
    /// The process is killed after this many client steps. The page cache survives.
    Killed(u64),
    /// Power is lost after this many client steps.
    PowerLost(u64),
}

/// One lifetime of the engine process.
#[derive(Debug, Clone)]
pub(super) struct Life {
    pub(super) options: Options,
    pub(super) clients: u64,
    /// Transactions of each client.
    pub(super) transactions: u64,
    pub(super) end: End,
}

/// Everything that the seed determines, except the clients' individual operations.
#[derive(Debug, Clone)]
pub(super) struct Plan {
    pub(super) seed: u64,
    pub(super) isolation: Isolation,
    pub(super) model: TransactionModel,
    pub(super) layout: Layout,
    pub(super) keys: u64,
    /// The maximum number of reads and writes per transaction.
    pub(super) operations: u64,
    /// The percentage of operations that are reads.
    pub(super) reads_percent: u64,
    /// The simulated duration of one task poll.
    pub(super) poll_nanos: u64,
    /// The number of scheduler turns that a sync takes. Slower syncs produce larger group commits.
    pub(super) sync_turns: u64,
    pub(super) lives: Vec<Life>,
}

impl Plan {
    /// Generates the plan for a seed. Overrides in `settings` do not affect the other random choices.
    pub(super) fn of(seed: u64, settings: &Settings) -> Self {
        let mut rng = Rng::from_seed(seed).fork("transactions");
        let isolation = if rng.chance(1, 2) { Isolation::Snapshot } else { Isolation::Serializable };
        let model = if rng.chance(1, 2) { TransactionModel::ListAppend } else { TransactionModel::RwRegister };
        let model = settings.model.unwrap_or(model);
        let layout = Layout::drawn(&mut rng);
        let layout = settings.layout.unwrap_or(layout).fitting(model);
        let durability = match rng.below(4) {
            0 => Durability::None,
            1 => Durability::Interval(Duration::from_micros(rng.within(50..2_000))),
            _ => Durability::Always,
        };
        let options = options(durability, &mut rng);
        let poll_nanos = if options.snapshot_age_max.is_some() { rng.within(100..2_000) } else { rng.below(2) * 300 };
        let lives = (0..=rng.below(4)).map(|_| life(&options, &mut rng)).collect();
        Self {
            seed,
            isolation: settings.isolation.unwrap_or(isolation),
            model,
            layout,
            keys: rng.within(1..6),
            operations: rng.within(2..6),
            reads_percent: rng.within(30..71),
            poll_nanos,
            lives,
            sync_turns: if rng.chance(1, 4) { 1 } else { rng.within(8..40) },
        }
    }
}

fn options(durability: Durability, rng: &mut Rng) -> Options {
    Options {
        durability,
        segment_bytes: rng.within(400..4_000),
        memory_bytes: 1 << 20,
        memtable_bytes: rng.within(1_024..3_000) as usize,
        block_bytes: rng.within(128..600) as usize,
        compaction_jobs: rng.within(1..3) as usize,
        // Short enough that some transactions outlive their snapshot.
        snapshot_age_max: rng.chance(1, 3).then(|| Duration::from_micros(rng.within(20..400))),
        ..Options::default()
    }
}

fn life(options: &Options, rng: &mut Rng) -> Life {
    let (clients, transactions) = (rng.within(2..8), rng.within(5..30));
    let steps = rng.within(1..clients * transactions * 4);
    let end = match rng.below(3) {
        0 => End::Closed,
        // Power loss may discard acknowledged writes unless every write is synced.
        1 if options.durability == Durability::Always => End::PowerLost(steps),
        _ => End::Killed(steps),
    };
    Life { options: Options { strategy: strategy(rng), ..options.clone() }, clients, transactions, end }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_chosen_changes_nothing_else_and_every_kind_of_plan_is_drawn() {
        let plan = |seed, isolation| Plan::of(seed, &Settings { isolation, ..Settings::default() });
        let (drawn, chosen) = (plan(7, None), plan(7, Some(Isolation::Serializable)));
        assert_eq!(format!("{:?}", drawn.lives), format!("{:?}", chosen.lives));
        let plans: Vec<Plan> = (0..200).map(|seed| plan(seed, None)).collect();
        for layout in [Layout::Whole, Layout::Wandering, Layout::Rows, Layout::Shelves] {
            assert!(plans.iter().any(|plan| plan.layout == layout), "{layout:?}");
        }
        let lives = || plans.iter().flat_map(|plan| &plan.lives);
        assert!(lives().any(|life| life.end == End::Closed));
        assert!(lives().any(|life| matches!(life.end, End::Killed(_))));
        assert!(lives().any(|life| matches!(life.end, End::PowerLost(_))));
        assert!(lives().any(|life| life.options.snapshot_age_max.is_some()));
        assert!(plans.iter().any(|plan| plan.model == TransactionModel::RwRegister));
        assert!(plans.iter().any(|plan| plan.sync_turns == 1) && plans.iter().any(|plan| plan.sync_turns > 30));
    }
}
