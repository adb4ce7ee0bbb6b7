//! Which handler executes each request.
//! The match has no wildcard arm, so a new request does not compile without a handler.

use std::sync::Arc;

use engine::world::probe;

use super::admin::Admin;
use super::batch::Batches;
use super::data::DataService;
use super::follow_up::FollowUps;
use super::monitor::Monitor;
use super::statistics::RequestStatistics;
use super::transactions::TransactionService;
use super::{Admission, WorkerStatus};
use crate::api::{Reply, Request, Rpc};
use crate::backup::Backups;
use crate::context::{Call, Handler, NodeContext, Outcome};
use crate::kinds::documents::Migrations;

/// One handler for each group of requests.
pub(crate) struct Handlers {
    pub(super) data: Arc<DataService>,
    batches: Batches,
    transactions: TransactionService,
    pub(crate) monitor: Monitor,
    pub(crate) backups: Arc<Backups>,
    admin: Admin,
}

impl Handlers {
    pub(super) fn new(
        context: &Arc<NodeContext>,
        admission: &Arc<Admission>,
        workers: &WorkerStatus,
        migrations: Arc<Migrations>,
        follow_ups: Arc<FollowUps>,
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
                build: Default::default(),
            },
            backups,
            admin: Admin { context: context.clone(), workers: workers.clone() },
        }
    }

    /// Executes a request. All but the most frequent are boxed, to keep their future small.
    pub(super) async fn call(&self, call: Call, request: Request) -> Outcome<Reply> {
        probe(request.probe_name());
        // A script may use a single node as soon as it has started.
        let group = &self.admin.context.group;
        if group.is_about_to_bootstrap() {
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

pub(super) async fn dispatch<R: Rpc>(handler: &impl Handler<R>, call: Call, request: R) -> Outcome<Reply> {
    handler.handle(call, request).await.unwrap_or_else(|error| Outcome::of(Err(error))).map(R::into_reply)
}
