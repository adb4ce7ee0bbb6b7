//! What was left for anti-entropy repair to do, and what it left undone.
//!
//! Both metrics are vacuous if no replica missed a write.

use super::{Measurement, Observed};

pub(super) fn missing_rows(observed: &Observed) -> Measurement {
    Measurement::of_number(counter(observed, "repair_rows_healed"), counter(observed, "hints_kept"))
}

pub(super) fn unhealed(observed: &Observed) -> Measurement {
    // Hint replay may heal a row before repair does, so both count.
    let healed = counter(observed, "repair_rows_healed") + counter(observed, "hints_given");
    Measurement::of_number(observed.unhealed, healed)
}

fn counter(observed: &Observed, name: &str) -> u64 {
    observed.node_counters.iter().find(|(known, _)| *known == name).map_or(0, |(_, count)| *count)
}
