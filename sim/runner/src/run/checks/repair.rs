//! What was left for anti-entropy repair to do, and what it left undone.
//!
//! Both metrics are vacuous if no replica missed a write.

use super::{Measurement, Observed};

pub(super) fn missing_rows(observed: &Observed) -> Measurement {
    let sent = counter(observed, "repair_rows_healed");
    // A replica that loses rows after it has acknowledged them causes no hint.
    Measurement::of_number(sent, counter(observed, "hints_kept").max(sent))
}

pub(super) fn unhealed(observed: &Observed) -> Measurement {
    // Hint replay may heal a row before repair does, so both count.
    let healed = counter(observed, "repair_rows_healed") + counter(observed, "hints_given");
    Measurement::of_number(observed.unhealed, healed + observed.unhealed)
}

fn counter(observed: &Observed, name: &str) -> u64 {
    observed.node_counters.iter().find(|(known, _)| *known == name).map_or(0, |(_, count)| *count)
}
