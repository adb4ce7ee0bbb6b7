//! The consistency report of one operation: the replicas contacted, the time and version of each response, and the read repairs.
//!
//! The coordinator fills it in while the operation runs. Users (`stormglass get --report`) and the simulator read it to explain a result.

use std::collections::BTreeMap;

use stormglass_world::NodeId;

use super::Level;
use crate::versioning::Stamp;

/// A replica's response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Said {
    /// No response by the time the coordinator decided.
    Nothing,
    /// Read: the version that the replica holds, if any.
    Holds(Option<Stamp>),
    /// Write: stored.
    Applied,
    /// Write: superseded by this newer version.
    Superseded(Stamp),
    /// Rejected, with the reason.
    Refused(String),
}

/// One replica's part in an operation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Answer {
    /// The response.
    pub said: Said,
    /// Microseconds from the request's arrival at the coordinator to the response; `None` if there was no response.
    pub after_micros: Option<u64>,
    /// Whether the replica was repaired before the coordinator replied to the client.
    pub repaired: bool,
}

/// The report of one operation on one key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConsistencyReport {
    /// The requested consistency level.
    pub level: Level,
    /// The number of replicas that the level requires.
    pub required: usize,
    /// The coordinating node.
    pub coordinator: NodeId,
    /// Every replica that was asked.
    pub answers: BTreeMap<NodeId, Answer>,
    /// From the request's arrival to the decision, in microseconds.
    pub took_micros: u64,
}

impl Answer {
    /// Whether the replica responded without rejecting the request.
    pub fn has_answered(&self) -> bool {
        !matches!(self.said, Said::Nothing | Said::Refused(_))
    }
}

impl ConsistencyReport {
    /// The response that completed the quorum: its time in microseconds after the request's arrival, and its sender. `None` if too few
    /// replicas responded.
    pub fn decisive(&self) -> Option<(u64, NodeId)> {
        let answered = self.answers.iter().filter(|(_, answer)| answer.has_answered());
        let mut answered: Vec<(u64, NodeId)> =
            answered.filter_map(|(node, answer)| Some((answer.after_micros?, *node))).collect();
        answered.sort_unstable();
        answered.get(self.required.checked_sub(1)?).copied()
    }

    /// Creates a report with no responses from `replicas` yet.
    pub fn new(coordinator: NodeId, level: Level, required: usize, replicas: &[NodeId]) -> Self {
        let mut report = Self { level, required, coordinator, answers: BTreeMap::new(), took_micros: 0 };
        report.await_answers(replicas);
        report
    }

    /// Forgets the responses of these replicas.
    pub fn await_answers(&mut self, replicas: &[NodeId]) {
        let silent = Answer { said: Said::Nothing, after_micros: None, repaired: false };
        self.answers.extend(replicas.iter().map(|replica| (*replica, silent.clone())));
    }

    /// Records the first response of `node`. Later ones are ignored.
    pub fn note(&mut self, node: NodeId, said: Said, after_micros: u64) {
        if let Some(answer) = self.answers.get_mut(&node)
            && answer.said == Said::Nothing
        {
            answer.said = said;
            answer.after_micros = Some(after_micros);
        }
    }

    pub fn note_repaired(&mut self, node: NodeId) {
        if let Some(answer) = self.answers.get_mut(&node) {
            answer.repaired = true;
        }
    }

    /// The replicas that did not respond.
    pub fn silent(&self) -> Vec<NodeId> {
        self.answers.iter().filter(|(_, answer)| answer.said == Said::Nothing).map(|(node, _)| *node).collect()
    }

    /// The replicas that were repaired before the reply.
    pub fn repaired(&self) -> Vec<NodeId> {
        self.answers.iter().filter(|(_, answer)| answer.repaired).map(|(node, _)| *node).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_response_of_a_replica_is_kept() {
        let mut report = ConsistencyReport::new(NodeId(1), Level::Quorum, 2, &[NodeId(1)]);
        report.note(NodeId(1), Said::Applied, 10);
        report.note(NodeId(1), Said::Refused("late duplicate".to_string()), 20);
        assert_eq!(report.answers[&NodeId(1)].said, Said::Applied);
    }
}
