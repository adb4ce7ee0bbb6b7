//! Handles requests for keys, scans and cells.
//!
//! ```text
//!   resolve the keyspace ─▶ validate, or reserve memory for the responses ─▶ replication protocol ─▶ convert to the schema version
//! ```

use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::SemaphorePermit;

use super::statistics::RequestStatistics;
use super::{Call, Handler};
use crate::api::{ChangeReply, GetReply, ScanReply, WriteReply};
use crate::context::{Access, NodeContext, Outcome, Route, Target};
use crate::coordinator::{Listing, ScanOrder};
use crate::data_model::{Definition, SchemaVersion};
use crate::kinds::documents::IndexScan;
use crate::kinds::wide::{CellsFound, read_cells};
use crate::metadata::Conflict;
use crate::outcome::{ErrorCode, Failure, FailureKind};
use crate::register::{Condition, Ended, Wanted};
use crate::replication::{self, Read, Write, propose};
use crate::rpc::MemoryBudget;
use crate::versioning::{ReadRow, Stamp, context_of_key, is_context_of_other_key};
use crate::wire::{
    CellsPage, ClientCells, ClientChange, ClientDelete, ClientGet, ClientPut, ClientScan, KeyValue, SiblingValues,
    Version,
};
use crate::world::{ClusterWorld, NodeId};

/// A version that no write gets.
const NEVER: Stamp = Stamp { time: 0, node: NodeId(0) };

pub(super) struct DataService<W: ClusterWorld> {
    context: Arc<NodeContext<W>>,
    statistics: Arc<RequestStatistics>,
    /// Memory for the replicas' responses to reads, and to scans.
    rows: MemoryBudget,
    pages: MemoryBudget,
}

impl<W: ClusterWorld> DataService<W> {
    pub(super) fn new(context: Arc<NodeContext<W>>, statistics: Arc<RequestStatistics>) -> Self {
        Self { context, statistics, rows: MemoryBudget::default(), pages: MemoryBudget::default() }
    }

    /// The memory reserved by reads in progress.
    pub(super) fn bytes(&self) -> usize {
        self.rows.bytes() + self.pages.bytes()
    }

    /// Reserves memory for `count` responses within the request's timeout.
    async fn reserve<'a>(
        &self,
        target: &mut Target<W>,
        budget: &'a MemoryBudget,
        count: usize,
    ) -> Result<SemaphorePermit<'a>, Failure> {
        let Some((permit, took)) = budget.hold(count, target.timeout, self.context.world.clock()).await else {
            let reason = "large values have exhausted the memory budget for reads; try again later";
            return Err(Failure::not_applied(FailureKind::Overloaded, reason));
        };
        target.spend(took);
        Ok(permit)
    }

    async fn write(&self, route: Route, mut write: Write) -> Result<Outcome<WriteReply, W>, Failure> {
        let target = self.context.resolve(route).await?;
        check_causal_context(&target, &write)?;
        let schema = target.schema_version(&self.context);
        write.value = write.value.map(|value| schema.apply(value));
        let (warnings, key) = (target.validate(&self.context, write.value.as_ref())?, write.key.clone());
        self.statistics.record_access(&target, &key, Access::Write);
        let outcome = replication::write(&self.context, &target, write).await;
        self.statistics.record_latency(&target, &key, Access::Write, &outcome.completed);
        Ok(outcome.map(|version| WriteReply { version, warnings }))
    }
}

impl<W: ClusterWorld> Handler<ClientGet, W> for DataService<W> {
    async fn handle(&self, call: Call, get: ClientGet) -> Result<Outcome<GetReply, W>, Failure> {
        let ClientGet { key, level, keyspace, token, .. } = get;
        let read = Read { key: key.clone(), token: session_token(token)? };
        let mut target = self.context.resolve(route(call, keyspace, level, Access::Read)).await?;
        let replicas = target.coordinator.placement().replication();
        let _memory = self.reserve(&mut target, &self.rows, replicas).await?;
        self.statistics.record_access(&target, &key, Access::Read);
        let schema = target.schema_version(&self.context);
        let outcome = replication::read(&self.context, &target, read).await;
        self.statistics.record_latency(&target, &key, Access::Read, &outcome.completed);
        if let Ok(Some(row)) = &outcome.completed.result {
            self.rows.note(row.stored.len());
        }
        Ok(outcome.map(|row| get_reply(row, &schema, (&target.keyspace, &key))))
    }
}

impl<W: ClusterWorld> Handler<ClientPut, W> for DataService<W> {
    async fn handle(&self, call: Call, put: ClientPut) -> Result<Outcome<WriteReply, W>, Failure> {
        let ClientPut { key, value, level, token, keyspace, context, .. } = put;
        let write = Write { key, value: Some(value), token: session_token(token)?, causal_context: context };
        self.write(route(call, keyspace, level, Access::Write), write).await
    }
}

impl<W: ClusterWorld> Handler<ClientDelete, W> for DataService<W> {
    async fn handle(&self, call: Call, delete: ClientDelete) -> Result<Outcome<WriteReply, W>, Failure> {
        let ClientDelete { key, level, token, keyspace, context, .. } = delete;
        let write = Write { key, value: None, token: session_token(token)?, causal_context: context };
        self.write(route(call, keyspace, level, Access::Write), write).await
    }
}

impl<W: ClusterWorld> Handler<Box<ClientChange>, W> for DataService<W> {
    async fn handle(&self, call: Call, change: Box<ClientChange>) -> Result<Outcome<ChangeReply, W>, Failure> {
        self.change(call, *change).await
    }
}

impl<W: ClusterWorld> DataService<W> {
    /// Executes a conditional write.
    async fn change(&self, call: Call, change: ClientChange) -> Result<Outcome<ChangeReply, W>, Failure> {
        let ClientChange { key, value, level, keyspace, condition, shape: served, .. } = change;
        let malformed = || Failure::bad_request("malformed condition");
        let condition = condition.map(|condition| Condition::from_wire(condition).ok_or_else(malformed)).transpose()?;
        let (context, route) = (&*self.context, route(call, keyspace, level, Access::Write));
        let target = context.resolve(route.clone()).await?;
        if target.conflict != Conflict::Linearizable {
            let reason = "conditional writes need a keyspace created with `--conflict linearizable`";
            return Err(Failure::bad_request(reason).with_code(ErrorCode::UnsupportedOperation));
        }
        let schema = target.schema_version(context);
        let value = value.map(|value| schema.apply(value));
        let warnings = target.validate(context, value.as_ref())?;
        self.statistics.record_access(&target, &key, Access::Write);
        // If the schema version has changed, use a condition that always fails, so that the client gets the current value.
        let is_outdated = served.is_some_and(|served| served != schema.number());
        let condition = if is_outdated { Some(Condition::Version(NEVER)) } else { condition };
        let compared = match &condition {
            Some(Condition::Value(compared)) if schema.number() > 0 => Some(compared.clone()),
            _ => None,
        };
        let mut outcome = propose(context, &target, key.clone(), Wanted::Change(value.clone(), condition)).await;
        // The stored value may be the expected one in the other schema version, and the backfill may rewrite it at any time.
        let mut tried = compared.clone();
        while let (Some(compared), Ok(Ended::Differs(Some(row)))) = (&compared, &outcome.completed.result)
            && let Some(stored) = &row.row.value
            && Some(stored) != tried.as_ref()
            && schema.apply(stored.clone()) == schema.apply(compared.clone())
        {
            tried = Some(stored.clone());
            let wanted = Wanted::Change(value.clone(), Some(Condition::Value(stored.clone())));
            let target = context.resolve(route.clone()).await?;
            outcome = Box::pin(propose(context, &target, key.clone(), wanted)).await;
        }
        Ok(outcome.map(|ended| match ended {
            Ended::Made(version) => ChangeReply::Applied(WriteReply { version, warnings }),
            Ended::Holds(row) | Ended::Differs(row) => {
                ChangeReply::Differs(get_reply(row, &schema, (&target.keyspace, &key)))
            }
        }))
    }
}

impl<W: ClusterWorld> Handler<ClientScan, W> for DataService<W> {
    async fn handle(&self, call: Call, scan: ClientScan) -> Result<Outcome<ScanReply, W>, Failure> {
        let ClientScan { from, until, limit, level, keyspace, query, .. } = scan;
        let mut target = self.context.resolve(route(call, keyspace, level, Access::Read)).await?;
        let plan =
            |query| IndexScan::plan(Definition { name: &target.keyspace, catalog: &self.context.keyspaces() }, query);
        let index = query.as_deref().map(plan).transpose()?.map(Arc::new);
        let by = index.clone().map(|index| index as Arc<dyn ScanOrder>);
        let listing =
            Listing { from, until, limit: limit as usize, by, is_agreed: target.conflict == Conflict::Linearizable };
        let members = target.coordinator.placement().members().len();
        let _memory = self.reserve(&mut target, &self.pages, members).await?;
        let schema = target.schema_version(&self.context);
        Ok(self.context.across_epochs(&target, &listing).await.map(|page| {
            let cost = index.map(|index| index.cost(&page));
            let rows: Vec<_> = page.rows.into_iter().map(|(key, value)| (key, schema.apply(value))).collect();
            self.pages.note(page_bytes(&rows));
            ScanReply { rows, next: page.next, cost }
        }))
    }
}

impl<W: ClusterWorld> Handler<Box<ClientCells>, W> for DataService<W> {
    async fn handle(&self, call: Call, request: Box<ClientCells>) -> Result<Outcome<Box<CellsPage>, W>, Failure> {
        let ClientCells { selection, level, keyspace, .. } = *request;
        let selection = selection.unwrap_or_default();
        let mut target = self.context.resolve(route(call, keyspace, level, Access::Read)).await?;
        let members = target.coordinator.placement().members().len();
        let _memory = self.reserve(&mut target, &self.pages, members).await?;
        if !selection.from.is_empty() {
            self.statistics.record_access(&target, &selection.from, Access::Read);
        }
        Ok(read_cells(&self.context, &target, &selection).await.map(|CellsFound { cells, next, costs }| {
            self.pages.note(page_bytes(&cells));
            let cells = cells.into_iter().map(|(key, value)| KeyValue { key, value }).collect();
            Box::new(CellsPage { cells, next, costs: costs.into_values().collect() })
        }))
    }
}

fn route(call: Call, keyspace: String, level: u32, access: Access) -> Route {
    Route { caller: (call.client.0, call.request), keyspace, level, timeout: call.timeout, access }
}

fn session_token(token: Option<Version>) -> Result<Option<Stamp>, Failure> {
    token.map(Stamp::try_from).transpose().map_err(|_| Failure::bad_request("malformed session token"))
}

/// Refuses a causal context that would be ignored, or would replace values that its reader never saw.
fn check_causal_context<W: ClusterWorld>(target: &Target<W>, write: &Write) -> Result<(), Failure> {
    if write.causal_context.is_empty() {
        return Ok(());
    }
    if target.conflict != Conflict::Siblings {
        let reason = "a causal context needs a keyspace created with `--conflict siblings`";
        return Err(Failure::bad_request(reason).with_code(ErrorCode::UnsupportedOperation));
    }
    if is_context_of_other_key(&write.causal_context, &target.keyspace, &write.key) {
        return Err(Failure::bad_request("the causal context belongs to another key; use one from a read of this key"));
    }
    Ok(())
}

fn get_reply(row: Option<ReadRow>, schema: &SchemaVersion, (keyspace, key): (&str, &[u8])) -> GetReply {
    let schema_version = schema.number();
    let Some(row) = row else { return GetReply { schema_version, ..GetReply::default() } };
    let version = Some(row.version());
    let siblings = (row.siblings).map(|siblings| {
        Box::new(SiblingValues { values: siblings.values(), context: context_of_key(siblings.seen(), keyspace, key) })
    });
    GetReply { value: row.row.value.map(|value| schema.apply(value)), version, siblings, schema_version }
}

fn page_bytes(rows: &[(Bytes, Bytes)]) -> usize {
    rows.iter().map(|(key, value)| key.len() + value.len()).sum()
}
