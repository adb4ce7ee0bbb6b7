//! Writes that are cut short on many replicas at once.
//!
//! ```text
//!   power      relaxed durability; one node or all lose power again and again: what must be synced has to survive
//!   log        the WALs of most nodes fail together: a write that was reported as not applied must not appear after recovery
//! ```

use engine::world::Rng;

use super::parts::{SECOND, during, reset, shuffled};
use crate::fault::dice::one_of;
use crate::scenario::{
    Durability, Fault, FaultEntry, NodeChoice, Power, Scenario, Start, Survival, TimeRange, Victims, WorkloadKind,
};
use crate::world::{DiskFault, FileKind, Hit};

pub(super) fn lose_power(plan: &mut Scenario, rng: &mut Rng) {
    let target = one_of(rng, &[WorkloadKind::Registers, WorkloadKind::Carts]);
    reset(plan, (3, 3), target);
    (plan.cluster.durability, plan.disk.survival) = (Durability::None, Survival::Nothing);
    // A flush or a new WAL segment would sync everything.
    (plan.cluster.wal_segment_bytes, plan.cluster.memtable_bytes, plan.cluster.buggify) = (64 << 20, 1 << 20, false);
    // Votes are synced, so they survive everywhere at once. Siblings need an intact replica, and collide only on few keys.
    let (victims, key_count) = match target {
        WorkloadKind::Registers => (Victims::All, 16),
        _ => (Victims::One(NodeChoice::Named(shuffled(plan, rng)[0])), 4),
    };
    plan.workload.key_count = key_count;
    let every = TimeRange {
        least_micros: if victims == Victims::All { 3 * SECOND } else { SECOND / 2 },
        most_micros: 3 * SECOND,
    };
    let times = Start::Every { every, from_micros: 0, until_micros: plan.workload.duration_micros };
    let action = Fault::Crash { victims, power: Power::Lost, down: TimeRange::fixed(SECOND / 100), again: None };
    plan.faults.push(FaultEntry { times, lasts: None, action });
}

pub(super) fn fail_logs(plan: &mut Scenario, rng: &mut Rng) {
    reset(
        plan,
        (3, one_of(rng, &[1, 3])),
        one_of(rng, &[WorkloadKind::Rows, WorkloadKind::Carts, WorkloadKind::Cells, WorkloadKind::Registers]),
    );
    let fault = one_of(rng, &[DiskFault::SyncError, DiskFault::SyncError, DiskFault::AppendError]);
    for begins in [rng.within(SECOND..3 * SECOND), rng.within(6 * SECOND..8 * SECOND)] {
        for node in plan.cluster.nodes().map(NodeChoice::Named) {
            plan.faults.push(during(
                begins,
                SECOND / 5,
                Fault::Disk { node, fault, file: Some(FileKind::Wal), hit: Hit::All },
            ));
        }
    }
}
