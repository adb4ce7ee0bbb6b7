//! The table of client requests: how each is recognized, admitted and handled.
//!
//! A new request type gets a variant of [`Request`], a line in `decode_json`, a line in [`Handlers::call`] and a rule in `rules.rs`.

use std::sync::Arc;

use bytes::Bytes;

use super::admin::Admin;
use super::admission::Class;
use super::backups::Backups;
use super::batch::Batches;
use super::data::DataService;
use super::follow_up::FollowUps;
use super::monitor::Monitor;
use super::statistics::RequestStatistics;
use super::{Admission, Call, Handler, Response, failed};
use crate::api::{
    GetBatch, IndexStatus, MigrationReportRequest, NodeStatus, Put, PutBatch, RegisterRequest, Rpc, SystemTable,
    WriteOptions,
};
use crate::backup::BackupRequest;
use crate::compat::metadata::decode_request;
use crate::context::{NodeContext, Outcome};
use crate::kinds::documents::Migrations;
use crate::maintenance::MaintenanceRequest;
use crate::metadata::command as metadata;
use crate::outcome::{Error, Reported};
use crate::wire::{
    Body, ClientBackup, ClientCells, ClientChange, ClientDelete, ClientGet, ClientHot, ClientRepair, ClientScan,
    ClientStatus,
};
use crate::workers::WorkerStatus;
use crate::world::ClusterWorld;

/// A decoded client request.
pub(super) enum Request {
    Get(ClientGet),
    Put(Put),
    Delete(ClientDelete),
    Change(Box<ClientChange>),
    Register(Box<RegisterRequest>),
    Scan(ClientScan),
    Cells(Box<ClientCells>),
    GetBatch(GetBatch),
    PutBatch(PutBatch),
    Metadata(Box<metadata::Request>),
    NodeStatus(NodeStatus),
    IndexStatus(IndexStatus),
    MigrationReport(MigrationReportRequest),
    SystemTable(SystemTable),
    Hot(ClientHot),
    Repair(ClientRepair),
    NodeBackup(ClientBackup),
    ClusterBackup(Box<BackupRequest>),
    Maintenance(MaintenanceRequest),
}

impl Request {
    /// Returns the request and the timeout that it asks for, in microseconds.
    pub(super) fn decode(body: Body) -> Result<(Self, u64), Error> {
        let (timeout_micros, request) = match body {
            Body::ClientGet(get) => (get.timeout_micros, Self::Get(get)),
            Body::ClientPut(put) => {
                (put.timeout_micros, Self::Put(Put { message: put, options: WriteOptions::default() }))
            }
            Body::ClientDelete(delete) => (delete.timeout_micros, Self::Delete(delete)),
            Body::ClientChange(change) => (change.timeout_micros, Self::Change(change)),
            Body::ClientScan(scan) => (scan.timeout_micros, Self::Scan(scan)),
            Body::ClientCells(cells) => (cells.timeout_micros, Self::Cells(cells)),
            Body::ClientMetadata(json) => (json.timeout_micros, Self::decode_json(&json.request)?),
            Body::ClientStatus(status) => (0, Self::decode_status(status)),
            Body::ClientHot(hot) => (0, Self::Hot(hot)),
            Body::ClientRepair(repair) => (0, Self::Repair(repair)),
            Body::ClientBackup(backup) => (0, Self::NodeBackup(backup)),
            _ => return Err(Error::invalid_request("this message type is not a client request")),
        };
        Ok((request, timeout_micros))
    }

    fn decode_json(json: &Bytes) -> Result<Self, Error> {
        if let Some(request) = RegisterRequest::decode_request(json) {
            return request.map(|request| Self::Register(Box::new(request)));
        }
        if let Some(put) = Put::decode_request(json) {
            return put.map(Self::Put);
        }
        (serde_json::from_slice(json).map(Self::PutBatch))
            .or_else(|_| serde_json::from_slice(json).map(Self::GetBatch))
            .or_else(|_| serde_json::from_slice(json).map(Self::ClusterBackup))
            .or_else(|_| serde_json::from_slice(json).map(Self::Maintenance))
            .or_else(|_| serde_json::from_slice(json).map(Self::MigrationReport))
            .or_else(|_| decode_request(json).map(|request| Self::Metadata(Box::new(request))))
            .map_err(|error| Error::invalid_request(format!("malformed request: {error}")))
    }

    fn decode_status(ClientStatus { patience_micros, indexes_of, table, key, keyspace }: ClientStatus) -> Self {
        if !indexes_of.is_empty() {
            Self::IndexStatus(IndexStatus { keyspace: indexes_of })
        } else if !table.is_empty() {
            Self::SystemTable(SystemTable { table, key, keyspace })
        } else {
            Self::NodeStatus(NodeStatus { probe_micros: patience_micros })
        }
    }

    pub(super) fn class(&self) -> Class {
        match self {
            Self::NodeStatus(_) | Self::IndexStatus(_) | Self::SystemTable(_) => Class::Status,
            Self::Hot(_) | Self::Repair(_) | Self::NodeBackup(_) | Self::ClusterBackup(_) | Self::Maintenance(_) => {
                Class::Control
            }
            _ => Class::Limited,
        }
    }
}

/// One handler for each group of requests.
pub(crate) struct Handlers<W: ClusterWorld> {
    pub(super) data: Arc<DataService<W>>,
    batches: Batches<W>,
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
        let (statistics, backups) = (Arc::new(RequestStatistics::default()), Arc::new(Backups::new(context.clone())));
        let data = Arc::new(DataService::new(context.clone(), statistics.clone()));
        Self {
            batches: Batches::new(context.clone(), admission.clone(), data.clone(), follow_ups),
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
    pub(super) async fn call(&self, call: Call, request: Request) -> Response<W> {
        match request {
            Request::Get(request) => dispatch(&*self.data, call, request).await,
            Request::Put(request) => dispatch(&*self.data, call, request).await,
            Request::Delete(request) => dispatch(&*self.data, call, request).await,
            Request::Change(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::Scan(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::Cells(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::GetBatch(request) => Box::pin(dispatch(&self.batches, call, request)).await,
            Request::PutBatch(request) => Box::pin(dispatch(&self.batches, call, request)).await,
            Request::Register(request) => Box::pin(dispatch(&*self.data, call, request)).await,
            Request::NodeStatus(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::IndexStatus(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::MigrationReport(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::SystemTable(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::Hot(request) => Box::pin(dispatch(&self.monitor, call, request)).await,
            Request::Metadata(request) => Box::pin(dispatch(&self.admin, call, *request)).await,
            Request::Repair(request) => Box::pin(dispatch(&self.admin, call, request)).await,
            Request::Maintenance(request) => Box::pin(dispatch(&self.admin, call, request)).await,
            Request::NodeBackup(request) => Box::pin(dispatch(&self.backups, call, request)).await,
            Request::ClusterBackup(request) => Box::pin(dispatch(&self.backups, call, *request)).await,
        }
    }
}

async fn dispatch<R: Rpc, W: ClusterWorld>(handler: &impl Handler<R, W>, call: Call, request: R) -> Response<W> {
    let outcome = handler.handle(call, request).await.unwrap_or_else(|failure| Outcome::of(Err(failure)));
    let Outcome { completed: Reported { result, report }, follow_up } = outcome;
    let mut reply = result.map_or_else(|failure| failed(&failure), R::encode);
    reply.report = report.map(|report| report.to_wire());
    Response { reply, follow_up }
}
