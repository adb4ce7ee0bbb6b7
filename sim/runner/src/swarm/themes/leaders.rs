//! The metadata leader is cut off again and again, each time for about one election, while every node proposes changes.
//!
//! ```text
//!   old leader   appends entries that never commit ──╮
//!   new leader   commits others and compacts its log ─┴─▶ the old leader's log is replaced by entries or by a snapshot
//! ```

use engine::world::Rng;

use super::parts::{SECOND, reset};
use crate::fault::dice::one_of;
use crate::scenario::{Fault, FaultEntry, MetadataFault, PerKind, Scenario, Start, TimeRange, WorkloadKind};

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    reset(plan, (3, 3), WorkloadKind::Settings);
    plan.cluster.buggify = true;
    plan.buggify_sites = Some(["the metadata's log is cut early, and its states often compared".into()].into());
    (plan.workload.key_count, plan.workload.mix) = (16, PerKind { read: 20, write: 80, delete: 0 });
    // With one client, either side of the partition may be the only one whose log grows.
    plan.workload.client_count = one_of(rng, &[1, 2, 3]);
    let every = TimeRange { least_micros: 2 * SECOND, most_micros: 5 * SECOND / 2 };
    plan.faults.push(FaultEntry {
        times: Start::Every { every, from_micros: 0, until_micros: plan.workload.duration_micros },
        lasts: Some(TimeRange { least_micros: SECOND, most_micros: 19 * SECOND / 10 }),
        action: Fault::Metadata(MetadataFault::IsolateLeader),
    });
}
