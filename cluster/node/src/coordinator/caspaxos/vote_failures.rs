//! Explains why a linearizable request did not get the votes that it needed.
//! A response is not always a vote: a replica may refuse, disagree with the others, or have promised a higher ballot.

use crate::coordinator::write::join;
use crate::coordinator::{ConsistencyReport, refusal_by};
use crate::outcome::{Cause, Error, ErrorCode};
use crate::versioning::Stamp;
use crate::world::NodeId;

/// It gives no advice to try again, because an earlier ballot may make the outcome unknown.
pub(crate) fn not_its_turn() -> Error {
    let reason = "timed out competing with other proposers for this key";
    Error::not_applied(ErrorCode::Timeout, reason).with_cause(Cause::Contention)
}

pub(crate) fn hidden_by_other_writes() -> Error {
    let reason = "concurrent writes hide whether this write was applied; read the key to find out";
    Error::unknown(ErrorCode::Unavailable, reason).with_cause(Cause::Contention)
}

pub(crate) fn outlived_by_ballots() -> Error {
    let reason = "the key's timestamps have passed the deadline of this write; synchronize the clocks";
    Error::not_applied(ErrorCode::ClockSkew, reason)
}

pub(crate) fn result_not_kept(version: Stamp) -> Error {
    let reason = format!("the write was applied as version {version}, but concurrent writes have replaced its result");
    Error::unknown(ErrorCode::Unavailable, reason).with_cause(Cause::Contention)
}

/// It gives no advice to try again, which could apply an increment twice.
pub(crate) fn timed_out(report: &ConsistencyReport) -> Error {
    let required = report.required;
    let silent = report.silent();
    let answered = report.answers.values().filter(|answer| answer.has_answered()).count();
    let mut reason = match answered < required {
        true => format!("timed out: {answered} of {required} replicas responded"),
        false => format!("timed out before {required} replicas agreed"),
    };
    if !silent.is_empty() {
        reason += &format!(", no response from {}", join(&silent));
    }
    let refusing: Vec<NodeId> = refusals(report).map(|(node, _)| node).collect();
    if !refusing.is_empty() {
        reason += &format!(", refused by {}", join(&refusing));
    }
    Error::unknown(ErrorCode::Timeout, reason)
}

pub(crate) fn refused(report: &ConsistencyReport, cause: Option<Cause>) -> Error {
    let refusals: Vec<String> = refusals(report).map(|(node, reason)| refusal_by(node, reason)).collect();
    let reason = format!("no quorum among {} replicas; {}", report.answers.len(), refusals.join("; "));
    Error::not_applied(ErrorCode::Unavailable, reason).with_cause(cause)
}

fn refusals(report: &ConsistencyReport) -> impl Iterator<Item = (NodeId, &str)> {
    report.answers.iter().filter_map(|(node, answer)| Some((*node, answer.said.refusal_message()?)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::{Level, Said, quorum};
    use crate::ring::Placement;

    #[test]
    fn contention_and_an_impossible_level_are_told_from_an_outage() {
        let node = NodeId(1);
        let placement = Placement::new(1, &[node], 1, 8).unwrap();
        assert_eq!(not_its_turn().cause, Some(Cause::Contention));
        assert_eq!(hidden_by_other_writes().cause, Some(Cause::Contention));
        let impossible = quorum::wanted(&placement, &[], Level::LocalQuorum, node).unwrap_err();
        assert_eq!(impossible.cause, Some(Cause::NoLocalReplica));

        let silent = ConsistencyReport::new(node, Level::Quorum, 1, &[node]);
        assert_eq!(timed_out(&silent).cause, None);
        assert_eq!(refused(&silent, None).cause, None);
    }

    #[test]
    fn a_timeout_never_claims_that_a_quorum_responded() {
        let message = |responses: &[Said]| {
            let nodes = [1, 2, 3].map(NodeId);
            let mut report = ConsistencyReport::new(nodes[0], Level::Quorum, 2, &nodes);
            nodes.iter().zip(responses).for_each(|(node, said)| report.note(*node, said.clone(), 1));
            timed_out(&report).message
        };
        let empty = || Said::Holds(None);
        assert_eq!(
            message(&[empty(), Said::Refused("the disk is full".to_string())]),
            "timed out: 1 of 2 replicas responded, no response from n3, refused by n2"
        );
        assert_eq!(message(&[empty(), empty()]), "timed out before 2 replicas agreed, no response from n3");
        assert_eq!(message(&[empty(), empty(), empty()]), "timed out before 2 replicas agreed");
    }
}
