//! Measures the metrics that a scenario can bound, and compares each with its bound.
//!
//! ```text
//!   Metric (scenario::checks) ─▶ measure: a function of the run's observations ─▶ Measurement ─▶ one line of the verdict
//! ```
//!
//! A new metric is a file here with that function, and one arm in [`measure`].

mod causality;
mod losses;
mod repair;
pub(super) mod requests;
mod resources;

use reports::facts::{AnomalyFact, ExpectationFact, Held};

use super::Observed;
use super::verdict::{Found, held};
use crate::check::{Anomaly, Findings, Index};
use crate::scenario::{Comparison, Metric, Scenario};

/// What a metric is measured from.
#[derive(Clone, Copy)]
pub(super) struct Context<'r> {
    pub(super) plan: &'r Scenario,
    /// The history, the final state and the nodes' counters.
    pub(super) observed: &'r Observed,
    /// The history by key. It is empty if the keys are sets.
    pub(super) index: &'r Index<'r>,
    pub(super) found: &'r Found,
}

fn measure(metric: Metric, context: &Context<'_>) -> Measurement {
    let Context { observed, index, found, .. } = *context;
    match metric {
        Metric::LostWrites | Metric::EverLostWrites => losses::at_any_time(context),
        Metric::LostFinalWrites => Measurement::of_reported(&found.lost_writes),
        Metric::StaleReads => Measurement::of_reported(&found.stale),
        Metric::Resurrections => Measurement::of_reported(&found.resurrections),
        Metric::MonotonicReads => Measurement::of_reported(&found.sessions.monotonic_reads),
        Metric::ReadYourWrites => Measurement::of_reported(&found.sessions.read_your_writes),
        Metric::MonotonicWrites => causality::monotonic_writes(index),
        Metric::WritesFollowReads => causality::writes_follow_reads(index),
        Metric::WritesHeldBack => resources::writes_held_back(observed),
        Metric::Memory => resources::memory(observed),
        Metric::Unhealed => repair::unhealed(observed),
        Metric::MissingRows => repair::missing_rows(observed),
    }
}

/// A metric's value in one run.
struct Measurement {
    value: Value,
    /// The value as the verdict shows it.
    text: String,
    /// How many operations, keys or samples could have changed it. With 0 the check is vacuous.
    examined: u64,
    /// The first anomaly, which the verdict shows if the check fails.
    note: String,
    /// What it leaves out, which the verdict shows unless it shows an anomaly.
    caveat: String,
    /// Whether the run gives reason to expect a higher number than could be counted.
    is_lower_bound: bool,
    /// Anomalies to add to the report.
    anomalies: Vec<AnomalyFact>,
}

enum Value {
    /// A count or a size.
    Number(u64),
    Share {
        part: u64,
        whole: u64,
    },
}

impl Measurement {
    fn of_number(number: u64, examined: u64) -> Self {
        Self {
            value: Value::Number(number),
            text: number.to_string(),
            examined,
            note: String::new(),
            caveat: String::new(),
            is_lower_bound: false,
            anomalies: Vec::new(),
        }
    }

    /// Counts anomalies, and adds them to the report.
    fn of_anomalies(anomalies: Vec<AnomalyFact>, examined: u64) -> Self {
        let note = anomalies.first().map(|anomaly| anomaly.sentence.clone()).unwrap_or_default();
        let count = anomalies.len() as u64;
        Self { note, anomalies, ..Self::of_number(count, examined) }
    }

    /// Counts anomalies that every report already has.
    fn of_reported(findings: &Findings) -> Self {
        let note = findings.anomalies.first().map(|anomaly| anomaly.explanation.clone()).unwrap_or_default();
        Self { note, ..Self::of_number(findings.anomalies.len() as u64, findings.examined) }
    }
}

/// The verdict line of a bound. The anomalies that only this check looks for are added to `anomalies`.
pub(super) fn judge(
    metric: Metric,
    is: Comparison,
    context: &Context<'_>,
    anomalies: &mut Vec<AnomalyFact>,
) -> ExpectationFact {
    let measured = measure(metric, context);
    let is_met = match measured.value {
        Value::Number(number) => is.holds(number),
        Value::Share { part, whole } => is.holds_for_share(part, whole),
    };
    let is_open = match measured.value {
        Value::Number(number) if measured.is_lower_bound => {
            [number.max(is.bound), u64::MAX].into_iter().any(|higher| is.holds(higher) != is_met)
        }
        _ => false,
    };
    let held = if is_open && measured.examined > 0 { Held::Undecided } else { held(measured.examined, is_met) };
    anomalies.extend(measured.anomalies);
    ExpectationFact {
        name: metric.declaration().key.to_string(),
        demanded: is.to_string(),
        observed: measured.text,
        examined: measured.examined,
        held,
        note: if held == Held::No && !measured.note.is_empty() { measured.note } else { measured.caveat },
    }
}

pub(super) fn anomaly_fact(anomaly: &Anomaly) -> AnomalyFact {
    AnomalyFact {
        at_micros: anomaly.at_micros,
        kind: anomaly.kind.to_string(),
        sentence: anomaly.explanation.clone(),
        operations: anomaly.operations.iter().map(|id| u64::from(*id)).collect(),
    }
}
