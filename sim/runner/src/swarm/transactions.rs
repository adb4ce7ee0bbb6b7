//! Makes a world one in which transactions are interrupted, and their coordinators and publishers compete.
//!
//! Otherwise a coordinator must be silent for longer than most faults of a small world last.

use cluster::world::NodeId;
use engine::world::Rng;

use crate::scenario::{
    Condition, Cue, DataModel, Fault, FaultEntry, NodeChoice, Power, Scenario, Start, TimeRange, Victims,
};

const LATE_CHECKPOINT: &str = "a backup stalls before its checkpoint";

const SITES: [&str; 20] = [
    LATE_CHECKPOINT,
    "a publisher waits before it appends",
    "a publisher waits before it trims",
    "a read stalls before it asks about an intent",
    "a request goes to another proposer",
    "a request stalls before it aborts a record",
    "a sweep stalls before it deletes a claim",
    "a transaction stalls before it resolves a key",
    "a transaction stalls before one of its intents",
    "a transaction waits before it is resolved",
    "a transaction waits before its commit",
    "a transaction waits before its intents",
    "a transaction's coordinator is taken for dead",
    "bytes in the head of a feed shard",
    "bytes of a value that a digest replaces",
    "changes in an append to a feed",
    "changes in an outbox",
    "claims are swept again soon",
    "milliseconds between appends to a feed",
    "milliseconds between passes over the agenda",
];

/// The node is back before the client of the backup gives up on it.
fn restart_during_backup(rng: &mut Rng) -> FaultEntry {
    let node = NodeId(rng.within(1..7) as u16);
    let probe = if rng.chance(1, 4) { "backup: the internal keyspaces are held" } else { "backup: a hold is released" };
    let what = Cue::Probe { probe, node: Some(node) };
    let delay_micros = rng.below(20_000);
    let times = Start::When(Condition { what, count: 1, after: None, from_micros: 0, delay_micros });
    let (victims, down) = (Victims::One(NodeChoice::Named(node)), TimeRange::fixed(rng.within(1_000..100_000)));
    FaultEntry {
        times,
        lasts: None,
        action: Fault::Crash { victims, power: Power::Lost, down, again: None },
        is_on_leader: false,
    }
}

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    if plan.models.is_empty() && rng.chance(1, 6) {
        plan.models.insert(DataModel::Transactions);
    }
    if !plan.models.contains(&DataModel::Transactions) {
        return;
    }
    if let Some(sites) = &mut plan.buggify_sites {
        sites.extend(SITES.iter().filter(|_| rng.chance(1, 2)).map(ToString::to_string));
    }
    // A restore needs the nodes as the workload left them.
    if !plan.operator.disasters && rng.chance(1, 4) {
        plan.operator.backups = Some(true);
    }
    if plan.cluster.node_count == 6 {
        // A backup that outlasts half of the grace period is not restored.
        plan.gc_grace_micros = Some(1_000_000_000);
        if rng.chance(1, 3) {
            plan.faults.push(restart_during_backup(rng));
        }
        if let Some(sites) = &mut plan.buggify_sites {
            sites.extend([LATE_CHECKPOINT, "a backup without a hold stalls"].map(String::from));
        }
    }
}
