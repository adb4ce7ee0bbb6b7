//! The permission that each request needs, and how it is admitted.
//! The match for permissions has no wildcard arm, so a new request does not compile without one.

use super::audit::command_action;
use crate::access::Need;
use crate::api::{RegisterRequest, Request};
use crate::flow::Class;
use crate::metadata::{self, is_internal};
use crate::outcome::{Error, ErrorCode};

/// Calls `check` with the request's name and what it needs.
pub(super) fn with_rule<T>(request: &Request, check: impl FnOnce(&str, Need<'_>) -> T) -> T {
    let (name, need) = match request {
        Request::Get(get) => ("get", Need::Read(&get.keyspace)),
        Request::Scan(scan) => ("scan", Need::Read(&scan.keyspace)),
        Request::ReadPage(page) => ("scan", Need::Read(&page.keyspace)),
        Request::Cells(cells) => ("get_cells", Need::Read(&cells.keyspace)),
        Request::GetBatch(batch) => ("get_batch", Need::Read(&batch.keyspace)),
        Request::Put(put) => ("put", Need::Write(&put.message.keyspace)),
        Request::Delete(delete) => ("delete", Need::Write(&delete.keyspace)),
        Request::PutBatch(batch) => ("put_batch", Need::Write(&batch.keyspace)),
        Request::WriteBatch(batch) if batch.items.iter().all(|item| item.condition.is_none()) => {
            ("put_batch", Need::Write(&batch.keyspace))
        }
        Request::WriteBatch(batch) => ("put_batch", Need::ReadWrite(&batch.keyspace)),
        Request::Change(change) if change.condition.is_none() && change.shape.is_none() => {
            ("change", Need::Write(&change.keyspace))
        }
        Request::Change(change) => ("change", Need::ReadWrite(&change.keyspace)),
        Request::Register(request) => (if request.command.is_write() { "change" } else { "get" }, need(request, false)),
        // See `item_needs`.
        Request::Transact(_) => ("transact", Need::Authentication),
        Request::ReadFeed(read) => ("read_feed", Need::Read(&read.keyspace)),
        // It lists the keys of duplicates, which its handler hides if need be.
        Request::BuildStatus(status) => ("build_status", Need::Describe(&status.keyspace)),
        Request::IndexStatus(status) => ("index_status", Need::Describe(&status.keyspace)),
        // It lists the keys of unconverted documents, which its handler hides if need be.
        Request::MigrationReport(report) => ("migration_report", Need::Describe(&report.keyspace)),
        Request::NodeStatus(_) => ("status", Need::Monitor),
        Request::Hot(_) => ("hot_keys", Need::Monitor),
        Request::SystemTable(table) => ("system_table", Need::of_table(&table.table, &table.keyspace)),
        Request::Repair(repair) if !repair.begin => ("repair_status", Need::Monitor),
        Request::NodeBackup(backup) if backup.number == 0 => ("backup_status", Need::Monitor),
        Request::Repair(_) => ("repair", Need::ClusterAdmin),
        Request::NodeBackup(_) | Request::ClusterBackup(_) => ("backup", Need::ClusterAdmin),
        Request::ExchangeMarks(_) => ("exchange_marks", Need::ClusterAdmin),
        Request::AwaitTransaction(_) => ("await_transaction", Need::ClusterAdmin),
        Request::BackupHold(_) => ("backup_hold", Need::ClusterAdmin),
        Request::Maintenance(_) => ("maintenance", Need::ClusterAdmin),
        Request::Metadata(request) => match &**request {
            metadata::Request::Status => ("metadata_status", Need::Authentication),
            metadata::Request::Read { prefix, .. } => ("read_metadata", Need::of_prefix(prefix)),
            metadata::Request::Bootstrap(_) | metadata::Request::Rejoin { .. } => ("bootstrap", Need::ClusterAdmin),
            metadata::Request::Recover | metadata::Request::CheckRecovery => ("recover", Need::ClusterAdmin),
            metadata::Request::Transfer { .. } => ("transfer_leadership", Need::ClusterAdmin),
            metadata::Request::Change(command) => {
                return check(
                    &command_action(command).name,
                    command.keyspace().map_or(Need::ClusterAdmin, Need::Admin),
                );
            }
        },
    };
    check(name, need)
}

/// What each key of a transaction needs.
pub(super) fn item_needs(request: &Request) -> impl Iterator<Item = Need<'_>> {
    let transaction = if let Request::Transact(request) = request { Some(request) } else { None };
    transaction.into_iter().flat_map(|request| request.items.iter().map(|item| need(item, request.returns_values)))
}

/// To a client, the internal keyspaces do not exist.
pub(super) fn check_no_internal_keyspace(request: &Request) -> Result<(), Error> {
    let own = request.operation().keyspace;
    match item_needs(request).map(Need::keyspace).chain([own]).find(|name| is_internal(name)) {
        Some(name) => {
            Err(Error::invalid(ErrorCode::KeyspaceNotFound, format!("keyspace `{name:.255}` does not exist")))
        }
        None => Ok(()),
    }
}

pub(super) fn class(request: &Request) -> Class {
    match request {
        // Requests that hold slots wait for these.
        Request::AwaitTransaction(_) | Request::BackupHold(_) => Class::Status,
        Request::NodeStatus(_) | Request::IndexStatus(_) | Request::SystemTable(_) | Request::ExchangeMarks(_) => {
            Class::Status
        }
        Request::Hot(_)
        | Request::Repair(_)
        | Request::NodeBackup(_)
        | Request::ClusterBackup(_)
        | Request::Maintenance(_) => Class::Control,
        _ => Class::Limited,
    }
}

fn need(RegisterRequest { keyspace, command, .. }: &RegisterRequest, returns_values: bool) -> Need<'_> {
    match (command.is_write(), returns_values || command.reveals_value()) {
        (false, _) => Need::Read(keyspace),
        (true, false) => Need::Write(keyspace),
        (true, true) => Need::ReadWrite(keyspace),
    }
}
