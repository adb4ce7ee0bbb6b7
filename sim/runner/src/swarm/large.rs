//! Large worlds: up to seven nodes for ten virtual seconds or more, with all background activities.
//! Half have any settings and independent faults. The others have an incident, and mostly cold keys, so that no later write hides a loss.

use cluster::coordinator::Level;
use engine::world::Rng;

use super::incident::{Incident, Step};
use super::{RECOVERY_MICROS, SECOND, agreement, background, faults, setting, versions};
use crate::fault::dice::{latency, one_of};
use crate::scenario::{
    ClockPlan, Coordinators, GC_GRACE_MICROS, KeyDistribution, PerKind, ReadBy, SHORT_GC_GRACE_MICROS, Scenario,
    WorkloadKind,
};

/// A plan without expectations.
pub(super) fn draw(seed: u64, rng: &mut Rng) -> Scenario {
    let mut plan = setting::draw(seed, rng);
    if rng.chance(1, 2) {
        prepare_incident(&mut plan, rng);
        draw_incident(&mut plan, rng);
    } else {
        setting::enlarge(&mut plan.workload, rng);
        plan.faults = faults::draw(&plan, &mut rng.fork("faults"));
        agreement::draw(&mut plan, rng);
        setting::spread(&mut plan, rng);
        setting::add_cold_keys(&mut plan.workload, rng);
    }
    if rng.chance(1, 4) {
        // The liveness check then sees the recovery from late faults.
        plan.workload.duration_micros += 2 * RECOVERY_MICROS;
    }
    agreement::relax_durability(&mut plan, rng);
    plan.workload.burst = one_of(rng, &[1, 1, 4]);
    plan.workload.races = rng.chance(1, 3);
    background::draw(&mut plan, &rng.fork("background"));
    agreement::make_room_for_silent_damage(&mut plan);
    versions::draw(&mut plan, rng);
    plan.operator.disasters = rng.chance(1, 2);
    plan
}

fn prepare_incident(plan: &mut Scenario, rng: &mut Rng) {
    use WorkloadKind::{Carts, Cells, Documents, Keyspace, Registers, Rows};
    let Scenario { cluster, workload, .. } = plan;
    cluster.node_count = one_of(rng, &[3, 3, 4, 4, 5, 5, 5, 6]);
    cluster.replication = one_of(rng, if cluster.node_count == 6 { &[4, 5, 6] } else { &[1, 2, 3, 3, 3, 3, 3] });
    cluster.partition_count = 8;
    // Only a table can rot.
    cluster.memtable_bytes = cluster.memtable_bytes.min(16 << 10);
    workload.duration_micros = one_of(rng, &[10, 16]) * SECOND;
    workload.client_count = cluster.node_count.into();
    workload.coordinators = Coordinators::Any;
    workload.read_by = ReadBy::Get;
    workload.key_count = one_of(rng, &[16, 64, 200, 200]);
    workload.distribution = KeyDistribution::Uniform;
    workload.operations_per_second = 40;
    workload.mix = PerKind { read: 35, write: 60, delete: 5 };
    workload.value_bytes_most = workload.value_bytes_most.min(1_000);
    workload.consistency = setting::consistency(cluster.replication.into(), rng);
    if rng.chance(1, 6) {
        workload.consistency =
            PerKind { read: one_of(rng, &[Level::ONE, Level::All]), write: Level::ONE, delete: Level::ONE };
    }
    // The timing of an incident assumes that a request takes well under a second.
    plan.network.latency.median_micros = plan.network.latency.median_micros.min(5_000);
    plan.network.latency.p99_micros = plan.network.latency.p99_micros.min(25_000);
    plan.disk.nodes.retain(|(node, _)| node.0 == 1);
    plan.clocks.clear();
    if cluster.replication == 4 || cluster.replication == 6 {
        plan.zones = cluster.nodes().zip(["eu/a", "eu/b", "eu/c", "us/a", "us/b", "us/c"].map(String::from)).collect();
        // With all clients in one data centre, reads must not be stale.
        workload.client_count = one_of(rng, &[3, 6]);
        workload.consistency =
            PerKind { read: Level::LocalQuorum, write: Level::LocalQuorum, delete: Level::LocalQuorum };
    }
    if rng.chance(1, 8) {
        // More than the GC grace period, and than the retention of cells.
        let skew_micros = one_of(rng, &[-30, -20, -10, 4, 20, 30]) * SECOND as i64;
        plan.clocks.push(ClockPlan {
            node: one_of(rng, &cluster.nodes().collect::<Vec<_>>()),
            skew_micros,
            drift_ppm: 0,
        });
    }
    agreement::set_target(plan, one_of(rng, &[Rows, Keyspace, Carts, Carts, Cells, Cells, Registers, Documents]));
    if rng.chance(1, 5) {
        run_through_gc(plan, rng);
    }
}

/// Makes a run long enough, and anti-entropy fast enough, for tombstones to be purged.
fn run_through_gc(plan: &mut Scenario, rng: &mut Rng) {
    plan.gc_grace_micros = Some(SHORT_GC_GRACE_MICROS);
    plan.cluster.buggify = true;
    plan.buggify_sites = rng.chance(3, 4).then(|| ["replicas are compared again at once".into()].into());
    plan.network.latency = latency(rng, &[200]);
    plan.network.loss_ppm = 0;
    plan.workload.duration_micros = one_of(rng, &[24, 36]) * SECOND;
    plan.workload.mix = PerKind { read: 25, write: 35, delete: 40 };
    // A plan with `at_least` minimums gets no simulated operators, whose restarts and moves would keep postponing GC.
    plan.at_least.write = 1;
}

fn draw_incident(plan: &mut Scenario, rng: &mut Rng) {
    // A voter that was rolled back is harmless only while the others are a majority by themselves.
    let bears_rollback = plan.cluster.node_count >= 5;
    match rng.below(20) {
        0..5 if bears_rollback => {
            let mut incident = Incident::new(plan, rng);
            incident.roll_back(true);
            incident.unfold(&[Step::Split]);
        }
        5 if bears_rollback => {
            // It may go undetected, and the node then keeps rows whose tombstones were purged (`cluster/docs/limits.md`).
            plan.gc_grace_micros = Some(GC_GRACE_MICROS);
            plan.at_least.write = 1;
            Incident::new(plan, rng).roll_back(false);
        }
        6 | 7 => Incident::new(plan, rng).lose_disks_in_turn(),
        8 => {
            // A copy of a node that is cut off replaces it by design.
            plan.operator.clone = true;
            Incident::new(plan, rng).unfold(&[Step::Crash, Step::Wipe, Step::Move]);
        }
        other => {
            plan.operator.swaps_addresses = other == 9;
            // Below a majority, a node that is cut off has the only copy of some writes.
            let budget = plan.budget();
            let strands_writes = budget.write * 2 <= budget.copies && rng.chance(3, 4);
            let mut incident = Incident::new(plan, rng);
            if strands_writes {
                incident.begin_with(&[Step::Split, Step::Move]);
            }
            incident.unfold(&Step::ALL);
        }
    }
}
