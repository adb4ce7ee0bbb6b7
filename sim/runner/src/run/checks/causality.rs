//! The session guarantees that concern other sessions' writes (Terry et al. 1994).
//!
//! They are costly, so only a scenario that bounds one examines it.

use super::{Measurement, anomaly_fact};
use crate::check::{Findings, Index, causality};

pub(super) fn monotonic_writes(index: &Index<'_>) -> Measurement {
    measurement(&causality::check(index).monotonic_writes)
}

pub(super) fn writes_follow_reads(index: &Index<'_>) -> Measurement {
    measurement(&causality::check(index).writes_follow_reads)
}

fn measurement(findings: &Findings) -> Measurement {
    Measurement::of_anomalies(findings.anomalies.iter().map(anomaly_fact).collect(), findings.examined)
}
