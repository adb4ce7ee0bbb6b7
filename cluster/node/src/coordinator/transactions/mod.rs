//! Transactions over linearizable keys.
//!
//! | file | job |
//! |---|---|
//! | `record.rs` | the protocol, without I/O |
//! | `intents.rs` | what a request does about an intent on its key |
//! | `attempt.rs` | one attempt, from its record to its commit |
//! | `claims.rs` | unique indexes: one more key for each new value |
//! | `idempotency.rs` | one more key, with the reply |
//! | `cleanup.rs` | resolves the keys and deletes the record, also for a dead coordinator |
//! | `snapshot.rs` | a transaction that only reads needs none of that |

mod attempt;
pub(crate) mod claims;
mod cleanup;
mod idempotency;
pub(super) mod intents;
pub(crate) mod record;
mod snapshot;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, World, probe};

pub(crate) use self::cleanup::{finish_abandoned, resolve_committed};
pub(crate) use self::idempotency::Idempotency;
use super::caspaxos::store::blame_contention;
use super::caspaxos::{Store, unexpected};
use crate::api::{RegisterCommand, RegisterReply, TransactReply};
use crate::context::{NodeContext, Target};
use crate::key_locks::Turn;
use crate::metadata::{Command, Request, TRANSACTIONS};
use crate::outcome::Error;

/// The keys of one transaction that are worked on at a time. It bounds the memory for their values.
const AT_ONCE: usize = 25;

/// A validated transaction.
pub(crate) struct Plan {
    /// No key occurs twice.
    pub(crate) items: Vec<(Target, RegisterCommand)>,
    pub(crate) idempotency: Option<Idempotency>,
    pub(crate) never_waits: bool,
    pub(crate) returns_values: bool,
    pub(crate) omits_values: bool,
    pub(crate) deadline: Instant,
}

/// An error has an unknown outcome only if the transaction had begun to commit.
pub(crate) async fn run(context: &NodeContext, plan: &Plan) -> Result<TransactReply, Error> {
    let clock = context.world.clock();
    let began = clock.now();
    if plan.idempotency.is_none()
        && let Some(reply) = snapshot::read(context, plan).await.map_err(not_applied)?
    {
        return Ok(reply);
    }
    // A snapshot fails only if other writes get in its way.
    let competed = clock.now().saturating_since(began);
    let records = records(context, plan.deadline).await.map_err(not_applied)?;
    if let Some(idempotency) = &plan.idempotency
        && let Some(reply) = idempotency.look_up(&records).await.map_err(not_applied)?
    {
        return Ok(reply);
    }
    let queued = clock.now();
    let _turn = take_turn(context, plan).await;
    // It keeps its age across attempts, so in the end it is the oldest, and no other aborts it.
    let since = records.target.coordinator.hybrid_time();
    let blame = |error, waited| blame_contention(error, competed + waited, plan.deadline.saturating_since(began));
    let (reply, waited) = loop {
        // The wait for its turn, and all aborted attempts.
        let mut waited = clock.now().saturating_since(queued);
        match attempt::run(context, plan, &records, since, &mut waited).await {
            Ok(Some(reply)) => break (reply, waited),
            Ok(None) => probe("transaction: an aborted one is attempted again"),
            Err(error) => return Err(blame(error, waited)),
        }
    };
    match &plan.idempotency {
        Some(idempotency) if idempotency.keeps_cancellation && !reply.is_committed && !reply.is_replay => {
            idempotency.keep(&records, reply, plan.never_waits).await.map_err(|error| blame(not_applied(error), waited))
        }
        _ => Ok(reply),
    }
}

/// Queues the transactions of one item behind each other. All would otherwise wake at each decision, and abort each other's attempts.
/// After a quarter of its time one competes without its turn, because the holder may be stuck.
async fn take_turn<'c>(context: &'c NodeContext, plan: &Plan) -> Option<Turn<'c, (u32, Bytes)>> {
    match &plan.items[..] {
        [(target, command)] if !plan.never_waits => {
            let key = (target.coordinator.placement().keyspace(), command.key.clone());
            let timeout =
                async { context.sleep(plan.deadline.saturating_since(context.world.clock().now()) / 4).await };
            context.item_locks.take(vec![key], timeout).await
        }
        _ => None,
    }
}

/// Runs a single write as a transaction, for its idempotency key or its claims.
pub(crate) async fn run_one(
    context: &NodeContext,
    item: (Target, RegisterCommand),
    idempotency: Option<Idempotency>,
    deadline: Instant,
) -> Result<RegisterReply, Error> {
    let never_waits = item.1.never_waits;
    let plan =
        Plan { items: vec![item], idempotency, never_waits, returns_values: false, omits_values: false, deadline };
    run(context, &plan).await?.items.pop().ok_or_else(unexpected)?.into_single()
}

/// Only the commit can apply a transaction, whatever became of the other writes.
pub(crate) fn not_applied(error: Error) -> Error {
    error.with_outcome(crate::outcome::Outcome::NotApplied)
}

/// The keyspace of the records, which the first transaction of a cluster creates.
pub(crate) async fn records(context: &NodeContext, deadline: Instant) -> Result<Store<'_>, Error> {
    let group = &context.group;
    if group.keyspaces().get(TRANSACTIONS).is_none() {
        let left = deadline.saturating_since(context.world.clock().now());
        Box::pin(group.execute(Request::Change(Command::EnableTransactions), context.transactions.new_caller(), left))
            .await?;
    }
    Store::named(context, TRANSACTIONS, Some(deadline)).await
}
