//! The consistency report of one operation: the replicas contacted, the time and version of each response, and the read repairs.
//!
//! The coordinator fills it in while the operation runs. Users (`stormglass get --report`) and the simulator read it to explain a result.

use std::collections::BTreeMap;

use stormglass_model::versioning::Stamp;
use stormglass_world::NodeId;

use super::Level;
use crate::wire;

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
    #[doc(hidden)]
    pub fn await_answers(&mut self, replicas: &[NodeId]) {
        let silent = Answer { said: Said::Nothing, after_micros: None, repaired: false };
        self.answers.extend(replicas.iter().map(|replica| (*replica, silent.clone())));
    }

    /// Records the first response of `node`. Later ones are ignored.
    #[doc(hidden)]
    pub fn note(&mut self, node: NodeId, said: Said, after_micros: u64) {
        if let Some(answer) = self.answers.get_mut(&node)
            && answer.said == Said::Nothing
        {
            answer.said = said;
            answer.after_micros = Some(after_micros);
        }
    }

    #[doc(hidden)]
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

    /// Converts to the wire format.
    pub fn to_wire(&self) -> wire::Report {
        let asked = self.answers.iter().map(|(node, answer)| {
            let (said, version, reason) = match &answer.said {
                Said::Nothing => (0, None, String::new()),
                Said::Holds(version) => (1, *version, String::new()),
                Said::Applied => (2, None, String::new()),
                Said::Superseded(version) => (3, Some(*version), String::new()),
                Said::Refused(reason) => (4, None, reason.clone()),
            };
            wire::Asked {
                node: u32::from(node.0),
                after_micros: answer.after_micros,
                said,
                version: version.map(wire::Version::from),
                repaired: answer.repaired,
                reason,
            }
        });
        wire::Report {
            level: self.level.to_wire(),
            required: self.required as u32,
            coordinator: u32::from(self.coordinator.0),
            asked: asked.collect(),
            took_micros: self.took_micros,
        }
    }

    /// Converts from the wire format; `None` if a field is out of range.
    pub fn from_wire(report: &wire::Report) -> Option<Self> {
        let mut answers = BTreeMap::new();
        for asked in &report.asked {
            let version = asked.version.map(Stamp::try_from).transpose().ok()?;
            let said = match asked.said {
                0 => Said::Nothing,
                1 => Said::Holds(version),
                2 => Said::Applied,
                3 => Said::Superseded(version?),
                4 => Said::Refused(asked.reason.clone()),
                _ => return None,
            };
            let node = NodeId(u16::try_from(asked.node).ok()?);
            answers.insert(node, Answer { said, after_micros: asked.after_micros, repaired: asked.repaired });
        }
        Some(Self {
            level: Level::from_wire(report.level).ok()?,
            required: report.required as usize,
            coordinator: NodeId(u16::try_from(report.coordinator).ok()?),
            answers,
            took_micros: report.took_micros,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_survives_the_wire() {
        let nodes: Vec<NodeId> = (1..=5).map(NodeId).collect();
        let stamp = Stamp { time: 9 << 12, node: NodeId(2) };
        let mut report = ConsistencyReport::new(NodeId(1), Level::Quorum, 2, &nodes);
        report.note(NodeId(1), Said::Holds(Some(stamp)), 120);
        report.note(NodeId(2), Said::Superseded(stamp), 80);
        report.note(NodeId(3), Said::Refused("poisoned".to_string()), 81);
        report.note(NodeId(4), Said::Applied, 90);
        report.note_repaired(NodeId(4));
        assert_eq!(ConsistencyReport::from_wire(&report.to_wire()), Some(report.clone()));
        assert_eq!(report.silent(), [NodeId(5)]);
        assert_eq!(report.repaired(), [NodeId(4)]);
    }

    #[test]
    fn the_first_response_of_a_replica_is_kept() {
        let mut report = ConsistencyReport::new(NodeId(1), Level::Quorum, 2, &[NodeId(1)]);
        report.note(NodeId(1), Said::Applied, 10);
        report.note(NodeId(1), Said::Refused("late duplicate".to_string()), 20);
        assert_eq!(report.answers[&NodeId(1)].said, Said::Applied);
    }
}
