//! The table of requests: what each needs, how it is admitted, and which handler executes it.
//! The matches for permission and handler have no wildcard arm, so a new request does not compile without both.

use std::sync::Arc;

use engine::world::probe;

use super::Admission;
use super::admin::Admin;
use super::admission::Class;
use super::audit::command_action;
use super::backups::Backups;
use super::batch::Batches;
use super::data::DataService;
use super::follow_up::FollowUps;
use super::monitor::Monitor;
use super::statistics::RequestStatistics;
use super::transactions::TransactionService;
use crate::access::Need;
use crate::api::{Call, Handler, RegisterRequest, Reply, Request, Rpc};
use crate::context::{NodeContext, Outcome};
use crate::kinds::documents::Migrations;
use crate::metadata::{command, is_internal};
use crate::outcome::{Error, ErrorCode};
use crate::workers::WorkerStatus;
use crate::world::ClusterWorld;

impl Request {
    /// Calls `check` with the request's name and what it needs.
    pub(super) fn with_rule<T>(&self, check: impl FnOnce(&str, Need<'_>) -> T) -> T {
        let (name, need) = match self {
            Self::Get(get) => ("get", Need::Read(&get.keyspace)),
            Self::Scan(scan) => ("scan", Need::Read(&scan.keyspace)),
            Self::ReadPage(page) => ("scan", Need::Read(&page.keyspace)),
            Self::Cells(cells) => ("get_cells", Need::Read(&cells.keyspace)),
            Self::GetBatch(batch) => ("get_batch", Need::Read(&batch.keyspace)),
            Self::Put(put) => ("put", Need::Write(&put.message.keyspace)),
            Self::Delete(delete) => ("delete", Need::Write(&delete.keyspace)),
            Self::PutBatch(batch) => ("put_batch", Need::Write(&batch.keyspace)),
            Self::WriteBatch(batch) if batch.items.iter().all(|item| item.condition.is_none()) => {
                ("put_batch", Need::Write(&batch.keyspace))
            }
            Self::WriteBatch(batch) => ("put_batch", Need::ReadWrite(&batch.keyspace)),
            Self::Change(change) if change.condition.is_none() && change.shape.is_none() => {
                ("change", Need::Write(&change.keyspace))
            }
            Self::Change(change) => ("change", Need::ReadWrite(&change.keyspace)),
            Self::Register(request) => {
                (if request.command.is_write() { "change" } else { "get" }, need(request, false))
            }
            // See `item_needs`.
            Self::Transact(_) => ("transact", Need::Authentication),
            Self::ReadFeed(read) => ("read_feed", Need::Read(&read.keyspace)),
            // It lists the keys of duplicates, which its handler hides if need be.
            Self::BuildStatus(status) => ("build_status", Need::Describe(&status.keyspace)),
            Self::IndexStatus(status) => ("index_status", Need::Describe(&status.keyspace)),
            // It lists the keys of unconverted documents, which its handler hides if need be.
            Self::MigrationReport(report) => ("migration_report", Need::Describe(&report.keyspace)),
            Self::NodeStatus(_) => ("status", Need::Monitor),
            Self::Hot(_) => ("hot_keys", Need::Monitor),
            Self::SystemTable(table) => ("system_table", Need::of_table(&table.table, &table.keyspace)),
            Self::Repair(repair) if !repair.begin => ("repair_status", Need::Monitor),
            Self::NodeBackup(backup) if backup.number == 0 => ("backup_status", Need::Monitor),
            Self::Repair(_) => ("repair", Need::ClusterAdmin),
            Self::NodeBackup(_) | Self::ClusterBackup(_) => ("backup", Need::ClusterAdmin),
            Self::ExchangeMarks(_) => ("exchange_marks", Need::ClusterAdmin),
            Self::AwaitTransaction(_) => ("await_transaction", Need::ClusterAdmin),
            Self::BackupHold(_) => ("backup_hold", Need::ClusterAdmin),
            Self::Maintenance(_) => ("maintenance", Need::ClusterAdmin),
            Self::Metadata(request) => match &**request {
                command::Request::Status => ("metadata_status", Need::Authentication),
                command::Request::Read { prefix, .. } => ("read_metadata", Need::of_prefix(prefix)),
                command::Request::Bootstrap(_) | command::Request::Rejoin { .. } => ("bootstrap", Need::ClusterAdmin),
                command::Request::Recover | command::Request::CheckRecovery => ("recover", Need::ClusterAdmin),
                command::Request::Transfer { .. } => ("transfer_leadership", Need::ClusterAdmin),
                command::Request::Change(command) => {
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
    pub(super) fn item_needs(&self) -> impl Iterator<Item = Need<'_>> {
        let transaction = if let Self::Transact(request) = self { Some(request) } else { None };
        transaction.into_iter().flat_map(|request| request.items.iter().map(|item| need(item, request.returns_values)))
    }

    /// To a client, the internal keyspaces do not exist.
    pub(super) fn check_no_internal_keyspace(&self) -> Result<(), Error> {
        let own = self.operation().keyspace;
        match self.item_needs().map(Need::keyspace).chain([own]).find(|name| is_internal(name)) {
            Some(name) => {
                Err(Error::invalid(ErrorCode::KeyspaceNotFound, format!("keyspace `{name:.255}` does not exist")))
            }
            None => Ok(()),
        }
    }

    pub(super) fn class(&self) -> Class {
        match self {
            // Requests that hold slots wait for these.
            Self::AwaitTransaction(_) | Self::BackupHold(_) => Class::Status,
            Self::NodeStatus(_) | Self::IndexStatus(_) | Self::SystemTable(_) | Self::ExchangeMarks(_) => Class::Status,
            Self::Hot(_) | Self::Repair(_) | Self::NodeBackup(_) | Self::ClusterBackup(_) | Self::Maintenance(_) => {
                Class::Control
            }
            _ => Class::Limited,
        }
    }
}

fn need(RegisterRequest { keyspace, command, .. }: &RegisterRequest, returns_values: bool) -> Need<'_> {
    match (command.is_write(), returns_values || command.reveals_value()) {
        (false, _) => Need::Read(keyspace),
        (true, false) => Need::Write(keyspace),
        (true, true) => Need::ReadWrite(keyspace),
    }
}

/// One handler for each group of requests.
pub(crate) struct Handlers<W: ClusterWorld> {
    pub(super) data: Arc<DataService<W>>,
    batches: Batches<W>,
    transactions: TransactionService<W>,
    pub(crate) monitor: Monitor<W>,
    pub(crate) backups: Arc<Backups<W>>,
    admin: Admin<W>,
}

impl<W: ClusterWorld> Handlers<W> {
    pub(super) fn new(
        context: &Arc<NodeContext<W>>,
        admission: &Arc<Admission>,
        workers: &WorkerStatus<W>,
        migrations: Arc<Migrations>,
        follow_ups: Arc<FollowUps<W>>,
    ) -> Self {
        let statistics = Arc::new(RequestStatistics::default());
        let backups = Arc::new(Backups::new(context.clone()));
        let data = Arc::new(DataService::new(context.clone(), statistics.clone()));
        Self {
            batches: Batches::new(context.clone(), admission.clone(), data.clone(), follow_ups, statistics.clone()),
            transactions: TransactionService {
                context: context.clone(),
                data: data.clone(),
                builds: workers.builds.clone(),
            },
            data,
            monitor: Monitor {
                context: context.clone(),
                admission: admission.clone(),
                workers: workers.clone(),
                backups: backups.clone(),
                migrations,
                statistics,
                reopenings: Default::default(),
            },
            backups,
            admin: Admin { context: context.clone(), workers: workers.clone() },
        }
    }

    /// Executes a request. All but the most frequent are boxed, to keep their future small.
    pub(super) async fn call(&self, call: Call, request: Request) -> Outcome<Reply, W> {
        probe(request.probe_name());
        // A script may use a single node as soon as it has started.
        if let Some(group) = self.admin.context.group.as_ref().filter(|group| group.is_about_to_bootstrap()) {
            Box::pin(group.await_bootstrap()).await;
        }
        match request {
            Request::Get(request) => dispatch(&*self.data, call, request).await,
            Request::Put(request) => dispatch(&*self.data, call, request).await,
            Request::Delete(request) => dispatch(&*self.data, call, request).await,
            Request::Change(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::Scan(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::ReadPage(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::Cells(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::GetBatch(request) => Box::pin(dispatch(&self.batches, call, request)).await,
            Request::PutBatch(request) => Box::pin(dispatch(&self.batches, call, request)).await,
            Request::WriteBatch(request) => Box::pin(dispatch(&self.batches, call, request)).await,
            Request::Register(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::Transact(request) => Box::pin(dispatch(&self.transactions, call, request)).await,
            Request::ReadFeed(request) => Box::pin(dispatch(&self.transactions, call, request)).await,
            Request::BuildStatus(request) => Box::pin(dispatch(&self.transactions, call, request)).await,
            Request::AwaitTransaction(request) => Box::pin(dispatch(&*self.admin.context, call, request)).await,
            Request::BackupHold(request) => Box::pin(dispatch(&*self.backups, call, request)).await,
            Request::NodeStatus(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::IndexStatus(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::MigrationReport(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::SystemTable(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::Hot(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::Metadata(request) => Box::pin(dispatch(&self.admin, call, request)).await,
            Request::Repair(request) => Box::pin(dispatch(&self.admin, call, request)).await,
            Request::Maintenance(request) => Box::pin(dispatch(&self.admin, call, request)).await,
            Request::ExchangeMarks(request) => Box::pin(dispatch(&*self.admin.context, call, request)).await,
            Request::NodeBackup(request) => Box::pin(dispatch(&self.backups, call, request)).await,
            Request::ClusterBackup(request) => Box::pin(dispatch(&self.backups, call, request)).await,
        }
    }
}

pub(super) async fn dispatch<R: Rpc, W: ClusterWorld>(
    handler: &impl Handler<R, W>,
    call: Call,
    request: R,
) -> Outcome<Reply, W> {
    handler.handle(call, request).await.unwrap_or_else(|error| Outcome::of(Err(error))).map(R::into_reply)
}
