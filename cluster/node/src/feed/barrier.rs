//! Waits until a feed has every change that was committed before.
//!
//! ```text
//!   intent of a committed transaction ─▶ outbox ─▶ shard
//! ```
//!
//! A change only moves to the right, so the barrier works from the left, and the shards are read after it. It waits for no later change.

use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, World, probe};

use crate::api::{KeyOf, RegisterCommand, RegisterReply};
use crate::context::{NodeContext, Operation};
use crate::coordinator::caspaxos::{Store, unexpected};
use crate::coordinator::transactions::resolve_committed;
use crate::coordinator::{AgendaPage, Coordinator, Late, Tried};
use crate::internal_keys;
use crate::metadata::TRANSACTIONS;
use crate::outcome::{Error, Level, Reported};
use crate::register::Upkeep;
use crate::ring::PartitionId;
use crate::rpc::together;
use crate::versioning::Stamp;

/// The keys that are awaited at a time.
const AT_ONCE: usize = 16;

/// The pause between two reads of an outbox, which doubles.
const PAUSE_MIN: Duration = Duration::from_millis(25);
const PAUSE_MAX: Duration = Duration::from_millis(400);

pub(super) struct Barrier<'a> {
    pub(super) context: &'a NodeContext,
    pub(super) rows: Store<'a>,
    /// The id of the feed's internal keyspace.
    pub(super) feed: u32,
    pub(super) shard: Option<PartitionId>,
    pub(super) deadline: Instant,
}

impl Barrier<'_> {
    /// Returns `false` if it takes over half of the time that is left.
    pub(super) async fn pass(&self) -> Result<bool, Error> {
        let patience = self.deadline.saturating_since(self.context.world.clock().now()) / 2;
        let passing = async {
            self.resolve_transactions().await?;
            self.for_each(&self.rows, self.shard, |key, version| self.await_published(key, version)).await
        };
        tokio::select! {
            biased;
            passed = passing => passed.map(|()| true),
            () = self.context.sleep(patience) => Ok(false),
        }
    }

    async fn resolve_transactions(&self) -> Result<(), Error> {
        // The first transaction of a cluster begins an epoch, in which the reader has read the shards.
        self.context.wait_for_metadata(self.deadline).await?;
        if self.context.keyspaces().get(TRANSACTIONS).is_none() {
            return Ok(());
        }
        let records = &Store::named(self.context, TRANSACTIONS, Some(self.deadline)).await?;
        let placement = self.rows.target.coordinator.placement();
        let is_wanted = |KeyOf { keyspace, key }: &KeyOf| {
            *keyspace == placement.keyspace() && self.shard.is_none_or(|shard| shard == placement.partition_of(key))
        };
        self.for_each(records, None, |key, _| async move {
            resolve_committed(records, internal_keys::transaction_of(&key).ok_or_else(unexpected)?, is_wanted).await
        })
        .await
    }

    async fn await_published(&self, key: Bytes, version: Stamp) -> Result<(), Error> {
        let mut pause = PAUSE_MIN;
        loop {
            let read = self.rows.run(RegisterCommand::upkeep(key.clone(), Upkeep::ReadOutbox(self.feed))).await?;
            let RegisterReply::Changes(changes) = read else { return Err(unexpected()) };
            if changes.first().is_none_or(|oldest| oldest.version() > version) {
                return Ok(());
            }
            probe("feed: a reader waits for an unpublished change");
            self.context.sleep(pause).await;
            pause = (2 * pause).min(PAUSE_MAX);
        }
    }

    /// Visits the keys on the agendas of a keyspace.
    async fn for_each<F>(
        &self,
        store: &Store<'_>,
        only: Option<PartitionId>,
        visit: impl Fn(Bytes, Stamp) -> F,
    ) -> Result<(), Error>
    where
        F: Future<Output = Result<(), Error>>,
    {
        let mut next = Some(Bytes::new());
        while let Some(from) = next {
            let target = store.target.until(self.context, self.deadline);
            let listing = ListAgendas { from, only, deadline: self.deadline };
            let page = self.context.across_epochs(&target, listing).await.completed.result?;
            for keys in page.keys.chunks(AT_ONCE) {
                let visits = keys.iter().map(|(key, version)| Box::pin(visit(key.clone(), *version))).collect();
                together(visits).await.into_iter().collect::<Result<(), Error>>()?;
            }
            next = page.next;
        }
        Ok(())
    }
}

struct ListAgendas {
    from: Bytes,
    only: Option<PartitionId>,
    deadline: Instant,
}

impl Operation for ListAgendas {
    type Output = AgendaPage;

    async fn attempt(&mut self, coordinator: &Coordinator, _: Level, _: Duration) -> (Tried<AgendaPage>, Option<Late>) {
        let mut newer_epoch = None;
        let result = coordinator.list_agendas(self.from.clone(), self.only, self.deadline, &mut newer_epoch).await;
        (Tried { completed: Reported::new(result, None), newer_epoch }, None)
    }
}
