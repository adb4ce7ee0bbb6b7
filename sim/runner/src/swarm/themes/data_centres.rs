//! Two data centres of three nodes, with clients at `local_quorum`.
//!
//! ```text
//!   two nodes of one data centre are cut off and take writes ─▶ one crashes ─▶ the other loses its disk, or data moves
//! ```

use cluster::coordinator::Level;
use engine::world::Rng;

use super::parts::{SECOND, at, crash, during, levels, reset, shuffled, split};
use crate::fault::dice::one_of;
use crate::scenario::{Fault, MetadataFault, NodeChoice, Scenario, TimeRange, WorkloadKind};

const ZONES: [&str; 6] = ["eu/a", "eu/b", "eu/c", "us/a", "us/b", "us/c"];

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let replication = one_of(rng, &[4, 6]);
    reset(
        plan,
        (6, replication),
        one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Keyspace, WorkloadKind::Carts, WorkloadKind::Cells]),
    );
    plan.zones = plan.cluster.nodes().zip(ZONES.map(String::from)).collect();
    let mut nodes = shuffled(plan, rng);
    nodes.retain(|node| plan.data_centre(*node) == "eu");
    if replication == 6 {
        // With all clients in one data centre, reads must not be stale.
        plan.workload.client_count = 3;
    }
    plan.workload.consistency = levels(Level::LocalQuorum, Level::LocalQuorum);
    let (cut, lasts) = (rng.within(SECOND / 2..SECOND), rng.within(SECOND..2 * SECOND));
    let (strikes, absence) = (cut + lasts - SECOND / 10, rng.within(4 * SECOND..7 * SECOND));
    plan.faults.push(during(cut, lasts, split(plan, &nodes[..2])));
    plan.faults.push(at(strikes, crash(nodes[0], absence, rng)));
    if replication == 6 || rng.chance(1, 2) {
        let down = TimeRange::fixed(SECOND / 2);
        plan.faults.push(at(strikes, Fault::Wipe { node: NodeChoice::Named(nodes[1]), down }));
    } else {
        plan.faults.push(at(strikes, crash(nodes[1], absence, rng)));
        plan.faults.push(during(strikes, absence, Fault::Metadata(MetadataFault::Rebalance)));
    }
}
