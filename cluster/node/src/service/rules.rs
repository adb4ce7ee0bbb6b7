//! The permission that each request needs, and whether it is audited.
//!
//! No match here has a wildcard arm for a request, so a new one does not compile without its rule.

use super::router::Request;
use crate::access::{Need, Token};
use crate::api::RegisterOperation;
use crate::backup::BackupRequest;
use crate::metadata::command::{self as metadata, Command};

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
                metadata::Request::Bootstrap(_) | metadata::Request::Rejoin { .. } => ("bootstrap", Need::ClusterAdmin),
                metadata::Request::Recover => ("recover", Need::ClusterAdmin),
                metadata::Request::Transfer { .. } => ("transfer_leadership", Need::ClusterAdmin),
                metadata::Request::Change(command) => {
                    return check(&describe(command).name, command.keyspace().map_or(Need::ClusterAdmin, Need::Admin));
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
                metadata::Request::Bootstrap(_) | metadata::Request::Rejoin { .. } | metadata::Request::Recover => {
                    (String::new(), false)
                }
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

/// Names a command as the log does, with the names among its fields. Other fields may hold users' values.
fn describe(command: &Command) -> Action {
    let encoded = serde_json::to_value(command).expect("a command serializes to JSON");
    let tagged = encoded.as_object().and_then(|fields| fields.iter().next());
    let name = tagged.map_or_else(|| encoded.as_str().unwrap_or_default(), |(name, _)| name).to_string();
    let names = ["node", "keyspace", "name"].into_iter().filter_map(|field| tagged?.1[field].as_str());
    let mut target = names.map(|name| format!("{name:.255}")).collect::<Vec<_>>().join(" ");
    match command {
        Command::SetPrincipal { principal: Some(principal), .. } => {
            let tokens: Vec<&str> = principal.tokens.keys().map(|digest| Token::id(digest)).collect();
            target += &format!(": {}; tokens [{}]", principal.grants, tokens.join(", "));
        }
        Command::SetPrincipal { principal: None, .. } => target += ": dropped",
        _ => {}
    }
    Action { name, target, is_polled: false }
}
