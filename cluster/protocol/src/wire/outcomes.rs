//! Consistency reports and the refusals of replicas, to and from their payloads.
//! A refusal travels as a kind and a text, from which the receiver reads its code.

use std::collections::BTreeMap;

use stormglass_model::outcome::{Answer, ConsistencyReport, Error, FailureKind, Level, Outcome, Said};
use stormglass_model::versioning::Stamp;
use stormglass_world::NodeId;

use super::{Asked, EncodedRefusal, Report, Version};

impl EncodedRefusal {
    pub(crate) fn of(error: &Error) -> Self {
        Self { certainly_not_applied: !error.is_unknown(), kind: error.kind.to_wire(), reason: error.to_reason() }
    }

    pub(crate) fn into_error(self) -> Error {
        let outcome = if self.certainly_not_applied { Outcome::NotApplied } else { Outcome::Unknown };
        Error::of_parts(outcome, FailureKind::from_wire(self.kind), &self.reason)
    }
}

impl Report {
    pub(crate) fn of(report: &ConsistencyReport) -> Self {
        let asked = report.answers.iter().map(|(node, answer)| {
            let (said, version, reason) = match &answer.said {
                Said::Nothing => (0, None, String::new()),
                Said::Holds(version) => (1, *version, String::new()),
                Said::Applied => (2, None, String::new()),
                Said::Superseded(version) => (3, Some(*version), String::new()),
                Said::Refused(reason) => (4, None, reason.clone()),
            };
            Asked {
                node: u32::from(node.0),
                after_micros: answer.after_micros,
                said,
                version: version.map(Version::from),
                repaired: answer.repaired,
                reason,
            }
        });
        Self {
            level: report.level.to_wire(),
            required: report.required as u32,
            coordinator: u32::from(report.coordinator.0),
            asked: asked.collect(),
            took_micros: report.took_micros,
        }
    }

    /// `None` if a field is out of range.
    pub(crate) fn to_report(&self) -> Option<ConsistencyReport> {
        let mut answers = BTreeMap::new();
        for asked in &self.asked {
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
        Some(ConsistencyReport {
            level: Level::from_wire(self.level).ok()?,
            required: self.required as usize,
            coordinator: NodeId(u16::try_from(self.coordinator).ok()?),
            answers,
            took_micros: self.took_micros,
        })
    }
}

#[cfg(test)]
mod tests {
    use stormglass_model::outcome::ErrorCode;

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
        assert_eq!(Report::of(&report).to_report(), Some(report.clone()));
        assert_eq!(report.silent(), [NodeId(5)]);
        assert_eq!(report.repaired(), [NodeId(4)]);
    }

    #[test]
    fn every_error_survives_the_wire() {
        for code in ErrorCode::ALL {
            let recoded = Error::not_applied(ErrorCode::Unavailable, "why").with_code(*code);
            for error in
                [Error::not_applied(*code, "why"), Error::unknown(*code, "why"), Error::invalid(*code, "why"), recoded]
            {
                assert_eq!(EncodedRefusal::of(&error).into_error(), error);
            }
        }
        let sent = EncodedRefusal::of(&Error::not_applied(ErrorCode::KeyspaceNotFound, "gone"));
        assert_eq!((sent.kind, sent.reason.as_str()), (FailureKind::Refused.to_wire(), "gone [keyspace_not_found]"));
    }

    #[test]
    fn text_in_a_message_cannot_set_the_code() {
        let error = Error::invalid_request("unknown table x [overloaded]");
        assert_eq!(EncodedRefusal::of(&error).into_error().code, ErrorCode::InvalidRequest);
    }

    #[test]
    fn a_missing_or_unknown_code_falls_back_to_the_kind() {
        for reason in ["why", "why [added_later]"] {
            let kind = FailureKind::Timeout.to_wire();
            let error = EncodedRefusal { certainly_not_applied: false, kind, reason: reason.to_string() }.into_error();
            assert_eq!((error.code, error.message.as_str()), (ErrorCode::Timeout, reason));
        }
    }
}
