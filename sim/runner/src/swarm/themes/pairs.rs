//! One kind of fault, timed to hit one feature. Consecutive seeds take the pairs in turn, which fills the cells of the campaign's
//! matrix that independent draws leave empty: rare faults during brief activities.
//!
//! ```text
//!   the feature is provoked at t ─▶ a lasting fault covers t; an instantaneous one strikes just after it
//! ```

use cluster::world::NodeId;
use engine::world::Rng;

use super::old_copies::outdate;
use super::outages::TARGETS;
use super::parts::{SECOND, at, during, reset, run_through_gc, shuffled};
use crate::fault::dice::{Dice, one_of};
use crate::fault::{self, Draw, Drawn};
use crate::run::{CLONE, Feature, SWAP};
use crate::scenario::{DataModel, Fault, MetadataFault, NodeChoice, Power, Scenario, TimeRange, Victims, WorkloadKind};
use crate::swarm::size::CYCLE;
use crate::swarm::why_never;
use crate::world::FileKind;

/// One seed in this many has a pair. It is prime, so that every shard of a campaign gets its share.
const ONE_IN: u64 = 11;

/// How often a fault that leaves its node running is repeated during GC.
const STRIKES: u64 = 12;

/// The features of a fault's successive turns. They are active only for moments, or in few runs; the rarest appear twice.
const TURNS: [&[Feature]; 5] = [
    &[Feature::Rebuild],
    &[Feature::TombstoneGc],
    &[Feature::Migration, Feature::Backup, Feature::Move, Feature::Election],
    &[Feature::Rebuild],
    &[Feature::TombstoneGc],
];

pub(super) fn has_turn(seed: u64) -> bool {
    seed.is_multiple_of(ONE_IN)
}

/// The fault's key, its generator unless it is an operator's mistake, and the feature.
fn pair(seed: u64, rng: &mut Rng) -> (&'static str, Option<Drawn>, Feature) {
    let drawn = fault::all().filter_map(|declared| match declared.draw {
        Draw::By { kind, .. } => Some((declared.key, Some(kind))),
        _ => None,
    });
    let kinds: Vec<_> = drawn.chain([(CLONE, None), (SWAP, None)]).collect();
    let (turn, count) = (seed / ONE_IN / CYCLE, kinds.len() as u64);
    let (key, kind) = kinds[(turn % count) as usize];
    (key, kind, one_of(rng, TURNS[(turn / count % TURNS.len() as u64) as usize]))
}

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let (key, kind, mut feature) = pair(plan.seed, rng);
    reset(plan, (one_of(rng, &[4, 5]), 3), one_of(rng, &TARGETS));
    plan.cluster.memtable_bytes = 4 << 10;
    if why_never(key, Feature::Election).is_some() {
        (plan.cluster.metadata, plan.workload.target) = (false, WorkloadKind::Rows);
        feature = if feature.needs_group() { Feature::Backup } else { feature };
    }
    let (nodes, mut micros) = (shuffled(plan, rng), rng.within(3 * SECOND..6 * SECOND));
    if kind.is_none() || key == "restore_backup" {
        // The cluster first records the new addresses, or the change that makes the copy recognisably old.
        (plan.workload.duration_micros, micros) = (16 * SECOND, 10 * SECOND);
    }
    let Some(kind) = kind else {
        provoke(plan, feature, (&nodes, micros));
        let is_clone = key == CLONE;
        plan.operator.clone = is_clone;
        plan.operator.swaps_addresses = !is_clone;
        return;
    };
    let mut action = kind(&mut Dice { nodes: &nodes, client_count: plan.workload.client_count, rng });
    // A group tolerates one damaged disk at a time, so the damage goes to the node that is being rebuilt.
    if let Fault::BitRot { node, file, .. } = &mut action {
        (*node, *file) = (NodeChoice::Named(nodes[0]), Some(FileKind::Table));
    } else if let Fault::RestoreBackup { node, .. } = &mut action {
        *node = NodeChoice::Named(nodes[0]);
        plan.faults.push(outdate(SECOND / 2, kill(nodes[0], SECOND / 10), rng));
    }
    let micros = provoke(plan, feature, (&nodes, micros));
    if feature == Feature::TombstoneGc && matches!(action, Fault::BitRot { .. } | Fault::ClockStep { .. }) {
        // A purge takes a moment too, so one strike would rarely meet it.
        plan.faults.extend((1..STRIKES).map(|strike| at(micros - strike * SECOND / 5, action.clone())).rev());
    }
    plan.faults.push(match action.declaration().lasts_as_said() {
        true => during(micros - rng.below(SECOND / 2), rng.within(SECOND..3 * SECOND), action),
        false => at(micros + rng.below(SECOND / 2), action),
    });
}

/// Without a power loss, which would make a lying sync a damage.
fn kill(node: NodeId, down_micros: u64) -> Fault {
    let victims = Victims::One(NodeChoice::Named(node));
    Fault::Crash { victims, power: Power::Kept, down: TimeRange::fixed(down_micros), again: None }
}

/// Makes a feature active, at `micros` if it can be timed, and returns when.
fn provoke(plan: &mut Scenario, feature: Feature, (nodes, micros): (&[NodeId], u64)) -> u64 {
    match feature {
        Feature::Migration => _ = plan.models.insert(DataModel::Documents),
        Feature::Backup => plan.operator.backups = Some(true),
        Feature::Move => plan.faults.push(during(micros, 2 * SECOND, Fault::Metadata(MetadataFault::Rebalance))),
        Feature::Election => plan.faults.push(during(micros, SECOND, Fault::Metadata(MetadataFault::TransferLeader))),
        Feature::Rebuild => {
            let wipe = Fault::Wipe { node: NodeChoice::Named(nodes[0]), down: TimeRange::fixed(SECOND / 10) };
            // The rebuild waits for the second node.
            plan.faults.extend([at(micros - SECOND, wipe), at(micros - SECOND, kill(nodes[1], 2 * SECOND))]);
        }
        _ => {
            run_through_gc(plan);
            (plan.workload.target, plan.workload.duration_micros) = (WorkloadKind::Rows, 20 * SECOND);
            plan.buggify_sites = Some(["replicas are compared again at once".into()].into());
            return 10 * SECOND + micros / 2;
        }
    }
    micros
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn any_1500_consecutive_large_worlds_time_every_fault_to_hit_a_rebuild_and_gc() {
        let of = |seed| {
            let (key, _, feature) = pair(seed, &mut Rng::from_seed(seed));
            (key, feature)
        };
        let pairs: BTreeSet<_> =
            (77_777..79_277).map(|turn| turn * CYCLE).filter(|seed| has_turn(*seed)).map(of).collect();
        for key in fault::all().map(|declared| declared.key).filter(|key| *key != "metadata").chain([CLONE, SWAP]) {
            assert!(pairs.contains(&(key, Feature::Rebuild)) && pairs.contains(&(key, Feature::TombstoneGc)), "{key}");
        }
    }
}
