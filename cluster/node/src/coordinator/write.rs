//! The write state machine: derives the outcome of a write from the replicas' responses.
//!
//! ```text
//!                  W applied or superseded ─────────────▶ Ok
//!   ask all ──▶    all responded, none applied ─────────▶ NotApplied   (no replica has it or ever will)
//!                  all responded, some applied ─────────▶ Unknown      (fewer than W have it; it may win later)
//!                  deadline ────────────────────────────▶ Unknown
//! ```
//!
//! A replica with a newer version counts as an acknowledgement, because the last write wins. This module does no I/O.

use std::collections::BTreeMap;

use engine::world::probe;

use super::{ConsistencyReport, Counted, Said};
use crate::outcome::{Cause, Error, ErrorCode};
use crate::world::NodeId;

/// A replica's answer to a write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct WriteAnswer {
    pub(super) said: Said,
    /// For a refusal: whether the replica may have stored the row anyway.
    pub(super) may_have_applied: bool,
    /// For a refusal.
    pub(super) cause: Option<Cause>,
}

impl WriteAnswer {
    pub(super) fn is_stored(&self) -> bool {
        matches!(self.said, Said::Applied | Said::Superseded(_))
    }
}

/// One write in progress.
#[derive(Debug)]
pub(super) struct WriteOperation {
    pub(super) report: ConsistencyReport,
    /// A newer epoch reported by a replica.
    pub(super) newer_epoch: Option<u64>,
    /// The replicas that count toward the quorum.
    counted: Counted,
    answered: BTreeMap<NodeId, WriteAnswer>,
}

impl WriteOperation {
    pub(super) fn new(report: ConsistencyReport, counted: impl Into<Counted>) -> Self {
        assert!(report.required >= 1 && report.required <= report.answers.len(), "unsatisfiable consistency level");
        Self { report, newer_epoch: None, counted: counted.into(), answered: BTreeMap::new() }
    }

    /// Handles one response and returns the outcome once it is decided. Duplicate responses are ignored.
    pub(super) fn on_answer(
        &mut self,
        from: NodeId,
        answer: WriteAnswer,
        after_micros: u64,
    ) -> Option<Result<(), Error>> {
        if !self.report.answers.contains_key(&from) || self.answered.contains_key(&from) {
            return None;
        }
        self.report.note(from, answer.said.clone(), after_micros);
        self.answered.insert(from, answer);
        let has_stored = |node: NodeId| self.answered.get(&node).is_some_and(WriteAnswer::is_stored);
        let quorum = self.counted.quorum();
        let is_fenced = quorum.is_fenced(quorum.by_nodes(has_stored), self.report.required);
        if is_fenced && quorum.is_written(quorum.by_nodes(has_stored), self.report.required) {
            return Some(Ok(()));
        }
        let has_all = self.answered.len() == self.report.answers.len();
        has_all.then(|| Err(self.refused(self.stored())))
    }

    /// Whether a replica has neither answered nor refused.
    pub(super) fn awaits(&self, node: NodeId) -> bool {
        !self.answered.contains_key(&node)
    }

    /// Whether any replica is known to have stored the write.
    pub(super) fn is_stored(&self) -> bool {
        self.answered.values().any(WriteAnswer::is_stored)
    }

    /// The replicas not known to have stored the write.
    pub(super) fn missed_by(&self) -> impl Iterator<Item = NodeId> {
        let has_stored = |node: &NodeId| self.answered.get(node).is_some_and(WriteAnswer::is_stored);
        self.report.answers.keys().copied().filter(move |node| !has_stored(node))
    }

    /// The failure to report on timeout.
    pub(super) fn on_deadline(&self) -> Error {
        probe("coordinator: a write times out");
        let stored = self.stored();
        let required = self.report.required;
        let mut others = self.refusals();
        others.push(format!("no response from {}", join(&self.report.silent())));
        let others = others.join("; ");
        Error::unknown(
            ErrorCode::Timeout,
            format!(
                "timed out: {stored} of {required} replicas stored the write; {others}; read the key to find out \
                 whether it was applied"
            ),
        )
        .with_cause(self.cause())
    }

    /// Aborts the attempt because a replica is in a newer epoch. The failure is reported only if this node does not learn that epoch.
    pub(super) fn on_newer_epoch(&mut self, epoch: u64) -> Error {
        self.newer_epoch = Some(epoch);
        let stored = self.stored();
        let required = self.report.required;
        let reason = format!(
            "{stored} of {required} replicas stored the write before epoch {epoch} began; read the key to find out \
             whether it was applied"
        );
        Error::unknown(ErrorCode::Unavailable, reason)
    }

    /// The number of acknowledgements from serving replicas that count toward the quorum.
    fn stored(&self) -> usize {
        let counts = |node: NodeId| self.counted.serves(node) && self.counted.counts(node);
        self.answered.iter().filter(|(node, answer)| answer.is_stored() && counts(**node)).count()
    }

    /// One message for each response that did not count.
    fn refusals(&self) -> Vec<String> {
        let refusal = |(node, answer): (&NodeId, &WriteAnswer)| match answer.said.refusal_message() {
            Some(reason) => Some(super::refusal_by(*node, reason)),
            _ if !self.counted.serves(*node) => {
                Some(format!("{node} stored the write, but is being rebuilt and does not count toward the quorum"))
            }
            _ => None,
        };
        self.answered.iter().filter_map(refusal).collect()
    }

    fn cause(&self) -> Option<Cause> {
        self.answered.values().filter_map(|answer| answer.cause).max()
    }

    fn refused(&self, stored: usize) -> Error {
        let reasons = self.refusals().join("; ");
        let reason = format!("{stored} of {} replicas stored the write; {reasons}", self.report.required);
        if !self.answered.values().any(|answer| answer.is_stored() || answer.may_have_applied) {
            Error::not_applied(ErrorCode::Unavailable, reason).with_cause(self.cause())
        } else {
            probe("coordinator: a refused write may have been applied");
            Error::unknown(ErrorCode::Unavailable, reason).with_cause(self.cause())
        }
    }
}

pub(crate) fn join(nodes: &[NodeId]) -> String {
    let names: Vec<String> = nodes.iter().map(NodeId::to_string).collect();
    names.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::Level;
    use crate::replica_set::NewDisk;
    use crate::ring::{PartitionId, Placement};

    fn operation(required: usize) -> WriteOperation {
        let replicas = [NodeId(1), NodeId(2), NodeId(3)];
        let report = ConsistencyReport::new(NodeId(1), Level::Number(required as u8), required, &replicas);
        let placement = Placement::new(1, &replicas, 3, 8).unwrap();
        WriteOperation::new(report, placement.configuration(PartitionId(0)))
    }

    fn applied() -> WriteAnswer {
        WriteAnswer { said: Said::Applied, cause: None, may_have_applied: true }
    }

    fn refused(may_have_applied: bool) -> WriteAnswer {
        WriteAnswer { said: Said::Refused("no".to_string()), cause: None, may_have_applied }
    }

    #[test]
    fn a_write_is_done_with_the_answer_that_fills_its_level() {
        let mut write = operation(2);
        assert_eq!(write.on_answer(NodeId(3), applied(), 5), None);
        assert_eq!(write.on_answer(NodeId(1), applied(), 6), Some(Ok(())));
    }

    #[test]
    fn a_rebuilding_replica_does_not_count_toward_the_write_quorum() {
        let mut write = operation(2);
        let filling = BTreeMap::from([(NodeId(1), NewDisk { disk: 9, instead_of: 1 })]);
        let placement = Placement::new(1, &[NodeId(1), NodeId(2), NodeId(3)], 3, 8).unwrap().with_new_disks(filling);
        write.counted = placement.configuration(PartitionId(0)).into();
        assert_eq!(write.on_answer(NodeId(1), applied(), 5), None);
        assert_eq!(write.on_answer(NodeId(2), applied(), 5), None);
        assert_eq!(write.on_answer(NodeId(3), applied(), 6), Some(Ok(())));
    }

    #[test]
    fn an_answer_that_arrives_twice_counts_once() {
        let mut write = operation(2);
        assert_eq!(write.on_answer(NodeId(3), applied(), 5), None);
        assert_eq!(write.on_answer(NodeId(3), applied(), 6), None);
    }

    #[test]
    fn an_answer_from_a_node_that_was_not_asked_counts_nothing() {
        let mut write = operation(1);
        assert_eq!(write.on_answer(NodeId(9), applied(), 5), None);
    }

    #[test]
    fn only_when_every_replica_refused_and_none_may_have_stored_it_is_it_certainly_not_applied() {
        let decide = |answers: [WriteAnswer; 3]| {
            let mut write = operation(2);
            let mut decision = None;
            for (number, answer) in (1..).zip(answers) {
                decision = write.on_answer(NodeId(number), answer, 1);
            }
            decision.unwrap().unwrap_err().is_unknown()
        };
        assert!(!decide([refused(false), refused(false), refused(false)]));
        assert!(decide([refused(false), refused(true), refused(false)]));
        assert!(decide([refused(false), applied(), refused(false)]));
    }

    #[test]
    fn a_deadline_leaves_the_outcome_unknown_and_names_the_silent() {
        let mut write = operation(3);
        write.on_answer(NodeId(1), applied(), 5);
        let failure = write.on_deadline();
        assert!(failure.is_unknown());
        assert!(failure.message.contains("n2, n3"), "{}", failure.message);
    }

    #[test]
    fn losing_to_a_newer_version_counts_as_stored() {
        let mut write = operation(1);
        let newer = crate::versioning::Stamp { time: 1, node: NodeId(2) };
        let answer = WriteAnswer { said: Said::Superseded(newer), cause: None, may_have_applied: false };
        assert_eq!(write.on_answer(NodeId(2), answer, 5), Some(Ok(())));
    }
}
