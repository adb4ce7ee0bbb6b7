//! The permission that each request needs, and whether it is audited.
//!
//! No match here has a wildcard arm for a request or a command, so a new one does not compile without its rule.

use super::router::Request;
use crate::access::{Need, Token};
use crate::api::RegisterOperation;
use crate::backup::BackupRequest;
use crate::metadata::{self, Command, Extension};

/// An administrative action, for the audit log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Action {
    pub(super) name: String,
    pub(super) target: String,
    /// Whether the client repeats the request to poll, so that only the first is recorded.
    pub(super) is_polled: bool,
}

impl Request {
    /// Calls `check` with the request's name and what it needs.
    pub(super) fn with_rule<T>(&self, check: impl FnOnce(&str, Need<'_>) -> T) -> T {
        let (name, need) = match self {
            Self::Get(get) => ("get", Need::Read(&get.keyspace)),
            Self::Scan(scan) => ("scan", Need::Read(&scan.keyspace)),
            Self::Cells(cells) => ("get_cells", Need::Read(&cells.keyspace)),
            Self::GetBatch(batch) => ("get_batch", Need::Read(&batch.keyspace)),
            Self::Put(put) => ("put", Need::Write(&put.message.keyspace)),
            Self::Delete(delete) => ("delete", Need::Write(&delete.keyspace)),
            Self::PutBatch(batch) => ("put_batch", Need::Write(&batch.keyspace)),
            Self::Change(change) if change.condition.is_none() && change.shape.is_none() => {
                ("change", Need::Write(&change.keyspace))
            }
            Self::Change(change) => ("change", Need::ReadWrite(&change.keyspace)),
            Self::Register(request) => {
                let (keyspace, command) = (&request.keyspace, &request.command);
                let is_conditional = command.condition.is_some() || command.revision.is_some();
                match command.operation {
                    RegisterOperation::Read => ("get", Need::Read(keyspace)),
                    RegisterOperation::Write(_) if !is_conditional => ("change", Need::Write(keyspace)),
                    RegisterOperation::Write(_) | RegisterOperation::Modify(_) => ("change", Need::ReadWrite(keyspace)),
                }
            }
            Self::IndexStatus(status) => ("index_status", Need::Describe(&status.keyspace)),
            // It lists the keys of unconverted documents, which its handler hides if need be.
            Self::MigrationReport(report) => ("migration_report", Need::Describe(&report.migration_report)),
            Self::NodeStatus(_) => ("status", Need::Monitor),
            Self::Hot(_) => ("hot_keys", Need::Monitor),
            Self::SystemTable(table) => ("system_table", Need::of_table(&table.table, &table.keyspace)),
            Self::Repair(repair) if !repair.begin => ("repair_status", Need::Monitor),
            Self::NodeBackup(backup) if backup.number == 0 => ("backup_status", Need::Monitor),
            Self::Repair(_) => ("repair", Need::ClusterAdmin),
            Self::NodeBackup(_) | Self::ClusterBackup(_) => ("backup", Need::ClusterAdmin),
            Self::Maintenance(_) => ("maintenance", Need::ClusterAdmin),
            Self::Metadata(request) => match &**request {
                metadata::Request::Status => ("metadata_status", Need::Authentication),
                metadata::Request::Read { prefix, .. } => ("read_metadata", Need::of_prefix(prefix)),
                metadata::Request::Found(_) => ("bootstrap", Need::ClusterAdmin),
                metadata::Request::Recover => ("recover", Need::ClusterAdmin),
                metadata::Request::Transfer { .. } => ("transfer_leadership", Need::ClusterAdmin),
                metadata::Request::Change(command) => {
                    let extension = command.extension();
                    let keyspace = extension.as_ref().map_or_else(|| keyspace_of(command), keyspace_of_extension);
                    return check(&describe(command).name, keyspace.map_or(Need::ClusterAdmin, Need::Admin));
                }
            },
        };
        check(name, need)
    }

    /// `Some` for a request that changes the cluster or starts maintenance.
    pub(super) fn action(&self) -> Option<Action> {
        let (target, is_polled) = match self {
            Self::Metadata(request) => match &**request {
                metadata::Request::Change(command) => return Some(describe(command)),
                metadata::Request::Status | metadata::Request::Read { .. } => return None,
                metadata::Request::Transfer { to } => (to.to_string(), false),
                metadata::Request::Found(_) | metadata::Request::Recover => (String::new(), false),
            },
            Self::ClusterBackup(backup) if matches!(**backup, BackupRequest::Checkpoint { .. }) => {
                (format!("{:016x}", backup.id()), true)
            }
            Self::NodeBackup(backup) if backup.number != 0 => (backup.number.to_string(), false),
            Self::Maintenance(request) => (format!("{:?} {:016x}", request.maintenance, request.id), true),
            Self::Repair(repair) if repair.begin => (String::new(), false),
            _ => return None,
        };
        Some(Action { name: self.with_rule(|name, _| name.to_string()), target, is_polled })
    }
}

/// The keyspace whose administrators may run a command; `None` if it concerns the cluster.
fn keyspace_of(command: &Command) -> Option<&str> {
    match command {
        Command::CreateKeyspace { name, .. }
        | Command::CreateKeyspaceOfKind { name, .. }
        | Command::AlterKeyspace { name, .. }
        | Command::DropKeyspace { name } => Some(name),
        Command::AlterFamilies { keyspace, .. }
        | Command::CreateIndex { keyspace, .. }
        | Command::DropIndex { keyspace, .. }
        | Command::SetSchema { keyspace, .. }
        | Command::Migrate { keyspace, .. } => Some(keyspace),
        Command::AddNode { .. }
        | Command::AddNodeInZone { .. }
        | Command::SetZone { .. }
        | Command::DrainNode { .. }
        | Command::ResumeNode { .. }
        | Command::RemoveNode { .. }
        | Command::KnowDisk { .. }
        | Command::ReplaceDisk { .. }
        | Command::MoveNode { .. }
        | Command::DiskStarted { .. }
        | Command::DiskFilled { .. }
        | Command::Weigh { .. }
        | Command::Balance(_)
        | Command::MovePartitions { .. }
        | Command::PartitionsFilled { .. }
        | Command::GiveUpMoving
        | Command::AcceptLoss { .. }
        | Command::Rules { .. }
        | Command::Place { .. }
        | Command::Set { .. }
        | Command::OpenGate { .. }
        | Command::Compare { .. } => None,
    }
}

fn keyspace_of_extension(extension: &Extension) -> Option<&str> {
    match extension {
        // The default keyspace's replication factor is the cluster's.
        Extension::SetReplication { keyspace, .. } => Some(keyspace.as_str()).filter(|name| !name.is_empty()),
        Extension::Truncate { keyspace }
        | Extension::ReleaseName { keyspace, .. }
        | Extension::AlterFamilies { keyspace, .. }
        | Extension::CreateKeyspace { name: keyspace, .. } => Some(keyspace),
        Extension::DiskFilled { .. }
        | Extension::PartitionsFilled { .. }
        | Extension::CaughtUp { .. }
        | Extension::Resize { .. }
        | Extension::SetPrincipal { .. } => None,
    }
}

/// Names a command as the log does, with the names among its fields. Other fields may hold users' values.
fn describe(command: &Command) -> Action {
    let extension = command.extension();
    let encoded = extension.as_ref().map_or_else(|| serde_json::to_value(command), serde_json::to_value);
    let encoded = encoded.expect("a command serializes to JSON");
    let tagged = encoded.as_object().and_then(|fields| fields.iter().next());
    let name = tagged.map_or_else(|| encoded.as_str().unwrap_or_default(), |(name, _)| name).to_string();
    let names = ["node", "keyspace", "name"].into_iter().filter_map(|field| tagged?.1[field].as_str());
    let mut target = names.map(|name| format!("{name:.255}")).collect::<Vec<_>>().join(" ");
    match extension {
        Some(Extension::SetPrincipal { principal: Some(principal), .. }) => {
            let tokens: Vec<&str> = principal.tokens.keys().map(|digest| Token::id(digest)).collect();
            target += &format!(": {}; tokens [{}]", principal.grants, tokens.join(", "));
        }
        Some(Extension::SetPrincipal { principal: None, .. }) => target += ": dropped",
        _ => {}
    }
    Action { name, target, is_polled: false }
}
