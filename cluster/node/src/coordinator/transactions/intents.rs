//! What a key's proposer does for a request that has met an intent, or a full outbox.
//!
//! ```text
//!   ask the coordinator ─┬─ decided ────▶ a read takes the value that counts; a write resolves the intent in its own ballot
//!                        ├─ pending ────▶ a read takes the old value; a write waits, or aborts it if it is the older one
//!                        ╰─ silent ─────▶ read the record; a write changes pending to aborted
//! ```

use std::ops::ControlFlow;
use std::pin::Pin;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, World, probe};

use super::record::{Record, visible};
use crate::api::{AwaitTransaction, Phase, PhaseReply, RegisterCommand, RegisterOperation};
use crate::context::{NodeContext, Target};
use crate::coordinator::caspaxos::store::{Store, out_of_time};
use crate::coordinator::caspaxos::unexpected;
use crate::internal_keys;
use crate::metadata::TRANSACTIONS;
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode};
use crate::register::{Current, Ended, Resolution, Upkeep};
use crate::versioning::{Holder, TransactionId};

/// How long a write waits before it looks at a full outbox again.
const BACKLOG_PAUSE: Duration = Duration::from_millis(20);

/// A coordinator that has been committing for this long is probably cut off from the record's replicas.
const COMMIT_PATIENCE: Duration = Duration::from_secs(1);

/// Limits on the wait for one reply of a coordinator. After two, it counts as dead.
const SILENCE_UNMEASURED: Duration = Duration::from_millis(200);
const SILENCE_MAX: Duration = Duration::from_secs(1);

/// How a request treats an undecided transaction.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Approach {
    /// It reads the old value.
    Reading,
    /// It fails.
    Refusing,
    /// It waits for the decision, and aborts only a transaction whose coordinator is dead.
    Waiting,
    /// It also aborts a transaction that is younger than itself. `None` for a single write that has met none yet.
    Competing(Option<Holder>),
}

impl Approach {
    pub(crate) fn of(command: &RegisterCommand) -> Self {
        match (&command.operation, command.staging) {
            (RegisterOperation::Upkeep(Upkeep::Rewrite), _) => Self::Waiting,
            (RegisterOperation::Read, None) => Self::Reading,
            _ if command.never_waits => Self::Refusing,
            (_, staging) => Self::Competing(staging.map(|staging| staging.holder)),
        }
    }
}

pub(crate) fn conflict() -> Error {
    Error::not_applied(ErrorCode::Conflict, "a concurrent transaction holds the key; try again")
        .with_cause(Cause::Contention)
}

/// The result of a read, or the intent that the next ballot resolves.
type Passed = ControlFlow<Current, Option<Resolution>>;

/// Boxed, because it runs requests of its own.
pub(crate) fn pass<'a>(
    context: &'a NodeContext,
    (target, key): (&'a Target, &'a Bytes),
    obstacle: Ended,
    approach: &'a mut Approach,
    deadline: Instant,
) -> Pin<Box<dyn Future<Output = Result<Passed, Error>> + Send + 'a>> {
    Box::pin(async move {
        let coordinator = &target.coordinator;
        let resolve = |id, status: PhaseReply| {
            ControlFlow::Continue(Some(status.resolution(id, coordinator.placement().keyspace())))
        };
        match obstacle {
            Ended::Blocked(Some(holder)) => {
                probe("transaction: a write meets an intent");
                Metrics::add(&context.metrics.intents_met, 1);
                let id = holder.transaction;
                let (wounds, waits) = match approach {
                    Approach::Competing(own) => {
                        let single = Holder { since: coordinator.hybrid_time(), ..Holder::default() };
                        (own.get_or_insert(single).is_older_than(&holder), true)
                    }
                    _ => (false, !matches!(approach, Approach::Refusing)),
                };
                match phase_of(context, AwaitTransaction { id, wounds, waits }, deadline).await? {
                    status if status.phase() == Phase::Pending => Err(conflict()),
                    status => Ok(resolve(id, status)),
                }
            }
            Ended::Blocked(None) => {
                probe("feed: a full outbox delays a write");
                coordinator.note_unpublished(key);
                context.sleep(BACKLOG_PAUSE).await;
                let reason = "the key is overloaded: its change feed is behind; try again later";
                let has_time = context.world.clock().now() + BACKLOG_PAUSE < deadline;
                has_time
                    .then_some(ControlFlow::Continue(None))
                    .ok_or(Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Backlog))
            }
            Ended::Covered(current, intent) => {
                probe("transaction: a read meets an intent");
                Metrics::add(&context.metrics.intents_met, 1);
                context.stall("a read stalls before it asks about an intent").await;
                let id = intent.holder.transaction;
                let has_expired =
                    |it: &Current| it.value.as_ref().is_some_and(|it| coordinator.has_expired(key, it.expires));
                // Only a proposal can decide that a value has expired, and an intent blocks it.
                let wounds = has_expired(&current);
                let waits = wounds || matches!(approach, Approach::Waiting);
                let status = phase_of(context, AwaitTransaction { id, wounds, waits }, deadline).await?;
                let phase = status.phase();
                Ok(match visible(current, *intent, phase) {
                    // A value that has expired only since the row was read still counts.
                    Some(current) if phase == Phase::Pending || !has_expired(&current) => ControlFlow::Break(current),
                    _ => resolve(id, status),
                })
            }
            _ => Err(unexpected()),
        }
    })
}

/// Never `Committing`, and `Pending` only if the request does not wait. `Unknown` means that there is no record.
async fn phase_of(context: &NodeContext, request: AwaitTransaction, deadline: Instant) -> Result<PhaseReply, Error> {
    let clock = context.world.clock();
    let mut committing_since = None;
    let finding = async {
        loop {
            let status = ask_coordinator(context, request).await;
            match status.phase() {
                Phase::Pending if request.waits => {}
                Phase::Committing
                    if request.waits
                        && clock.now() < *committing_since.get_or_insert(clock.now()) + COMMIT_PATIENCE => {}
                Phase::Unknown | Phase::Committing => {
                    let records = Store::named(context, TRANSACTIONS, Some(deadline)).await?;
                    return Ok(consult_record(&records, request.id, request.waits).await?.status());
                }
                _ => return Ok(status),
            }
        }
    };
    tokio::select! {
        biased;
        // Whatever became of the record, the request itself has not been applied.
        phase = finding => phase.map_err(|error: Error| Error::not_applied(error.code, error.message).with_cause(error.cause)),
        () = clock.sleep_until(deadline) => Err(out_of_time()),
    }
}

/// `Unknown` also if the coordinator does not answer.
pub(crate) async fn ask_coordinator(context: &NodeContext, request: AwaitTransaction) -> PhaseReply {
    let (node, own) = (request.id.coordinator(), context.coordinator());
    if context.world.buggify().fires("a transaction's coordinator is taken for dead") {
        return Phase::Unknown.into();
    }
    if node == own.node() {
        return context.await_transaction(request).await;
    }
    let silence = if own.knows_latency() { own.retransmission_timeout(2 * SILENCE_MAX) } else { SILENCE_UNMEASURED };
    for _ in 0..2 {
        if own.is_avoided(node) {
            return Phase::Unknown.into();
        }
        if let Some(reply) = context.call_node(node, request, AwaitTransaction::WAIT + silence).await {
            return reply.result.unwrap_or(Phase::Unknown.into());
        }
    }
    probe("transaction: its coordinator is silent");
    // It is probably also the proposer of the record.
    own.suspect(node);
    Phase::Unknown.into()
}

/// Reads a record. With `aborts`, a pending one is aborted first.
pub(crate) async fn consult_record(records: &Store<'_>, id: TransactionId, aborts: bool) -> Result<Record, Error> {
    let key = internal_keys::record(id);
    loop {
        let read = records.get(key.clone()).await?;
        let corrupt =
            || Error::not_applied(ErrorCode::CorruptData, format!("the record of transaction {id} is corrupt"));
        let record = Record::read(read.value.clone()).ok_or_else(corrupt)?;
        if record.state() != Phase::Pending || !aborts {
            return Ok(record);
        }
        records.context.stall("a request stalls before it aborts a record").await;
        let aborted = Record::new(Phase::Aborted, record.keys);
        if records.replace(key.clone(), &read, Some(aborted.to_bytes())).await?.is_some() {
            probe("transaction: a pending record is aborted");
            return Ok(aborted);
        }
    }
}

impl NodeContext {
    /// Answers for a transaction of this node.
    pub(crate) async fn await_transaction(
        &self,
        AwaitTransaction { id, wounds, waits }: AwaitTransaction,
    ) -> PhaseReply {
        if wounds && self.transactions.wound(id) {
            probe("transaction: an older request aborts a younger one");
        }
        let undecided: &[Phase] = if waits { &[Phase::Pending, Phase::Committing] } else { &[Phase::Committing] };
        tokio::select! {
            biased;
            phase = self.transactions.leaves(id, undecided) => phase,
            () = self.sleep(AwaitTransaction::WAIT) => self.transactions.status(id),
        }
    }
}
