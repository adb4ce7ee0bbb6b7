//! Handles batches. Each item is a single request to the data service, with its own validation, quorum, read repair and hints.
//!
//! ```text
//!   a=1 b=2 a=3 c=4 ─▶ one chain per key: [a=1 a=3] [b=2] [c=4] ─▶ up to 64 tasks, each running one chain at a time
//! ```
//!
//! Each task holds an admission slot, so a batch weighs as much as the single requests that it has in flight. A batch is not atomic.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use stormglass_world::{Clock, Instant, Limit, TaskHandle, Tasks, World};

use super::Admission;
use super::data::{DataService, not_linearizable, route};
use super::follow_up::FollowUps;
use super::router::dispatch;
use super::statistics::RequestStatistics;
use crate::api::{
    GetBatch, GetItem, GetItemReply, GetReply, Payload, Put, PutBatch, RegisterCommand, RegisterOperation,
    RegisterReply, RegisterRequest, Reply, Request, Rpc, TransactReply, WriteBatch, WriteItem, WriteOptions,
    WriteOutcomes, WriteReply, check_batch, malformed,
};
use crate::context::{Access, Call, Handler, NodeContext, Outcome, Route};
use crate::coordinator::transactions::{self, Idempotency};
use crate::flow::Slot;
use crate::limits::MAX_BATCH_BYTES;
use crate::metadata::Conflict;
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode, Level};
use crate::register::Condition;
use crate::wire::{ClientDelete, ClientGet, ClientPut, SiblingValues, Version};

/// The items of one batch that run at the same time.
const TASKS_MAX: Limit<usize> = Limit::new("items of a batch run concurrently", 64, 1);

/// Limits on the messages of one item, so that the reply always fits in a frame.
const MESSAGE_BYTES_MAX: usize = 400;
const WARNINGS_MAX: usize = 5;

/// What each value adds to a reply besides its own bytes.
const VALUE_OVERHEAD_BYTES: usize = 8;

pub(super) struct Batches {
    shared: Arc<Shared>,
}

struct Shared {
    context: Arc<NodeContext>,
    admission: Arc<Admission>,
    data: Arc<DataService>,
    follow_ups: Arc<FollowUps>,
    statistics: Arc<RequestStatistics>,
}

/// The items with one key, in their order, each with its position in the batch.
type Chain = Vec<(usize, Request)>;

/// One batch in progress.
struct Run {
    call: Call,
    deadline: Instant,
    idempotency: Option<Idempotency>,
    chains: Mutex<VecDeque<Chain>>,
    reply_bytes: AtomicUsize,
}

impl Batches {
    pub(super) fn new(
        context: Arc<NodeContext>,
        admission: Arc<Admission>,
        data: Arc<DataService>,
        follow_ups: Arc<FollowUps>,
        statistics: Arc<RequestStatistics>,
    ) -> Self {
        let shared = Arc::new(Shared { context, admission, data, follow_ups, statistics });
        Self { shared }
    }

    /// Reserves memory, and looks the keyspace up once for all items. Returns the reservation and the deadline.
    async fn admit(
        &self,
        call: &Call,
        (keyspace, level, access): (String, u32, Access),
        bytes: usize,
    ) -> Result<(Slot, Instant), Error> {
        let context = &self.shared.context;
        let deadline = context.world.clock().now() + call.timeout;
        // A batch of gets reserves a whole reply, so a few of them use up the budget of an idle node.
        let slot = tokio::select! {
            biased;
            slot = context.flow.budgets.batches.wait_for(bytes) => slot,
            () = context.sleep(call.timeout / 3) => {
                Metrics::add(&context.metrics.client_overloaded, 1);
                let reason = "too many batches are in progress; try again later";
                return Err(Error::not_applied(ErrorCode::Overloaded, reason));
            }
        };
        let caller = (call.client.0, call.request);
        let timeout = deadline.saturating_since(context.world.clock().now());
        context.resolve(Route { caller, keyspace, keyspace_id: None, level, timeout, access }).await?;
        Ok((slot, deadline))
    }

    /// Each item has an idempotency key of its own. The batch's key only refuses a different batch, before any of its items runs.
    async fn reserve_key(
        &self,
        call: &Call,
        keyspace: String,
        key: &Idempotency,
        deadline: Instant,
    ) -> Result<(), Error> {
        let context = &self.shared.context;
        let target = context.resolve(route(call, keyspace, Level::OF_KEYSPACE, Access::Write)).await?;
        if target.conflict != Conflict::Linearizable {
            return Err(not_linearizable());
        }
        let records = transactions::records(context, deadline).await?;
        key.keep(&records, TransactReply::default(), false).await.map(drop)
    }

    /// Returns the results in the order of the items; `None` for those that do not fit in the reply.
    async fn run(
        &self,
        call: Call,
        (deadline, idempotency): (Instant, Option<Idempotency>),
        items: Vec<Request>,
    ) -> Result<Vec<Option<Result<Reply, Error>>>, Error> {
        let mut results: Vec<_> = items.iter().map(|_| None).collect();
        let chains = chains(items);
        // The first task uses the slot of the batch itself. A busy node grants fewer of the others.
        let more_slots = std::iter::repeat_with(|| self.shared.admission.client_slot(0).ok()).map_while(|slot| slot);
        let slots: Vec<_> =
            [None].into_iter().chain(more_slots.map(Some)).take(chains.len().min(TASKS_MAX.get())).collect();
        let run =
            Arc::new(Run { call, deadline, idempotency, chains: Mutex::new(chains), reply_bytes: AtomicUsize::new(0) });
        let mut tasks = Vec::new();
        for slot in slots {
            let work = self.shared.clone().work(run.clone(), slot);
            tasks.push(self.shared.context.world.tasks().spawn("batch", work));
        }
        for task in tasks {
            let ended = |end| Error::unknown(ErrorCode::Internal, format!("the batch was aborted: {end}"));
            for (position, result) in task.join().await.map_err(ended)? {
                results[position] = Some(result);
            }
        }
        Ok(results)
    }
}

impl Shared {
    /// Runs chains until none is left or the reply is full.
    async fn work(self: Arc<Self>, run: Arc<Run>, _slot: Option<Slot>) -> Vec<(usize, Result<Reply, Error>)> {
        let mut results = Vec::new();
        while let Some(chain) = run.next_chain() {
            for (position, item) in chain {
                let result = self.execute(&run, position, item).await;
                let bytes = result.as_ref().map_or(0, reply_bytes);
                let before = run.reply_bytes.fetch_add(bytes, Ordering::Relaxed);
                if before > 0 && before + bytes > MAX_BATCH_BYTES {
                    return results;
                }
                self.count(result.as_ref().err());
                results.push((position, result));
            }
        }
        results
    }

    async fn execute(&self, run: &Run, position: usize, item: Request) -> Result<Reply, Error> {
        let Run { call, deadline, .. } = run;
        self.admission.check_running()?;
        let began = self.context.world.clock().now();
        let timeout = deadline.saturating_since(began);
        // An item that starts just before the deadline would only end with an unknown outcome.
        if timeout <= call.timeout / 10 {
            return Err(Error::not_applied(ErrorCode::Timeout, "the batch timed out before this item started"));
        }
        let call = Call { timeout, ..call.clone() };
        let started = self.statistics.begin(&self.context, &item, call.trace_id);
        let Outcome { completed, follow_up } = match item {
            Request::Get(get) => dispatch(&*self.data, call, get).await,
            Request::Put(put) => dispatch(&*self.data, call, put).await,
            Request::Delete(delete) => Box::pin(dispatch(&*self.data, call, delete)).await,
            Request::Register(request) => {
                let idempotency = run.idempotency.as_ref().map(|batch| batch.of_item(position));
                let outcome = Box::pin(self.data.register_once(call, *request, idempotency)).await;
                outcome.unwrap_or_else(|error| Outcome::of(Err(error))).map(Reply::Register)
            }
            _ => unreachable!("a batch has no other items"),
        };
        self.statistics.end(&self.context, (started, began), &completed);
        if let Some(follow_up) = follow_up {
            let follow_ups = self.follow_ups.clone();
            drop(self.context.world.tasks().spawn("batch follow-up", async move { follow_ups.run(follow_up).await }));
        }
        completed.result
    }

    /// Counts an item as an operation, because the batch itself succeeds even if all its items fail.
    fn count(&self, failure: Option<&Error>) {
        let metrics = &self.context.metrics;
        let counter = match failure {
            None => &metrics.operations_ok,
            Some(failure) if failure.is_unknown() => &metrics.operations_unknown,
            Some(_) => &metrics.operations_not_applied,
        };
        Metrics::add(counter, 1);
    }
}

impl Run {
    fn next_chain(&self) -> Option<Chain> {
        self.chains.lock().pop_front()
    }
}

impl Handler<PutBatch> for Batches {
    async fn handle(&self, call: Call, batch: PutBatch) -> Result<Outcome<<PutBatch as Rpc>::Reply>, Error> {
        Ok(self.handle(call, WriteBatch::from(batch)).await?.map(|outcomes| outcomes.0))
    }
}

impl Handler<WriteBatch> for Batches {
    async fn handle(&self, call: Call, mut batch: WriteBatch) -> Result<Outcome<WriteOutcomes>, Error> {
        let asked = || WriteBatch { level: 0, items: batch.items.iter().map(without_token).collect(), ..batch.clone() };
        let digested = |key: &Bytes| Idempotency::new(call.caller.name(), key, &asked().into_bytes());
        let idempotency = batch.idempotency_key.as_ref().map(digested).transpose()?;
        let items = std::mem::take(&mut batch.items);
        let size = |item: &WriteItem| item.key.len() + item.value.as_ref().map_or(0, Bytes::len) + item.context.len();
        let bytes = items.iter().map(size).sum();
        check_batch(items.len(), bytes)?;
        let writes = items.into_iter().map(|item| write_request(&batch, item)).collect::<Result<_, _>>()?;
        let (_memory, deadline) =
            self.admit(&call, (batch.keyspace.clone(), batch.level, Access::Write), bytes).await?;
        if let Some(idempotency) = &idempotency {
            self.reserve_key(&call, batch.keyspace, idempotency, deadline).await.map_err(transactions::not_applied)?;
        }
        let results = self.run(call, (deadline, idempotency), writes).await?.into_iter().flatten();
        let outcomes = results.map(|result| result.and_then(write_reply).map_err(item_failure));
        Ok(Outcome::of(Ok(WriteOutcomes(outcomes.collect()))))
    }
}

impl Handler<GetBatch> for Batches {
    async fn handle(&self, call: Call, batch: GetBatch) -> Result<Outcome<<GetBatch as Rpc>::Reply>, Error> {
        let GetBatch { items, keyspace, level } = batch;
        check_batch(items.len(), items.iter().map(|item| item.key.len()).sum())?;
        let (_memory, deadline) = self.admit(&call, (keyspace.clone(), level, Access::Read), MAX_BATCH_BYTES).await?;
        let get = |GetItem { key, token }| ClientGet {
            key,
            token: token.map(Version::from),
            keyspace: keyspace.clone(),
            level,
            timeout_micros: 0,
        };
        let gets = items.into_iter().map(get).map(Request::Get).collect();
        let results = self.run(call, (deadline, None), gets).await?.into_iter();
        Ok(Outcome::of(Ok(results
            .map(|result| Some(result?.and_then(ClientGet::from_reply).map(get_reply).map_err(item_failure)))
            .collect())))
    }
}

/// Groups the items by key, in the order in which the keys first appear.
fn chains(items: Vec<Request>) -> VecDeque<Chain> {
    let mut chains = VecDeque::new();
    let mut chain_of_key = BTreeMap::new();
    for (position, item) in items.into_iter().enumerate() {
        let chain = *chain_of_key.entry(item.operation().key.cloned()).or_insert(chains.len());
        if chain == chains.len() {
            chains.push_back(Vec::new());
        }
        chains[chain].push((position, item));
    }
    chains
}

fn without_token(item: &WriteItem) -> WriteItem {
    WriteItem { token: None, ..item.clone() }
}

/// The single request that an item stands for.
fn write_request(batch: &WriteBatch, item: WriteItem) -> Result<Request, Error> {
    let WriteItem { key, value, context, token, expiry, condition } = item;
    let WriteBatch { level, schema_version, keeps_expiry, .. } = *batch;
    let keyspace = batch.keyspace.clone();
    let options = WriteOptions { schema_version, expiry: expiry.map(Into::into), keeps_expiry };
    if condition.is_none() && !(keeps_expiry && value.is_some()) && batch.idempotency_key.is_none() {
        return Ok(match value {
            Some(value) => {
                Put::new(ClientPut { key, value, level, timeout_micros: 0, token, keyspace, context }, options).into()
            }
            None => ClientDelete { key, level, timeout_micros: 0, token, keyspace, context }.into(),
        });
    }
    if !context.is_empty() {
        return Err(Error::invalid_request(
            "a causal context cannot be combined with a condition, a kept TTL or an idempotency key",
        ));
    }
    let malformed = || Error::invalid_request("malformed condition");
    let condition = condition.map(|condition| Condition::from_wire(condition).ok_or_else(malformed)).transpose()?;
    let command = RegisterCommand { condition, options, ..RegisterCommand::new(key, RegisterOperation::Write(value)) };
    Ok(Box::new(RegisterRequest { keyspace, level, command }).into())
}

fn write_reply(reply: Reply) -> Result<WriteReply, Error> {
    let WriteReply { version, warnings } = match reply {
        Reply::Put(written) | Reply::Delete(written) | Reply::Register(RegisterReply::Applied(written, _)) => written,
        Reply::Register(RegisterReply::Current(current)) => {
            let version = current.version.filter(|_| current.value.is_some());
            let state = version.map_or("no value".to_string(), |version| format!("version {version}"));
            return Err(Error::invalid(
                ErrorCode::ConditionFailed,
                format!("the condition does not hold: the key has {state}"),
            ));
        }
        _ => return Err(malformed()),
    };
    let warnings = warnings.iter().take(WARNINGS_MAX).map(|warning| shortened(warning)).collect();
    Ok(WriteReply { version, warnings })
}

/// The bytes that count towards the size limit of the batch's reply.
fn reply_bytes(reply: &Reply) -> usize {
    let Reply::Get(reply) = reply else { return 0 };
    let Some(siblings) = &reply.siblings else { return reply.value.as_ref().map_or(0, Bytes::len) };
    siblings.context.len() + siblings.values.iter().map(|value| value.len() + VALUE_OVERHEAD_BYTES).sum::<usize>()
}

fn get_reply(GetReply { value, version, siblings, expires, .. }: GetReply) -> GetItemReply {
    let one = || SiblingValues { values: value.into_iter().collect(), context: Bytes::new() };
    let SiblingValues { values, context } = siblings.map_or_else(one, |siblings| *siblings);
    GetItemReply { values, version, context, expires }
}

fn item_failure(failure: Error) -> Error {
    let message = shortened(&failure.message);
    failure.with_message(message)
}

fn shortened(message: &str) -> String {
    match (0..=MESSAGE_BYTES_MAX).rfind(|end| message.is_char_boundary(*end)) {
        Some(end) if end < message.len() => format!("{}...", &message[..end]),
        _ => message.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_message_is_shortened_and_keeps_its_code() {
        let failure = Error::invalid(ErrorCode::SchemaViolation, "€".repeat(1_000));
        let received = item_failure(failure);
        assert_eq!((received.code, received.message.len()), (ErrorCode::SchemaViolation, 402));
    }
}
