//! One clock is wrong by more than the GC grace period and the retention of cells.
//!
//! ```text
//!   slow   new writes get timestamps below the GC watermark
//!   fast   live cells look expired while their partition moves
//! ```

use engine::world::Rng;

use super::parts::{SECOND, during, reset, run_through_gc, shuffled};
use crate::fault::dice::one_of;
use crate::scenario::{ClockPlan, Fault, MetadataFault, Scenario, WorkloadKind};

pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    let seconds = if rng.chance(1, 3) {
        reset(
            plan,
            (5, 3),
            one_of(rng, &[WorkloadKind::Carts, WorkloadKind::Carts, WorkloadKind::Keyspace, WorkloadKind::Registers]),
        );
        run_through_gc(plan);
        one_of(rng, &[-30, -20, -10, 20])
    } else {
        reset(plan, (4, one_of(rng, &[1, 1, 3])), WorkloadKind::Cells);
        plan.workload.key_count = 32;
        for second in [3, 5, 7] {
            let begins = second * SECOND + rng.below(SECOND);
            plan.faults.push(during(begins, SECOND, Fault::Metadata(MetadataFault::Rebalance)));
        }
        one_of(rng, &[-20, 4, 30, 30])
    };
    plan.clocks = vec![ClockPlan { node: shuffled(plan, rng)[0], skew_micros: seconds * SECOND as i64, drift_ppm: 0 }];
}
