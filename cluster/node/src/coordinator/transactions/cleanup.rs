//! Ends a decided transaction: resolves every key, and only then deletes the record.
//!
//! Its coordinator does that after the reply. If it fails or dies, the record's replicas find the record in their agendas.

use std::collections::BTreeMap;

use stormglass_world::{Clock, Instant, Limit, TaskHandle, Tasks, World, linger, probe};

use super::AT_ONCE;
use super::intents::{ask_coordinator, consult_record};
use crate::api::{AwaitTransaction, KeyOf, Phase, PhaseReply};
use crate::context::{NodeContext, Running};
use crate::coordinator::caspaxos::Store;
use crate::internal_keys;
use crate::metadata::TRANSACTIONS;
use crate::metrics::Metrics;
use crate::outcome::Error;
use crate::register::Upkeep;
use crate::rpc::together;
use crate::versioning::TransactionId;

/// While a node has more attempts than this, each is cleaned up before its reply, which slows the clients down.
const BEHIND_MAX: Limit<usize> = Limit::new("transactions cleaned up after their replies", 1_024, 1);

const DELETION_INTERVAL_MILLIS: Limit<u64> = Limit::new("milliseconds between deletions of records", 25, 1);

/// What an attempt has left.
pub(super) struct Leftovers {
    pub(super) running: Running,
    pub(super) keys: Vec<KeyOf>,
    /// When an intent that is still on its way can no longer arrive.
    pub(super) settled_at: Option<Instant>,
}

impl Leftovers {
    pub(super) async fn spawn(self, context: &NodeContext) {
        let is_behind = context.transactions.count() > BEHIND_MAX.get();
        let is_awaited = is_behind && self.running.phase() == Phase::Committed;
        let shared = context.shared();
        let cleanup = async move {
            if self.clean_up(&shared).await.is_err() {
                probe("transaction: its coordinator cannot clean up");
            }
        };
        let task =
            context.world.tasks().spawn("transaction cleanup", context.world.clock().read_once_per_poll(cleanup));
        if is_awaited {
            tokio::select! {
                biased;
                _ = task.join() => {}
                () = context.sleep(AwaitTransaction::WAIT) => {}
            }
        }
    }

    async fn clean_up(self, context: &NodeContext) -> Result<(), Error> {
        linger(&context.world, "a transaction waits before it is resolved").await;
        let records = Store::named(context, TRANSACTIONS, None).await?;
        let status = match self.running.phase() {
            Phase::Unknown => consult_record(&records, self.running.id, true).await?.status(),
            _ => self.running.status(),
        };
        if let Some(time) = self.settled_at {
            context.world.clock().sleep_until(time).await;
        }
        finish(context, &records, (self.running.id, status), &self.keys).await
    }
}

/// Ends a transaction whose record this node's replica holds, unless its coordinator is at work.
pub(crate) async fn finish_abandoned(context: &NodeContext, id: TransactionId) -> Result<(), Error> {
    if ask_coordinator(context, AwaitTransaction { id, wounds: false, waits: false }).await.phase() != Phase::Unknown {
        return Ok(());
    }
    let records = Store::named(context, TRANSACTIONS, None).await?;
    let record = consult_record(&records, id, true).await?;
    if record.state() == Phase::Unknown {
        // This replica has missed the deletion.
        return records.upkeep(internal_keys::record(id), Upkeep::Rewrite).await;
    }
    if record.state() == Phase::Committed {
        probe("transaction: a worker finishes a committed one");
    }
    finish(context, &records, (id, record.status()), &record.keys).await?;
    Metrics::add(&context.metrics.transactions_recovered, 1);
    Ok(())
}

async fn finish(
    context: &NodeContext,
    records: &Store<'_>,
    (id, status): (TransactionId, PhaseReply),
    keys: &[KeyOf],
) -> Result<(), Error> {
    resolve(context, (id, status), keys).await?;
    await_next_deletions(context).await;
    records.write(internal_keys::record(id), None, None).await.map(drop)
}

/// Nothing waits for the deletion of a record. So all of a node's begin at the same moments, and share their frames and syncs.
async fn await_next_deletions(context: &NodeContext) {
    let clock = context.world.clock();
    let micros = clock.now().as_micros().next_multiple_of(1_000 * DELETION_INTERVAL_MILLIS.get());
    clock.sleep_until(Instant::from_micros(micros)).await;
}

/// Resolves some keys of a transaction, if it has committed.
pub(crate) async fn resolve_committed(
    records: &Store<'_>,
    id: TransactionId,
    is_wanted: impl Fn(&KeyOf) -> bool,
) -> Result<(), Error> {
    let mut record = consult_record(records, id, false).await?;
    if record.state() != Phase::Committed {
        return Ok(());
    }
    record.keys.retain(is_wanted);
    resolve(records.context, (id, record.status()), &record.keys).await
}

async fn resolve(
    context: &NodeContext,
    (id, status): (TransactionId, PhaseReply),
    keys: &[KeyOf],
) -> Result<(), Error> {
    let mut stores = BTreeMap::new();
    for KeyOf { keyspace, .. } in keys {
        if !stores.contains_key(keyspace) {
            stores.insert(*keyspace, Store::numbered(context, *keyspace, None).await?);
        }
    }
    let resolve = |keyspace| Upkeep::Resolve(status.resolution(id, keyspace));
    let mut results = Vec::new();
    for keys in keys.chunks(AT_ONCE) {
        // The keys of a keyspace that is gone need nothing.
        let resolving = keys.iter().filter_map(|KeyOf { keyspace, key }| {
            Some(stores[keyspace].as_ref()?.upkeep(key.clone(), resolve(*keyspace)))
        });
        let resolving = resolving.map(|resolution| async move {
            context.stall("a transaction stalls before it resolves a key").await;
            resolution.await
        });
        results.extend(together(resolving.map(Box::pin).collect()).await);
    }
    results.into_iter().collect()
}
