//! The error codes of rejected commands.
//! Codes are derived on each node and never stored.

use stormglass_model::outcome::{Error, ErrorCode};

use super::command::Command;
use super::outcome::{Reason, Refused};
use super::state::Metadata;

impl Refused {
    /// The stable code that the client's [`Error`] reports.
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::BadAddress(_)
            | Self::BadZone(_)
            | Self::BadWeight(_)
            | Self::BadPath(_)
            | Self::BadName
            | Self::BadChanges
            | Self::Placement(_)
            | Self::Layout(_)
            | Self::TooFewNodes(..)
            | Self::SiblingDocuments
            | Self::NoClockOrder
            | Self::CellsAreLww => ErrorCode::InvalidRequest,
            Self::BadLevel(_) => ErrorCode::InvalidConsistencyLevel,
            Self::TooLong => ErrorCode::ValueTooLarge,
            Self::NotWide(_)
            | Self::NotDocuments(_)
            | Self::NotLinearizable(_)
            | Self::ConflictIsFixed(_)
            | Self::ReplicationIsFixed { .. }
            | Self::OtherReplication { .. } => ErrorCode::UnsupportedOperation,
            Self::NoSuchKeyspace(_) => ErrorCode::KeyspaceNotFound,
            Self::NoSuchIndex(..) => ErrorCode::IndexNotFound,
            Self::NoSuchNode(_) | Self::NoSuchGate(_) => ErrorCode::NotFound,
            Self::NodeExists(..) | Self::AddressTaken(..) | Self::KeyspaceExists(_) | Self::IndexExists(..) => {
                ErrorCode::AlreadyExists
            }
            Self::OtherSetting { .. } => ErrorCode::ConditionFailed,
            Self::HoldsPartitions(..)
            | Self::OldCopy(_)
            | Self::ZoneIsFixed(..)
            | Self::StaysAnyway(_)
            | Self::DrainsAlready(_)
            | Self::TooFewLeft { .. }
            | Self::NotFilling(_)
            | Self::WouldMove { .. }
            | Self::MovesAlready
            | Self::NothingMoves
            | Self::KeyspaceWasRemoved(_)
            | Self::TooManyIndexes(_)
            | Self::MigrationIsOpen(_)
            | Self::NoMigration(_)
            | Self::IndexOnMigration(_)
            | Self::MigrationUnderIndex(_)
            | Self::Protected(_)
            | Self::Full => ErrorCode::InvalidState,
            Self::OtherAddress(_) | Self::OtherDisk(_) | Self::StalePlan { .. } | Self::GateClosed(_) => {
                ErrorCode::Conflict
            }
            Self::NoCluster => ErrorCode::NoCluster,
            Self::TooOld { .. } => ErrorCode::UpgradeRequired,
            // The next version is rejected only if a member does not support it.
            Self::OtherRules { asked, rules } if asked.checked_sub(*rules) == Some(1) => ErrorCode::UpgradeRequired,
            Self::OtherRules { .. } => ErrorCode::InvalidState,
        }
    }

    pub fn error(&self) -> Error {
        Error::not_applied(self.code(), self.to_string())
    }
}

impl Metadata {
    /// The answer to a retry, at log index `index`, of a command that was rejected for `reason`.
    pub(super) fn repeat_rejection(&self, index: u64, command: &Command, reason: &Reason) -> Error {
        let text = match reason {
            Reason::Code(refused) => return refused.error(),
            Reason::Words(text) => text,
        };
        // Stored text has no code, so a dry run recovers it. Copying the table is slow, but such retries are rare.
        match self.clone().change(index, command) {
            Err(refused) if [1, self.version()].iter().any(|rules| Reason::of(&refused, *rules) == *reason) => {
                refused.error()
            }
            // The metadata has changed since the first attempt.
            _ if matches!(command, Command::Set { expected: Some(_), .. }) => {
                Error::not_applied(ErrorCode::ConditionFailed, text)
            }
            _ => Error::not_applied(ErrorCode::Conflict, text),
        }
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;
    use crate::machine::records::{ExpectedSetting, Founding, Member};
    use crate::{Proposal, Rejection};

    fn metadata(version: u32) -> Metadata {
        let member = Member { address: "h:1".into(), disk: 1, speaks: 1, ..Member::default() };
        let bootstrap = Founding {
            cluster: 7,
            members: [(NodeId(1), member)].into(),
            replication: 1,
            partitions: 4,
            follows_nodes: false,
        };
        let mut metadata = Metadata::found(&bootstrap).unwrap();
        metadata.table.put("rules".to_string(), &version);
        metadata
    }

    fn proposal(client: u64, command: &Command) -> Proposal {
        Proposal { client, sequence: 1, since: 1, at_micros: 0, command: command.clone() }
    }

    fn rejected(metadata: &mut Metadata, index: u64, command: &Command) -> Error {
        let Err(Rejection::Refused(error)) = metadata.apply_entry(index, &proposal(5, command)) else {
            panic!("{command:?}")
        };
        error
    }

    fn set_if(expected: &str) -> Command {
        Command::Set { name: "x".into(), value: None, expected: Some(ExpectedSetting::Value(expected.into())) }
    }

    #[test]
    fn a_rejection_and_its_retry_report_the_same_code_at_every_cluster_version() {
        let add = |node, address: &str| Command::AddNode { node: NodeId(node), address: address.into() };
        let cases = [
            (add(1, "h:2"), ErrorCode::AlreadyExists),
            (add(2, "h [timeout]"), ErrorCode::InvalidRequest),
            (add(2, &"h".repeat(600)), ErrorCode::InvalidRequest),
            (Command::RemoveNode { node: NodeId(9) }, ErrorCode::NotFound),
            (Command::RemoveNode { node: NodeId(1) }, ErrorCode::InvalidState),
            (Command::DropKeyspace { name: "k".into() }, ErrorCode::KeyspaceNotFound),
            (Command::Place { after_epoch: 9, nodes: vec![], replication: 1 }, ErrorCode::Conflict),
            (Command::OpenGate { name: "wide".into() }, ErrorCode::UpgradeRequired),
            (set_if(&"v".repeat(600)), ErrorCode::ConditionFailed),
        ];
        for version in 1..=3 {
            for (command, code) in &cases {
                let mut metadata = metadata(version);
                let first = rejected(&mut metadata, 2, command);
                assert_eq!(
                    (first.code, first.kind, first.is_unknown()),
                    (*code, stormglass_model::outcome::FailureKind::Refused, false),
                    "{first}"
                );
                let hash = metadata.hash();
                assert_eq!((rejected(&mut metadata, 3, command), metadata.hash()), (first, hash));
            }
        }
    }

    #[test]
    fn a_retry_stays_rejected_after_its_precondition_becomes_true() {
        let cases = [
            (
                Command::RemoveNode { node: NodeId(2) },
                Command::AddNode { node: NodeId(2), address: "h:2".into() },
                ErrorCode::Conflict,
            ),
            (
                set_if("v"),
                Command::Set { name: "x".into(), value: Some("v".into()), expected: None },
                ErrorCode::ConditionFailed,
            ),
        ];
        for (command, enabling, code) in cases {
            let mut metadata = metadata(1);
            rejected(&mut metadata, 2, &command);
            metadata.apply_entry(3, &proposal(6, &enabling)).unwrap();
            let hash = metadata.hash();
            assert_eq!((rejected(&mut metadata, 4, &command).code, metadata.hash()), (code, hash));
        }
    }
}
