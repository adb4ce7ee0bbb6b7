//! Says which request a frame holds, for the simulator's faults and diagrams.
//!
//! The match is exhaustive, so a new request does not compile until it has a name.

use bytes::Bytes;
use stormglass_model::documents::Modification;

use super::requests::{RegisterCommand, RegisterOperation, Request, Upkeep};
use crate::message::Message;

/// What a request does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestClass {
    Get,
    Put,
    Delete,
    Scan,
    Transaction,
    Feed,
    /// Asks about one node, or starts its repair or its backup.
    Status,
    /// Concerns the metadata or the whole cluster.
    Administration,
}

/// The class and the name of the request in a frame; `None` for any other frame.
pub fn describe_request(frame: &Bytes) -> Option<(RequestClass, &'static str)> {
    use RequestClass::{Administration, Delete, Feed, Get, Put, Scan, Status, Transaction};
    let (_, Message::Request(encoded)) = Message::decode(frame.clone()).ok()? else { return None };
    let (request, _) = Request::decode(encoded).ok()?;
    Some(match request {
        Request::Get(_) => (Get, "get"),
        Request::GetBatch(_) => (Get, "batch get"),
        Request::Put(put) if put.options().expiry.is_some() => (Put, "put with a TTL"),
        Request::Put(_) => (Put, "put"),
        Request::PutBatch(_) | Request::WriteBatch(_) => (Put, "batch write"),
        Request::Change(_) => (Put, "compare-and-set"),
        Request::Delete(_) => (Delete, "delete"),
        Request::Register(request) => describe_command(&request.command),
        Request::Scan(scan) if scan.query.is_some() => (Scan, "query"),
        Request::ReadPage(page) if page.query.is_some() => (Scan, "query"),
        Request::Scan(_) | Request::ReadPage(_) => (Scan, "scan"),
        Request::Cells(_) => (Scan, "cell read"),
        Request::Transact(_) => (Transaction, "transaction"),
        Request::AwaitTransaction(_) => (Transaction, "wait for a transaction"),
        Request::ReadFeed(_) => (Feed, "feed read"),
        Request::NodeStatus(_) => (Status, "node status"),
        Request::IndexStatus(_) => (Status, "index status"),
        Request::SystemTable(_) => (Status, "system table read"),
        Request::Hot(_) => (Status, "hot keys"),
        Request::Repair(_) => (Status, "repair"),
        Request::NodeBackup(_) => (Status, "node backup"),
        Request::Metadata(_) => (Administration, "metadata request"),
        Request::MigrationReport(_) => (Administration, "migration report"),
        Request::BuildStatus(_) => (Administration, "build status"),
        Request::ClusterBackup(_) => (Administration, "cluster backup"),
        Request::BackupHold(_) => (Administration, "backup hold"),
        Request::Maintenance(_) => (Administration, "maintenance"),
        Request::ExchangeMarks(_) => (Administration, "rollback check"),
    })
}

fn describe_command(command: &RegisterCommand) -> (RequestClass, &'static str) {
    use RequestClass::{Delete, Feed, Get, Put, Transaction};
    match &command.operation {
        _ if command.staging.is_some() => (Transaction, "transaction intent"),
        RegisterOperation::Read => (Get, "get"),
        RegisterOperation::Write(Some(_)) if command.options.expiry.is_some() => (Put, "put with a TTL"),
        RegisterOperation::Write(_) if command.condition.is_some() => (Put, "compare-and-set"),
        RegisterOperation::Write(Some(_)) => (Put, "put"),
        RegisterOperation::Write(None) => (Delete, "delete"),
        RegisterOperation::Modify(Modification::Patch(_)) => (Put, "patch"),
        RegisterOperation::Modify(Modification::Increment { .. }) => (Put, "increment"),
        RegisterOperation::ChangeItem(..) => (Put, "item change"),
        RegisterOperation::Upkeep(Upkeep::Resolve(_)) => (Transaction, "intent resolution"),
        RegisterOperation::Upkeep(Upkeep::Rewrite) => (Put, "rewrite"),
        RegisterOperation::Upkeep(Upkeep::ReadOutbox(_)) => (Feed, "outbox read"),
        RegisterOperation::Upkeep(Upkeep::Trim(_)) => (Feed, "outbox trim"),
    }
}
