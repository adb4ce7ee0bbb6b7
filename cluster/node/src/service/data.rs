//! Handles requests for keys, scans and cells.
//!
//! ```text
//!   resolve the keyspace ─▶ validate ─▶ replication protocol ─▶ convert to the schema version
//! ```

use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use stormglass_world::{Clock, World};

use super::statistics::RequestStatistics;
use super::transactions::idempotency;
use crate::api::{
    ChangeReply, GetReply, Page, PageRow, Put, ReadPage, RegisterCommand, RegisterOperation, RegisterReply,
    RegisterRequest, ScanReply, TransactRequest, WriteOptions, WriteReply,
};
use crate::context::{Access, Call, Handler, NodeContext, Outcome, Route, Target};
use crate::coordinator::caspaxos::vote_failures::outlived_by_ballots;
use crate::coordinator::modes::{self, Read, Write};
use crate::coordinator::transactions::{self, Idempotency};
use crate::coordinator::{Listing, ScanOrder, Versioned, caspaxos};
use crate::data_model::Definition;
use crate::kinds::documents::IndexScan;
use crate::kinds::tables::StaleReads;
use crate::kinds::wide::{CellsFound, read_cells};
use crate::limits;
use crate::metadata::Conflict;
use crate::order::Order;
use crate::outcome::{Error, ErrorCode, Level};
use crate::register::Condition;
use crate::rpc::RequestNumbers;
use crate::versioning::{Expiry, RequestId, Stamp, is_context_of_other_key};
use crate::wire::{
    CellsPage, ClientCells, ClientChange, ClientDelete, ClientGet, ClientPut, ClientScan, KeyValue, Version,
};

/// How far beyond the longest timeout the deadline of a client's request number may lie.
const DEADLINE_SLACK: Duration = Duration::from_secs(10);

pub(super) struct DataService {
    context: Arc<NodeContext>,
    pub(super) statistics: Arc<RequestStatistics>,
    stale: StaleReads,
}

impl DataService {
    pub(super) fn new(context: Arc<NodeContext>, statistics: Arc<RequestStatistics>) -> Self {
        Self { context, statistics, stale: StaleReads::default() }
    }

    /// Checks that the keyspace supports a write's options, and turns a TTL into a time, which retries and forwarding then keep.
    pub(super) async fn settle_options(&self, target: &Target, options: WriteOptions) -> Result<WriteOptions, Error> {
        if options.schema_version.is_some() && target.conflict != Conflict::Linearizable {
            return Err(not_linearizable());
        }
        let Some(expiry) = options.expiry.filter(|expiry| *expiry != Expiry::Never) else { return Ok(options) };
        let coordinator = &target.coordinator;
        if target.conflict == Conflict::Siblings || coordinator.replica().model().has_covering_tombstones() {
            let reason =
                "a TTL needs a key-value or document keyspace without siblings; cells expire by their family's `age`";
            return Err(Error::invalid(ErrorCode::UnsupportedOperation, reason));
        }
        Box::pin(coordinator.refresh_clocks(self.context.world.clock().now() + target.timeout)).await;
        let expires = expiry.stored(coordinator.time_of_most()).map_err(Error::invalid_request)?;
        Ok(WriteOptions { expiry: Some(Expiry::of_stored(expires)), ..options })
    }

    async fn write(&self, route: Route, mut write: Write) -> Result<Outcome<WriteReply>, Error> {
        let target = self.context.resolve(route).await?;
        check_causal_context(&target, &write)?;
        write.options = self.settle_options(&target, write.options).await?;
        self.statistics.record_access(&target, &write.key, Access::Write);
        Ok(modes::write(&self.context, &target, write).await)
    }

    /// Executes a command on a linearizable key.
    async fn register(&self, call: Call, request: RegisterRequest) -> Result<Outcome<RegisterReply>, Error> {
        let idempotency = match request.command.idempotency_key.clone() {
            Some(_) if !request.command.is_write() || request.command.id.is_some() => {
                return Err(Error::invalid_request("an idempotency key needs a write without a request number"));
            }
            None => None,
            idempotency_key => {
                let items = vec![request.clone()];
                idempotency(&call, &TransactRequest { items, idempotency_key, ..TransactRequest::default() })?
            }
        };
        self.register_once(call, request, idempotency).await
    }

    /// With `idempotency`, the command runs as a transaction.
    pub(super) async fn register_once(
        &self,
        mut call: Call,
        request: RegisterRequest,
        idempotency: Option<Idempotency>,
    ) -> Result<Outcome<RegisterReply>, Error> {
        let RegisterRequest { keyspace, level, mut command } = request;
        limits::check_key(&command.key)?;
        command.check_requirements()?;
        if let RegisterOperation::Modify(modification) = &command.operation
            && let Err(error) = modification.check()
        {
            return Ok(Outcome::of(Ok(RegisterReply::Inapplicable(error))));
        }
        let access = if command.is_write() { Access::Write } else { Access::Read };
        if call.sender_epoch > self.context.cluster_and_epoch().1 {
            call.timeout = Box::pin(self.reach_sender_epoch(&call)).await?;
        }
        let route = Route { keyspace_id: command.keyspace_id, ..route(&call, keyspace, level, access) };
        let target = self.context.resolve(route).await?;
        if target.conflict != Conflict::Linearizable {
            return Err(not_linearizable());
        }
        if matches!(command.operation, RegisterOperation::ChangeItem(..)) && command.options != WriteOptions::default()
        {
            return Err(Error::invalid_request("a change of an item takes no options"));
        }
        command.options = self.settle_options(&target, command.options).await?;
        if command.keyspace_id.is_some_and(|id| id != target.coordinator.placement().keyspace()) {
            let reason = "the keyspace was truncated or created again while the request was under way";
            return Err(Error::not_applied(ErrorCode::Unavailable, reason));
        }
        if call.is_forwarded {
            return Ok(caspaxos::execute_forwarded(&self.context, &target, command).await);
        }
        if command.is_only_for_nodes()
            || (!command.is_write() && (command.id.is_some() || !command.requirements.is_empty()))
        {
            return Err(Error::invalid_request("only a node may send this request"));
        }
        self.statistics.record_access(&target, &command.key, access);
        if idempotency.is_some() {
            let deadline = self.context.world.clock().now() + target.timeout;
            let running = transactions::run_one(&self.context, (target, command), idempotency, deadline);
            return Ok(Outcome::of(Box::pin(running).await));
        }
        let Some(id) = command.id else { return Ok(caspaxos::execute(&self.context, &target, command).await) };
        command.id = Some(RequestNumbers::adopt(id, call.caller.name()));
        Ok(Box::pin(self.execute_numbered(&target, command, id)).await)
    }

    /// A proposer that lags would use an older schema version than the client has seen on its coordinator. Returns the time left.
    async fn reach_sender_epoch(&self, call: &Call) -> Result<Duration, Error> {
        let clock = self.context.world.clock();
        let deadline = clock.now() + call.timeout;
        // The other half is for the next proposer.
        let has_reached = || self.context.coordinator().placement().epoch() >= call.sender_epoch;
        self.context.wait_until(clock.now() + call.timeout / 2, has_reached).await?;
        Ok(deadline.saturating_since(clock.now()))
    }

    /// Executes a write that its client has numbered. Its deadline comes from the client's clock.
    async fn execute_numbered(
        &self,
        target: &Target,
        command: RegisterCommand,
        id: RequestId,
    ) -> Outcome<RegisterReply> {
        let now = target.coordinator.hybrid_time();
        let after = |time: Duration| now.saturating_add(Stamp::time_of_wall(time.as_micros() as u64));
        // A row keeps a receipt until its deadline.
        let is_too_late = id.deadline > after(Duration::from_micros(limits::MAX_TIMEOUT_MICROS) + DEADLINE_SLACK);
        let mut outcome = match is_too_late || (id.attempt == 0 && id.deadline < after(target.timeout / 2)) {
            true => Outcome::of(Err(outlived_by_ballots().unknown_if(id.attempt > 0))),
            false => caspaxos::execute(&self.context, target, command).await,
        };
        if outcome.completed.result.as_ref().is_err_and(|it| it.code == ErrorCode::ClockSkew && !it.is_unknown()) {
            outcome.completed.result = Ok(RegisterReply::NeedsTransaction(now));
        }
        outcome
    }
}

impl Handler<ClientGet> for DataService {
    async fn handle(&self, call: Call, get: ClientGet) -> Result<Outcome<GetReply>, Error> {
        let ClientGet { key, level, keyspace, token, .. } = get;
        let read = Read { key: key.clone(), token: session_token(token)? };
        let target = self.context.resolve(route(&call, keyspace, level, Access::Read)).await?;
        self.statistics.record_access(&target, &key, Access::Read);
        let outcome = match may_be_stale(&target) {
            true => Box::pin(self.stale.read(&self.context, &target, read)).await,
            false => modes::read(&self.context, &target, read).await,
        };
        Ok(outcome)
    }
}

impl Handler<Put> for DataService {
    async fn handle(&self, call: Call, put: Put) -> Result<Outcome<WriteReply>, Error> {
        let options = put.options();
        let ClientPut { key, value, level, token, keyspace, context, .. } = put.message;
        let write = Write { key, value: Some(value), token: session_token(token)?, causal_context: context, options };
        self.write(route(&call, keyspace, level, Access::Write), write).await
    }
}

impl Handler<ClientDelete> for DataService {
    async fn handle(&self, call: Call, delete: ClientDelete) -> Result<Outcome<WriteReply>, Error> {
        let ClientDelete { key, level, token, keyspace, context, .. } = delete;
        let write = Write {
            key,
            value: None,
            token: session_token(token)?,
            causal_context: context,
            options: WriteOptions::default(),
        };
        self.write(route(&call, keyspace, level, Access::Write), write).await
    }
}

impl Handler<Box<ClientChange>> for DataService {
    async fn handle(&self, call: Call, change: Box<ClientChange>) -> Result<Outcome<ChangeReply>, Error> {
        let ClientChange { key, value, level, keyspace, condition, shape, .. } = *change;
        if shape.is_some() {
            return Err(Error::invalid_request("this client is too old to patch a document; rebuild it"));
        }
        let malformed = || Error::invalid_request("malformed condition");
        let condition = condition.map(|condition| Condition::from_wire(condition).ok_or_else(malformed)).transpose()?;
        let command = RegisterCommand { condition, ..RegisterCommand::new(key, RegisterOperation::Write(value)) };
        Ok(self.register(call, RegisterRequest { keyspace, level, command }).await?.and_then(ChangeReply::of))
    }
}

impl Handler<Box<RegisterRequest>> for DataService {
    async fn handle(&self, call: Call, request: Box<RegisterRequest>) -> Result<Outcome<RegisterReply>, Error> {
        self.register(call, *request).await
    }
}

impl Handler<ClientScan> for DataService {
    async fn handle(&self, call: Call, scan: ClientScan) -> Result<Outcome<ScanReply>, Error> {
        Ok(self.handle(call, ReadPage::from(scan)).await?.map(ScanReply::from))
    }
}

impl Handler<ReadPage> for DataService {
    async fn handle(&self, call: Call, request: ReadPage) -> Result<Outcome<Page>, Error> {
        let ReadPage { from, until, limit, level, keyspace, query, is_descending, keys } = request;
        let target = self.context.resolve(route(&call, keyspace, level, Access::Read)).await?;
        if target.coordinator.replica().model().has_covering_tombstones() {
            let reason = "a scan of keys would show deleted cells of this wide keyspace; use `cell scan`, or /v1/cells";
            return Err(Error::invalid(ErrorCode::UnsupportedOperation, reason));
        }
        if keys.is_some() {
            query.as_ref().ok_or_else(|| Error::invalid_request("only an index query can be restricted to keys"))?;
        }
        let plan = |query| {
            let definition = Definition { name: &target.keyspace, catalog: &self.context.keyspaces() };
            IndexScan::plan(&**target.coordinator.replica().model(), definition, query)
        };
        let index = query.as_deref().map(plan).transpose()?.map(|index| Arc::new(index.among(keys)));
        let by = index.clone().map(|index| index as Arc<dyn ScanOrder>);
        let is_agreed = target.conflict == Conflict::Linearizable;
        let listing = Listing {
            from,
            until,
            limit: limit as usize,
            by,
            is_agreed,
            order: Order::descending_if(is_descending),
            ..Listing::default()
        };
        let outcome = match may_be_stale(&target) {
            true => Box::pin(self.stale.scan(&self.context, &target, &listing)).await,
            false => modes::scan(&self.context, &target, &listing).await,
        };
        Ok(outcome.map(|page| {
            let rules = target.rules(&self.context);
            let cost = index.map(|index| index.cost(&page));
            let serve = |(key, Versioned { value, version, other_siblings })| {
                let expires_micros = value.expires.map_or(0, NonZeroU64::get);
                PageRow {
                    key,
                    value: rules.serve(value),
                    expires_micros,
                    version: Some(version.into()),
                    other_siblings: other_siblings as u32,
                }
            };
            let rows = Vec::from_iter(page.rows.into_iter().map(serve));
            Page { rows, next: page.next, cost }
        }))
    }
}

impl Handler<Box<ClientCells>> for DataService {
    async fn handle(&self, call: Call, request: Box<ClientCells>) -> Result<Outcome<Box<CellsPage>>, Error> {
        let ClientCells { selection, level, keyspace, .. } = *request;
        let selection = selection.unwrap_or_default();
        let target = self.context.resolve(route(&call, keyspace, level, Access::Read)).await?;
        if selection.starts_at_a_row() {
            self.statistics.record_access(&target, &selection.from, Access::Read);
        }
        Ok(read_cells(&self.context, &target, &selection).await.map(|CellsFound { cells, next, costs }| {
            let cells = cells.into_iter().map(|(key, value)| KeyValue { key, value }).collect();
            Box::new(CellsPage { cells, next, costs: costs.into_values().collect() })
        }))
    }
}

pub(super) fn route(call: &Call, keyspace: String, level: u32, access: Access) -> Route {
    Route { caller: (call.client.0, call.request), keyspace, keyspace_id: None, level, timeout: call.timeout, access }
}

/// With one replica, a linearizable read costs no more.
fn may_be_stale(Target { level, coordinator, .. }: &Target) -> bool {
    *level == Level::ONE && coordinator.replica().model().has_stale_reads() && coordinator.placement().replication() > 1
}

fn session_token(token: Option<Version>) -> Result<Option<Stamp>, Error> {
    token.map(Stamp::try_from).transpose().map_err(|_| Error::invalid_request("malformed session token"))
}

/// Refuses a causal context that would be ignored, or would replace values that its reader never saw.
fn check_causal_context(target: &Target, write: &Write) -> Result<(), Error> {
    if write.causal_context.is_empty() {
        return Ok(());
    }
    if target.conflict != Conflict::Siblings {
        let reason = "a causal context needs a keyspace created with `--conflict siblings`";
        return Err(Error::invalid(ErrorCode::UnsupportedOperation, reason));
    }
    if is_context_of_other_key(&write.causal_context, &target.keyspace, &write.key) {
        return Err(Error::invalid_request(
            "the causal context belongs to another key; use one from a read of this key",
        ));
    }
    Ok(())
}

pub(super) fn not_linearizable() -> Error {
    let reason = "conditional writes, patches, increments, kept TTLs, idempotency keys and schema versions need a \
                  keyspace created with `--conflict linearizable`";
    Error::invalid(ErrorCode::UnsupportedOperation, reason)
}
