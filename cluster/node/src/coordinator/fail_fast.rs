//! Fails an operation immediately if the failure detector shows that it cannot reach a quorum, instead of waiting for the timeout.
//!
//! ```text
//!   quorum of n1 n2 n3, n2 and n3 down ─▶ not applied, immediately       one ─▶ sent to n1
//! ```

use std::collections::BTreeSet;

use super::write::join;
use super::{ConsistencyReport, Counted, Said};
use crate::outcome::{Error, ErrorCode};
use crate::world::NodeId;

/// The kind of operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wanted {
    Read,
    Write,
}

/// Returns the failure if a quorum is unreachable, and records the unavailable replicas in the report.
pub(super) fn in_vain(
    report: &mut ConsistencyReport,
    counted: &Counted,
    wanted: Wanted,
    gone: &BTreeSet<NodeId>,
) -> Option<Error> {
    if gone.is_empty() {
        return None;
    }
    let quorum = counted.quorum();
    let is_there = |node| !gone.contains(&node);
    let required = report.required;
    let there = quorum.by_nodes(is_there);
    if quorum.is_read(&there, required) {
        // Enough serving replicas are up, but a transfer may need more nodes.
        let has_chance = match wanted {
            Wanted::Read => counted.is_read(is_there, required),
            Wanted::Write => quorum.is_written(&there, required),
        };
        return (!has_chance).then(|| Error::not_applied(ErrorCode::Unavailable, counted.transfer_obstacle()));
    }
    let asked: Vec<NodeId> = report.answers.keys().copied().filter(|node| counted.counts(*node)).collect();
    let replicas = asked.len();
    let (gone, others): (Vec<NodeId>, Vec<NodeId>) = asked.into_iter().partition(|node| gone.contains(node));
    let rebuilding: Vec<NodeId> = others.into_iter().filter(|node| !counted.serves(*node)).collect();
    // What they have already answered does not count.
    report.await_answers(&rebuilding);
    for node in &rebuilding {
        let reason = "the replica is being rebuilt and does not count toward the quorum yet";
        report.note(*node, Said::Refused(reason.to_string()), 0);
    }
    for node in &gone {
        report.note(*node, Said::Refused("the failure detector reports the node as down".to_string()), 0);
    }
    let mut obstacles = format!("{} cannot be reached", join(&gone));
    if !rebuilding.is_empty() {
        obstacles = format!("{obstacles} and {} cannot serve yet", join(&rebuilding));
    }
    let reason = format!(
        "{required} of {replicas} replicas are required, but {obstacles}; try again later, or lower the consistency level"
    );
    Some(Error::not_applied(ErrorCode::Unavailable, reason))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::Level;
    use crate::ring::{PartitionId, Placement};

    fn is_refused(level: Level, gone: &[u16]) -> bool {
        let nodes: Vec<NodeId> = (1..=3).map(NodeId).collect();
        let configuration = Placement::new(1, &nodes, 3, 8).unwrap().configuration(PartitionId(0));
        let mut report = ConsistencyReport::new(NodeId(1), level, level.required(3).unwrap(), &nodes);
        let gone = gone.iter().copied().map(NodeId).collect();
        let failure = in_vain(&mut report, &configuration.into(), Wanted::Write, &gone);
        assert!(failure.as_ref().is_none_or(|failure| !failure.is_unknown()));
        failure.is_some()
    }

    #[test]
    fn only_requests_that_cannot_reach_a_quorum_fail_fast() {
        assert!(
            !is_refused(Level::Quorum, &[]) && !is_refused(Level::Quorum, &[3]) && !is_refused(Level::ONE, &[2, 3])
        );
        assert!(is_refused(Level::Quorum, &[2, 3]) && is_refused(Level::All, &[3]));
    }
}
