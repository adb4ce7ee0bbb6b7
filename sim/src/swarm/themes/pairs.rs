//! One kind of fault, timed to hit one feature. Both are drawn uniformly, which fills the cells of the campaign's matrix that
//! independent draws leave empty: rare faults during brief activities.
//!
//! ```text
//!   the feature is provoked at t ─▶ a lasting fault covers t; an instantaneous one strikes just after it
//! ```

use engine::world::Rng;

use super::outages::TARGETS;
use super::parts::{SECOND, at, crash, during, reset, shuffled};
use crate::fault::dice::{Dice, one_of};
use crate::fault::{self, Draw};
use crate::run::Feature;
use crate::scenario::{
    Action, DataModel, MetadataFault, NodeChoice, PerKind, Plan, SHORT_GC_GRACE_MICROS, Target, TimeRange,
};

/// The features that are active only for moments, or in few runs.
const BRIEF: [Feature; 8] = [
    Feature::Migration,
    Feature::Backup,
    Feature::Move,
    Feature::Rebuild,
    Feature::Rebuild,
    Feature::Election,
    Feature::TombstoneGc,
    Feature::TombstoneGc,
];

pub(super) fn draw(plan: &mut Plan, rng: &mut Rng) {
    let feature = one_of(rng, &BRIEF);
    reset(plan, (one_of(rng, &[4, 5]), 3), one_of(rng, &TARGETS));
    plan.cluster.memtable_bytes = 4 << 10;
    let micros = provoke(plan, feature, rng);
    let kinds =
        fault::all().filter_map(|declared| if let Draw::By { kind, .. } = declared.draw { Some(kind) } else { None });
    let (kind, nodes) = (one_of(rng, &kinds.collect::<Vec<_>>()), shuffled(plan, rng));
    let action = kind(&mut Dice { nodes: &nodes, client_count: plan.workload.client_count, rng });
    plan.faults.push(match action.declaration().lasts_as_said() {
        true => during(micros - rng.below(SECOND / 2), rng.within(SECOND..3 * SECOND), action),
        false => at(micros + rng.below(SECOND / 2), action),
    });
}

/// Makes a feature active, and returns when.
fn provoke(plan: &mut Plan, feature: Feature, rng: &mut Rng) -> u64 {
    let (micros, node) = (rng.within(3 * SECOND..6 * SECOND), shuffled(plan, rng)[0]);
    match feature {
        Feature::Migration => plan.change_extras(|extras| _ = extras.models.insert(DataModel::Documents)),
        Feature::Backup => plan.change_extras(|extras| extras.operator.backups = Some(true)),
        Feature::Move => plan.faults.push(during(micros, 2 * SECOND, Action::Metadata(MetadataFault::Rebalance))),
        Feature::Election => plan.faults.push(during(micros, SECOND, Action::Metadata(MetadataFault::TransferLeader))),
        Feature::Rebuild => {
            let (wipe, peer) = (
                Action::Wipe { node: NodeChoice::Named(node), down: TimeRange::fixed(SECOND / 10) },
                plan.cluster.nodes().find(|peer| *peer != node),
            );
            plan.faults.push(at(micros - SECOND, wipe));
            // The rebuild waits for this source.
            plan.faults.extend(peer.map(|peer| at(micros - SECOND, crash(peer, 2 * SECOND, rng))));
        }
        _ => {
            plan.change_extras(|extras| extras.gc_grace_micros = Some(SHORT_GC_GRACE_MICROS));
            (plan.workload.target, plan.workload.duration_micros) = (Target::Rows, 20 * SECOND);
            plan.workload.mix = PerKind { read: 25, write: 35, delete: 40 };
            return micros + 10 * SECOND;
        }
    }
    micros
}
