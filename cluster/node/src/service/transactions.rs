//! Handles transactions, reads of a change feed, and the status of builds.
//!
//! A transaction is checked as a whole before any key is touched. An error names the first item that is at fault.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use stormglass_world::{Clock, World};

use super::data::{DataService, route};
use crate::access::Need;
use crate::api::{
    BuildReport, BuildStatus, FeedPage, Payload, ReadFeed, RegisterCommand, RegisterOperation, RegisterRequest,
    TransactReply, TransactRequest, WriteOptions,
};
use crate::context::{Access, Call, Handler, NodeContext, Outcome, Target};
use crate::coordinator::transactions::{self, Idempotency, Plan, not_applied};
use crate::feed;
use crate::limits::{self, MAX_TRANSACTION_BYTES, MAX_TRANSACTION_ITEMS};
use crate::metadata::Conflict;
use crate::outcome::{Error, ErrorCode, Level};
use crate::workers::Builds;

pub(super) struct TransactionService {
    pub(super) context: Arc<NodeContext>,
    pub(super) data: Arc<DataService>,
    pub(super) builds: Arc<Builds>,
}

/// The idempotency key of a request, with a digest of what it asks for. Its level and timeout may differ in a repeat.
pub(super) fn idempotency(call: &Call, request: &TransactRequest) -> Result<Option<Idempotency>, Error> {
    let Some(key) = &request.idempotency_key else { return Ok(None) };
    if let Some(purpose) = &request.purpose {
        return Idempotency::for_purpose(call.caller.name(), key, purpose).map(Some);
    }
    let item = |RegisterRequest { keyspace, command, .. }: RegisterRequest| {
        let key = if command.is_key_generated { Bytes::new() } else { command.key.clone() };
        let command = RegisterCommand { key, idempotency_key: None, never_waits: false, ..command };
        RegisterRequest { keyspace, level: 0, command }
    };
    let items = request.items.iter().cloned().map(item).collect();
    let asked = TransactRequest {
        items,
        returns_values: request.returns_values,
        omits_values: request.omits_values,
        ..TransactRequest::default()
    };
    Idempotency::new(call.caller.name(), key, &asked.into_bytes()).map(Some)
}

impl TransactionService {
    async fn resolve(&self, call: &Call, item: RegisterRequest) -> Result<(Target, RegisterCommand), Error> {
        let RegisterRequest { keyspace, level, mut command } = item;
        limits::check_key(&command.key)?;
        command.check_requirements()?;
        if command.is_only_for_nodes() || command.id.is_some() || command.idempotency_key.is_some() {
            return Err(Error::invalid_request("malformed item"));
        }
        if let RegisterOperation::Modify(modification) = &command.operation {
            modification.check().map_err(|error| Error::invalid(ErrorCode::InvalidDocument, error))?;
        }
        let access = if command.is_write() { Access::Write } else { Access::Read };
        let WriteOptions { schema_version, expiry, keeps_expiry } = command.options;
        if access == Access::Read && (expiry.is_some() || keeps_expiry) {
            return Err(Error::invalid_request("a TTL needs an item that writes"));
        }
        let is_versioned_read = access == Access::Read && schema_version.is_some();
        if is_versioned_read && command.requirements.is_empty() {
            return Err(Error::invalid_request("a schema version needs an item that writes or has a condition"));
        }
        let target = self.context.resolve(route(call, keyspace, level, access)).await?;
        if target.conflict != Conflict::Linearizable {
            let reason = "a transaction needs keyspaces created with `--conflict linearizable`";
            return Err(Error::invalid(ErrorCode::UnsupportedOperation, reason));
        }
        command.options = self.data.settle_options(&target, command.options).await?;
        self.data.statistics.record_access(&target, &command.key, access);
        Ok((target, command))
    }
}

impl Handler<TransactRequest> for TransactionService {
    async fn handle(&self, call: Call, request: TransactRequest) -> Result<Outcome<TransactReply>, Error> {
        let clock = self.context.world.clock();
        let deadline = clock.now() + call.timeout;
        if !(1..=MAX_TRANSACTION_ITEMS).contains(&request.items.len()) {
            return Err(Error::invalid_request(format!("a transaction has 1 to {MAX_TRANSACTION_ITEMS} items")));
        }
        if request.items.iter().map(|item| item.command.bytes()).sum::<usize>() > MAX_TRANSACTION_BYTES {
            let reason = format!("the values of a transaction are limited to {MAX_TRANSACTION_BYTES} bytes in all");
            return Err(Error::invalid(ErrorCode::ValueTooLarge, reason));
        }
        let idempotency = idempotency(&call, &request)?;
        let TransactRequest { items: asked, never_waits, returns_values, omits_values, .. } = request;
        if returns_values && omits_values {
            return Err(Error::invalid_request("a transaction cannot have both `return_values` and `no_values`"));
        }
        let (mut items, mut keys) = (Vec::new(), BTreeSet::new());
        for (position, item) in asked.into_iter().enumerate() {
            let named = |error: Error| {
                let message = format!("items[{position}]: {}", error.message);
                not_applied(error.with_message(message))
            };
            if !keys.insert((item.keyspace.clone(), item.command.key.clone())) {
                return Err(named(Error::invalid_request("an earlier item has the same key; combine them")));
            }
            let call = Call { timeout: deadline.saturating_since(clock.now()), ..call.clone() };
            items.push(self.resolve(&call, item).await.map_err(named)?);
        }
        let plan = Plan { items, idempotency, never_waits, returns_values, omits_values, deadline };
        Ok(Outcome::of(transactions::run(&self.context, &plan).await))
    }
}

impl Handler<ReadFeed> for TransactionService {
    async fn handle(&self, call: Call, request: ReadFeed) -> Result<Outcome<FeedPage>, Error> {
        let deadline = self.context.world.clock().now() + call.timeout;
        let route = route(&call, request.keyspace.clone(), Level::OF_KEYSPACE, Access::Read);
        let target = self.context.resolve(route).await?;
        if target.conflict != Conflict::Linearizable {
            let reason = "a change feed needs a keyspace created with `--conflict linearizable`";
            return Err(Error::invalid(ErrorCode::UnsupportedOperation, reason));
        }
        Ok(Outcome::of(feed::read(&self.context, &target, request, deadline).await.map_err(not_applied)))
    }
}

impl Handler<BuildStatus> for TransactionService {
    async fn handle(&self, call: Call, request: BuildStatus) -> Result<Outcome<BuildReport>, Error> {
        let (context, catalog) = (&self.context, self.context.keyspaces());
        let leader = context.group.view().status.leader;
        let mut report = match leader.filter(|leader| *leader != context.config.node && !call.is_forwarded) {
            Some(leader) => {
                let silent = || Error::not_applied(ErrorCode::Timeout, format!("timed out waiting for {leader}"));
                context.call_node(leader, request.clone(), call.timeout).await.ok_or_else(silent)?.result?
            }
            None => {
                let store = match &request.index {
                    Some(index) => catalog.uniqueness(&request.keyspace, index).map(|it| it.store),
                    None => catalog.feed(&request.keyspace).and_then(|it| it.store),
                };
                store.map(|store| self.builds.report(store)).unwrap_or_default()
            }
        };
        if !call.caller.may(Need::Read(&request.keyspace)) {
            report.examples.clear();
        }
        Ok(Outcome::of(Ok(report)))
    }
}
