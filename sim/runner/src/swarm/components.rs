//! The smallest worlds: one nearly idle node, beside which one component is tested alone.
//!
//! The engine meets a dozen brief disk faults and crashes in a second. Bare Raft state machines bring their own faults.

use cluster::world::NodeId;
use engine::world::Rng;
use stormglass_harness::aim::log_uniform;

use super::{agreement, setting, small};
use crate::fault::dice::{Dice, latency, one_of};
use crate::scenario::{Component, Fault, FaultEntry, NodeChoice, Scenario, Start, TimeRange, WorkloadKind};
use crate::world::{DiskFault, Hit};

const DURATION_MICROS: u64 = 1_000_000;

/// A plan without expectations.
pub(super) fn draw(seed: u64, component: Component, rng: &Rng) -> Scenario {
    let mut plan = setting::draw(seed, &mut rng.fork("setting"));
    small::shrink_cluster(&mut plan, 1, &mut rng.fork("cluster"));
    small::shrink_workload(&mut plan, &mut rng.fork("workload"));
    plan.workload.duration_micros = DURATION_MICROS;
    plan.workload.operations_per_second = 30;
    plan.cluster.memtable_bytes = 64 << 10;
    agreement::set_target(&mut plan, WorkloadKind::Rows);
    plan.clocks.clear();
    plan.components.insert(component);
    small::draw_settings(&mut plan, &mut rng.fork("background"));
    if component == Component::Engine {
        let rng = &mut rng.fork("faults");
        plan.disk.latency = latency(rng, &[20, 200, 1_000]);
        for _ in 0..rng.within(2..16) {
            small::add_fault(&mut plan, disk_fault, 100_000, rng);
        }
        for fault in plan.faults.iter_mut().filter(|fault| fault.lasts.is_some()) {
            repeat(fault, rng);
        }
        if rng.chance(1, 8) {
            let times = Start::At { micros: rng.within(DURATION_MICROS / 2..DURATION_MICROS) };
            let action = Fault::BitRot { node: NodeChoice::Named(NodeId(1)), file: None, bytes: 10 };
            plan.faults.push(FaultEntry { times, lasts: None, action, is_on_leader: false });
        }
    }
    plan
}

/// Now and then a fault returns again and again, so that it also hits what the engine does about it.
fn repeat(fault: &mut FaultEntry, rng: &mut Rng) {
    let Start::At { micros } = fault.times else { return };
    if rng.chance(1, 3) {
        let gap = 2_000 * log_uniform(4, rng);
        let until_micros = (micros + 20 * gap).min(DURATION_MICROS);
        fault.times = Start::Every { every: TimeRange::fixed(gap), from_micros: micros, until_micros };
        fault.lasts = Some(TimeRange::fixed(gap - 10));
    }
}

fn disk_fault(dice: &mut Dice<'_>) -> Fault {
    let node = dice.node();
    let hit = match dice.rng.below(3) {
        0 => Hit::Nth { number: dice.rng.within(1..6) },
        1 => Hit::Share { ppm: one_of(dice.rng, &[50_000, 200_000]) },
        _ => dice.hit(),
    };
    match dice.rng.below(10) {
        0..=3 => {
            let errors = [DiskFault::ReadError, DiskFault::ShortRead, DiskFault::AppendError, DiskFault::SyncError];
            Fault::Disk { node, fault: dice.one_of(&errors), file: small::file(dice), hit }
        }
        4 | 5 => Fault::DirectoryError { node, operation: None, hit },
        6 | 7 => Fault::FullDisk { node, room_bytes: 32 * (log_uniform(9, dice.rng) - 1) },
        _ => dice.crash(),
    }
}
