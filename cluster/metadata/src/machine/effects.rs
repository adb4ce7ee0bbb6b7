//! Classifies commands by what they change.
//! The state machine decides by it which checks and caches concern a command.

use super::command::Command;

/// Whether a command can change what [`Metadata`] caches for requests: the placement, the keyspaces or the principals.
pub(super) fn affects_requests(command: &Command) -> bool {
    !matches!(
        command,
        Command::AddNode { .. }
            | Command::DrainNode { .. }
            | Command::ResumeNode { .. }
            | Command::MoveNode { .. }
            | Command::KnowDisk { .. }
            | Command::DiskStarted { .. }
            | Command::Weigh { .. }
            | Command::Balance(_)
            | Command::Rules { .. }
            | Command::UpgradeOffline
            | Command::Set { .. }
            | Command::OpenGate { .. }
            | Command::Compare { .. }
    )
}

/// Whether a command is rejected once the metadata has reached its size limit.
pub(super) fn adds_data(command: &Command) -> bool {
    matches!(
        command,
        Command::AddNode { .. }
            | Command::AddNodeInZone { .. }
            | Command::CreateKeyspace { .. }
            | Command::CreateKeyspaceOfKind { .. }
            | Command::AlterFamilies { at_micros: None, .. }
            | Command::CreateIndex { .. }
            | Command::DefineTable { .. }
            | Command::SetSchema { schema: Some(_), .. }
            | Command::Set { value: Some(_), .. }
    )
}

/// Whether a command that changes no cache can change the replication factor that transaction records should have.
pub(super) fn places_records(command: &Command) -> bool {
    matches!(
        command,
        Command::DrainNode { .. } | Command::ResumeNode { .. } | Command::Rules { .. } | Command::UpgradeOffline
    )
}
