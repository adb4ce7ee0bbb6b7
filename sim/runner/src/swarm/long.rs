//! Long worlds with light faults, in which the model's driver does most of the work.
//!
//! Few requests have a reason to fail here, so the judge is strict, and the keyspaces reach states that take many steps.

use engine::world::Rng;

use super::{SECOND, agreement, medium, setting, small, versions};
use crate::fault::dice::{latency, one_of};
use crate::run::is_disruptive;
use crate::scenario::{DataModel, Scenario, WorkloadKind};

/// A plan without expectations.
pub(super) fn draw(seed: u64, rng: &Rng) -> Scenario {
    let mut plan = setting::draw(seed, &mut rng.fork("setting"));
    let rng = &mut rng.fork("long");
    // With six nodes the keys of a transaction may share no replica, so that no node's backup has all of it.
    let node_count = one_of(rng, &[1, 1, 1, 1, 2, 3, 3, 3, 3, 3, 4, 6]);
    small::shrink_cluster(&mut plan, node_count, rng);
    small::shrink_workload(&mut plan, rng);
    agreement::set_target(&mut plan, WorkloadKind::Rows);
    plan.cluster.partition_count <<= rng.below(2);
    plan.cluster.coordinator_timeout_micros = SECOND / 2;
    plan.cluster.wal_segment_bytes = 64 << 10;
    // Constant flushes would take most of the CPU time.
    plan.cluster.memtable_bytes = one_of(rng, &[16 << 10, 64 << 10, 256 << 10, 256 << 10]);
    plan.cluster.memory_bytes = 4 * plan.cluster.memtable_bytes;
    plan.network.loss_ppm = 0;
    plan.network.latency = latency(rng, &[100, 500]);
    plan.disk.latency = latency(rng, &[20, 80, 500]);
    let workload = &mut plan.workload;
    workload.duration_micros = one_of(rng, if node_count > 3 { &[2] } else { &[3, 3, 2] }) * SECOND;
    workload.operations_per_second = 4;
    workload.client_timeout_micros = SECOND;
    workload.burst = 1;
    workload.races = false;
    for _ in 0..rng.below(4) {
        let kind = if node_count > 2 && rng.chance(1, 2) { medium::lasting_fault } else { small::any_fault };
        small::add_fault(&mut plan, kind, SECOND, rng);
    }
    small::draw_settings(&mut plan, rng);
    plan.models.insert(one_of(rng, &[DataModel::Documents, DataModel::Transactions]));
    if rng.chance(1, 6) {
        plan.models.insert(DataModel::Tables);
    }
    plan.models.extend(DataModel::ALL.into_iter().filter(|_| rng.chance(1, 4)).map(|(_, model)| model));
    plan.operator.backups = Some(node_count == 6 || rng.chance(1, 8));
    plan.operator.access = rng.chance(1, 6);
    super::transactions::draw(&mut plan, rng);
    if let Some(sites) = plan.buggify_sites.as_mut().filter(|_| node_count < 6 && rng.chance(2, 3)) {
        sites.retain(|site| !is_disruptive(site));
    }
    if rng.chance(1, 2) {
        versions::draw(&mut plan, rng);
    }
    plan
}
