//! Detects premature failures: while enough replicas can still respond, the coordinator must wait until its timeout.
//!
//! ```text
//!   one of n1, n2, n3 is required:  n2 rejects, n1 and n3 have not responded yet   ──▶ keep waiting
//!                                   n1, n2 and n3 reject                           ──▶ fail
//! ```
//!
//! Clients cannot observe replica responses, so this check uses the coordinator's own report.

use std::collections::BTreeMap;

use cluster::coordinator::{ConsistencyReport, Level, Said};

use super::{Anomaly, AnomalyKind, Findings};
use crate::history::History;

/// A drifting clock is rounded to microseconds, so a timer may fire this much before its deadline.
const ROUNDING_MICROS: u64 = 2;

/// Explains why the operation that failed with `report` should have kept waiting; `None` if the failure was justified.
/// `timeout_micros` is the coordinator's timeout.
pub fn too_early(report: &ConsistencyReport, timeout_micros: u64) -> Option<String> {
    if report.level == Level::LocalQuorum {
        // The quorum depends on node locations, which the report does not include.
        return None;
    }
    let (mut refused, mut answered) = (0, 0);
    for answer in report.answers.values() {
        match answer.said {
            Said::Refused(_) => refused += 1,
            Said::Nothing => {}
            Said::Holds(_) | Said::Applied | Said::Superseded(_) => answered += 1,
        }
    }
    let (asked, required) = (report.answers.len(), report.required);
    let has_time = report.took_micros + ROUNDING_MICROS < timeout_micros;
    // If no replica rejected the request, the failure had another cause.
    let is_early = has_time && refused > 0 && answered < required && asked - refused >= required;
    is_early.then(|| {
        format!(
            "{refused} of {asked} replicas rejected the request, so {} could still answer, and {required} were \
             required",
            asked - refused
        )
    })
}

/// Reports the operations that failed too early, each with the reason from [`too_early`].
pub fn check(history: &History, early: &BTreeMap<u32, String>) -> Findings {
    let failed = history.operations.iter().filter(|operation| !operation.outcome.is_ok());
    let anomalies = failed.clone().filter_map(|operation| {
        let reason = early.get(&operation.id)?;
        let (kind, key) = (operation.kind, &operation.key);
        Some(Anomaly {
            kind: AnomalyKind::RefusedEarly,
            key: key.clone(),
            operations: vec![operation.id],
            at_micros: operation.completed_micros.unwrap_or(operation.invoked_micros),
            behind_micros: None,
            explanation: format!("a {kind} of {key} at {} failed prematurely: {reason}", operation.consistency),
        })
    });
    Findings { examined: failed.clone().count() as u64, anomalies: anomalies.collect() }.sorted()
}

#[cfg(test)]
mod tests {
    use cluster::world::NodeId;

    use super::*;

    fn report(required: usize, said: [Said; 3]) -> ConsistencyReport {
        let nodes = [1, 2, 3].map(NodeId);
        let mut report = ConsistencyReport::new(NodeId(1), Level::Number(1), required, &nodes);
        for (node, said) in nodes.into_iter().zip(said) {
            report.answers.get_mut(&node).expect("it was asked").said = said;
        }
        report
    }

    #[test]
    fn a_refusal_is_too_early_only_while_enough_can_answer_and_there_is_time() {
        let refused = || Said::Refused("damaged".to_string());
        let one = report(1, [refused(), Said::Nothing, Said::Nothing]);
        let timeout = ROUNDING_MICROS + 1;
        assert!(too_early(&one, timeout).is_some());
        assert_eq!(too_early(&one, ROUNDING_MICROS), None, "the deadline had passed, allowing for clock drift");
        assert!(too_early(&report(1, [refused(), refused(), Said::Nothing]), timeout).is_some());
        assert_eq!(too_early(&report(1, [refused(), refused(), refused()]), timeout), None);
        assert_eq!(too_early(&report(2, [refused(), refused(), Said::Nothing]), timeout), None);
        assert_eq!(
            too_early(&report(1, [refused(), Said::Holds(None), Said::Nothing]), timeout),
            None,
            "it failed later"
        );
        assert_eq!(too_early(&report(1, [Said::Nothing, Said::Nothing, Said::Nothing]), timeout), None);
    }
}
