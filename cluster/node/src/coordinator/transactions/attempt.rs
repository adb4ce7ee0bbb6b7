//! One attempt of a transaction: its record, its intents, and its commit.
//!
//! No operation is abandoned once it has been sent, so an attempt that ends in time knows every intent that it has left.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, World, linger, probe};

use super::cleanup::Leftovers;
use super::intents::conflict;
use super::record::Record;
use super::{AT_ONCE, Plan, claims, not_applied};
use crate::api::{
    ChangeCounts, ItemReply, KeyOf, Phase, RegisterCommand, RegisterReply, Staged, Staging, TransactReply,
};
use crate::context::{NodeContext, Running};
use crate::coordinator::caspaxos::{Store, unexpected};
use crate::internal_keys;
use crate::limits::MAX_TRANSACTION_BYTES;
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode};
use crate::register::Condition;
use crate::ring::PartitionId;
use crate::rpc::together;
use crate::versioning::{Holder, Stamp};

/// How many partitions are tried for one that this node proposes for.
const PARTITIONS_TRIED: u64 = 64;

pub(super) struct Attempt<'a> {
    pub(super) context: &'a NodeContext,
    pub(super) plan: &'a Plan,
    records: &'a Store<'a>,
    running: &'a Running,
    holder: Holder,
    /// The keys that have, or may have, an intent.
    held: BTreeSet<KeyOf>,
    /// Whether an intent may still be on its way.
    is_in_doubt: bool,
    waited: &'a mut Duration,
}

/// `None` if another request has aborted it. It adds the time that its intents wait for other transactions to `waited`.
pub(super) async fn run(
    context: &NodeContext,
    plan: &Plan,
    records: &Store<'_>,
    since: u64,
    waited: &mut Duration,
) -> Result<Option<TransactReply>, Error> {
    let coordinator = context.successor(records.target.coordinator.placement())?;
    // The record's three writes then need no forwarding.
    let running = context.transactions.begin(|number| {
        let partition = |turn: u64| {
            let mixed = (number * PARTITIONS_TRIED + turn).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32;
            (mixed % u64::from(coordinator.placement().partitions())) as u16
        };
        let own = (0..PARTITIONS_TRIED).map(partition).find(|it| coordinator.proposes_for(PartitionId(*it)));
        own.unwrap_or(partition(0))
    });
    let holder = Holder { transaction: running.id, since };
    let mut attempt = Attempt {
        context,
        plan,
        records,
        running: &running,
        holder,
        held: BTreeSet::new(),
        is_in_doubt: false,
        waited,
    };
    let result = attempt.decide().await;
    running.change(Phase::Pending, Phase::Aborted);
    let settled_at = attempt.is_in_doubt.then(|| plan.deadline + context.config.max_clock_offset);
    Leftovers { keys: Vec::from_iter(attempt.held), settled_at, running }.spawn(context).await;
    let reply = result?;
    let counters = &context.metrics;
    match &reply {
        None => Metrics::add(&counters.transactions_aborted, 1),
        Some(reply) if reply.is_replay => {}
        Some(reply) if reply.is_committed => Metrics::add(&counters.transactions_committed, 1),
        Some(_) => Metrics::add(&counters.transactions_cancelled, 1),
    }
    match reply {
        None if plan.never_waits => {
            Ok(Some(cancelled(plan.items.iter().map(|_| ItemReply::unread().failed(conflict())))))
        }
        reply => Ok(reply),
    }
}

pub(super) fn cancelled(items: impl IntoIterator<Item = ItemReply>) -> TransactReply {
    TransactReply { items: items.into_iter().collect(), ..TransactReply::default() }
}

pub(super) fn too_large() -> Error {
    let reason = format!(
        "the values in the reply would exceed {MAX_TRANSACTION_BYTES} bytes; ask for fewer, or with `no_values` for none"
    );
    Error::invalid(ErrorCode::ValueTooLarge, reason)
}

impl Attempt<'_> {
    async fn decide(&mut self) -> Result<Option<TransactReply>, Error> {
        let pending = self.create_record().await.map_err(not_applied)?;
        linger(&self.context.world, "a transaction waits before its intents").await;
        let Some(mut staged) = self.stage_items().await? else { return Ok(None) };
        let is_cancelled = |staged: &[Staged]| staged.iter().any(|it| it.before.reason.is_some());
        if !is_cancelled(&staged) && !claims::take(self, &mut staged).await? {
            return Ok(None);
        }
        if is_cancelled(&staged) {
            probe("transaction: an item cancels it");
            let is_one_moment = self.held.is_empty() || self.still_holds_keys(pending).await?;
            return Ok(is_one_moment.then(|| cancelled(staged.into_iter().map(|item| item.before))));
        }
        self.running.set_changes(self.count_changes(&staged));
        let reply = self.reply(staged)?;
        if let Some(idempotency) = &self.plan.idempotency {
            let command = idempotency.remember(self.records, &reply);
            let Staged { before, is_lost, .. } =
                self.stage(vec![(self.records, command)], Staging::default()).await?.remove(0);
            match before.reason() {
                Some(reason) if reason.code != ErrorCode::ConditionFailed => return Err(reason),
                Some(_) => {
                    probe("transaction: a concurrent repeat has committed first");
                    return idempotency.replay(before.value.unwrap_or_default()).map(Some);
                }
                None if is_lost => return Ok(None),
                None => {}
            }
        }
        linger(&self.context.world, "a transaction waits before its commit").await;
        Ok(self.commit(pending).await?.then_some(reply))
    }

    /// Another node can abort it through its record, and then write its keys.
    async fn still_holds_keys(&self, pending: Stamp) -> Result<bool, Error> {
        let record = self.records.get(internal_keys::record(self.running.id)).await.map_err(not_applied)?;
        Ok(record.version == Some(pending) && self.running.phase() == Phase::Pending)
    }

    fn count_changes(&self, staged: &[Staged]) -> ChangeCounts {
        let mut counts = ChangeCounts::new();
        for (item, (target, _)) in staged.iter().zip(&self.plan.items) {
            if item.is_change {
                *counts.entry(target.coordinator.placement().keyspace()).or_default() += 1;
            }
        }
        counts
    }

    /// Returns the record's version.
    async fn create_record(&mut self) -> Result<Stamp, Error> {
        let key_of = |keyspace, key: &Bytes| KeyOf { keyspace, key: key.clone() };
        let items = self.plan.items.iter();
        let keys = items.map(|(target, command)| key_of(target.coordinator.placement().keyspace(), &command.key));
        let keys = keys.chain(self.plan.idempotency.iter().map(|it| key_of(self.records.id(), &it.key)));
        let record = Record::new(Phase::Pending, keys.collect()).to_bytes();
        self.records.create_unique(internal_keys::record(self.running.id), record).await
    }

    /// `None` if it was aborted meanwhile.
    async fn stage_items(&mut self) -> Result<Option<Vec<Staged>>, Error> {
        let (plan, mut all) = (self.plan, Vec::new());
        let (mut bytes_left, mut bytes_written) = (MAX_TRANSACTION_BYTES, 0);
        let Plan { returns_values, omits_values, .. } = *plan;
        let holds_failure = plan.items.len() > 1;
        let options = Staging { returns_values, omits_values, holds_failure, ..Staging::default() };
        for items in plan.items.chunks(AT_ONCE) {
            let stores =
                Vec::from_iter(items.iter().map(|it| Store::of(self.context, it.0.clone(), Some(plan.deadline))));
            let commands = stores.iter().zip(items.iter().map(|(_, command)| command.clone())).collect();
            for mut staged in self.stage(commands, options).await? {
                match bytes_left.checked_sub(staged.before.bytes()) {
                    Some(left) => bytes_left = left,
                    None => staged.before = staged.before.without_value(),
                }
                bytes_written += staged.after.as_ref().map_or(0, ItemReply::bytes);
                all.push(staged);
            }
            if bytes_written > MAX_TRANSACTION_BYTES {
                return Err(too_large());
            }
            if all.iter().any(|staged| staged.is_lost) || self.running.phase() != Phase::Pending {
                return Ok(None);
            }
        }
        Ok(Some(all))
    }

    /// Puts an intent on each key. What is wrong with one command becomes its reason; any other failure is the attempt's.
    pub(super) async fn stage(
        &mut self,
        commands: Vec<(&Store<'_>, RegisterCommand)>,
        options: Staging,
    ) -> Result<Vec<Staged>, Error> {
        let staging = Some(Staging { holder: self.holder, ..options });
        let never_waits = self.plan.never_waits;
        let keys =
            Vec::from_iter(commands.iter().map(|(store, it)| KeyOf { keyspace: store.id(), key: it.key.clone() }));
        let running = commands.into_iter().map(|(store, command)| {
            let staging =
                store.run(RegisterCommand { staging, never_waits, id: None, idempotency_key: None, ..command });
            Box::pin(async move {
                store.context.stall("a transaction stalls before one of its intents").await;
                staging.await
            })
        });
        let clock = self.context.world.clock();
        let began = clock.now();
        let results = together(running.collect()).await;
        if results.iter().any(|result| matches!(result, Ok(RegisterReply::Staged(staged)) if staged.has_waited)) {
            *self.waited += clock.now().saturating_since(began);
        }
        let mut all = Vec::new();
        for (key, result) in keys.into_iter().zip(results) {
            let is_unknown = result.as_ref().is_err_and(Error::is_unknown);
            self.is_in_doubt |= is_unknown;
            self.held.extend((is_unknown || result.as_ref().is_ok_and(RegisterReply::is_applied)).then_some(key));
            all.push(match result {
                Ok(RegisterReply::Staged(staged)) => Ok(*staged),
                Ok(_) => Err(not_applied(unexpected())),
                Err(error) if error.code.is_caller_error() || error.code == ErrorCode::Conflict => {
                    Ok(Staged { before: ItemReply::unread().failed(error), ..Staged::default() })
                }
                Err(error) => Err(not_applied(error)),
            });
        }
        all.into_iter().collect()
    }

    /// What the client is told after a commit.
    fn reply(&self, staged: Vec<Staged>) -> Result<TransactReply, Error> {
        let mut items = Vec::new();
        for (Staged { before, after, .. }, (_, command)) in staged.into_iter().zip(&self.plan.items) {
            if before.is_value_omitted && !self.plan.omits_values && (after.is_none() || self.plan.returns_values) {
                return Err(too_large());
            }
            let mut item = after.clone().unwrap_or(before.clone());
            item.old = before.value.filter(|_| after.is_some() && self.plan.returns_values);
            item.key = command.is_key_generated.then(|| command.key.clone());
            items.push(item);
        }
        // One item may have its old and its new value, whatever their size.
        if items.len() > 1 && items.iter().map(ItemReply::bytes).sum::<usize>() > MAX_TRANSACTION_BYTES {
            return Err(too_large());
        }
        Ok(TransactReply { is_committed: true, id: Some(self.running.id), is_replay: false, items })
    }

    /// Returns `false` if it was aborted first.
    async fn commit(&mut self, pending: Stamp) -> Result<bool, Error> {
        if !self.running.change(Phase::Pending, Phase::Committing) {
            return Ok(false);
        }
        let mut record = Record::new(Phase::Committed, self.held.iter().cloned().collect());
        record.changes = self.running.status().changes;
        let record = record.to_bytes();
        let key = internal_keys::record(self.running.id);
        let written = self.records.write(key, Some(record), Some(Condition::Version(pending))).await;
        let phase = match &written {
            Ok(Some(_)) => Phase::Committed,
            Err(error) if error.is_unknown() => {
                probe("transaction: its commit is in doubt");
                Phase::Unknown
            }
            _ => Phase::Aborted,
        };
        self.running.change(Phase::Committing, phase);
        Ok(written?.is_some())
    }
}
