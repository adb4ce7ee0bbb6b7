//! Copies everything that a plan needs from one source.
//!
//! ```text
//!   inventory ─▶ a few replica sets at a time ─▶ each keyspace that has rows ─▶ page by page, pausing as long as a page took
//!       ▲                                                                          │ a set that fails waits for the next pass,
//!       ╰──────────────────────────────────────────────────────────────────────────╯ and the others go on
//! ```

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use stormglass_world::{Clock, Limit, World, probe};

use super::{PAUSE, Round};
use crate::coordinator::Coordinator;
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::outcome::Error;
use crate::replica::range_of;
use crate::ring::PartitionId;
use crate::rpc::together;
use crate::transfer::{Cursor, SetId, Setback};
use crate::wire::ReplicaFill;
use crate::world::NodeId;

/// Replica sets that are read from one source at a time.
const LANES: Limit<usize> = Limit::new("streaming lanes per source", 2, 1);

/// Nearly empty keyspaces of one set that are read at a time.
const WIDTH_MAX: Limit<usize> = Limit::new("pages streamed concurrently in a lane", 16, 1);

const TIMEOUT_MIN: Duration = Duration::from_secs(2);
const TIMEOUT_MAX: Duration = Duration::from_secs(128);

/// The longest pause between two passes.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// Smaller pages do not affect clients and are not followed by a pause.
const PACED_BYTES: usize = 4 << 10;

/// The page timeout of each source. It doubles whenever it expires, so that a transfer ends over any link that makes progress.
#[derive(Debug, Default)]
pub(super) struct Timeouts(Mutex<BTreeMap<NodeId, Duration>>);

impl Timeouts {
    fn of(&self, source: NodeId) -> Duration {
        self.0.lock().get(&source).copied().unwrap_or(TIMEOUT_MIN)
    }

    fn set(&self, source: NodeId, timeout: Duration) {
        self.0.lock().insert(source, timeout.clamp(TIMEOUT_MIN, TIMEOUT_MAX));
    }
}

/// The ranges in which a source has data; `None` if it cannot list them.
type Inventory = Option<BTreeSet<(u32, PartitionId)>>;

/// The transfer from one source.
pub(super) struct Stream<'r> {
    pub(super) round: &'r Round<'r>,
    pub(super) source: NodeId,
    pub(super) timeouts: &'r Timeouts,
}

impl Stream<'_> {
    pub(super) async fn run(self) {
        let mut pause = PAUSE / 4;
        loop {
            let left = self.round.plan().left_of(self.source);
            if left.is_empty() {
                return;
            }
            match self.inventory().await {
                Ok(inventory) => {
                    let queue = Mutex::new(VecDeque::from(left));
                    together((0..LANES.get()).map(|_| Box::pin(self.lane(&queue, &inventory))).collect()).await;
                }
                Err(setback) => self
                    .round
                    .update(|plan| left.iter().for_each(|(id, _)| plan.fail(*id, self.source, setback.clone()))),
            }
            self.round.context.sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    async fn inventory(&self) -> Result<Inventory, Setback> {
        if self.round.context.down.has(self.source) {
            // Still contact the source, but do not make the plan wait for the timeout.
            self.round.update(|plan| {
                plan.left_of(self.source).into_iter().for_each(|(id, _)| plan.fail(id, self.source, Setback::Silent));
            });
        }
        let mut ranges = BTreeSet::new();
        let mut from = Bytes::new();
        loop {
            let is_first = from.is_empty();
            let ask = ReplicaRequest::Inventory { from };
            let Some(reply) = self.round.coordinator.ask_one(self.source, &ask, TIMEOUT_MIN).await else {
                // Over a lossy link, a long inventory that began again after each lost page would never end.
                return if is_first { Err(Setback::Silent) } else { Ok(None) };
            };
            if reply.refused.is_some() {
                probe("streaming: a source refuses its inventory");
                return Ok(None);
            }
            ranges.extend(reply.rows.iter().filter_map(|row| range_of(&row.key)));
            if reply.complete_until.is_empty() {
                return Ok(Some(ranges));
            }
            probe("streaming: an inventory continues on another page");
            from = reply.complete_until;
        }
    }

    async fn lane(&self, queue: &Mutex<VecDeque<(SetId, Cursor)>>, inventory: &Inventory) {
        let next = || queue.lock().pop_front();
        let mut width = 1;
        while let Some((id, cursor)) = next() {
            if let Err(setback) = self.copy_set(id, cursor, inventory, &mut width).await {
                // The next inventory request distinguishes a dead source from a lost or slow page.
                let is_silent = setback == Setback::Silent;
                let setback = if is_silent { Setback::Refused("a page timed out".to_string()) } else { setback };
                self.round.update(|plan| plan.fail(id, self.source, setback));
                if is_silent {
                    return;
                }
            }
        }
    }

    /// `width` is how many keyspaces are asked at once. It grows while each fits a small page, so that round trips and syncs are shared.
    async fn copy_set(
        &self,
        id: SetId,
        first: Cursor,
        inventory: &Inventory,
        width: &mut usize,
    ) -> Result<(), Setback> {
        let mut keyspaces = self.round.plan().keyspaces_from(id, first.keyspace);
        keyspaces.retain(|keyspace| inventory.as_ref().is_none_or(|ranges| ranges.contains(&(*keyspace, id.1))));
        let start =
            |keyspace| if keyspace == first.keyspace { first.clone() } else { Cursor { keyspace, key: Vec::new() } };
        let mut left: VecDeque<Cursor> = keyspaces.into_iter().map(start).collect();
        while !left.is_empty() {
            let asked = Vec::from_iter(left.drain(..left.len().min(*width)));
            let began = self.round.context.world.clock().now();
            let pages =
                together(asked.iter().map(|cursor| Box::pin(self.copy_page(id, cursor.clone()))).collect()).await;
            let mut is_large = false;
            for (cursor, page) in asked.iter().zip(pages).rev() {
                let (next, bytes) = page.inspect_err(|_| *width = 1)?;
                is_large |= bytes >= PACED_BYTES;
                if next.keyspace == cursor.keyspace {
                    left.push_front(next);
                }
            }
            self.round.update(|plan| plan.advance(id, self.source, left.front().cloned()));
            *width = if is_large { 1 } else { WIDTH_MAX.get().min(*width * 2) };
            if is_large {
                self.round.context.sleep(self.round.context.world.clock().now().saturating_since(began)).await;
            }
        }
        self.round.update(|plan| plan.advance(id, self.source, None));
        Ok(())
    }

    /// Returns the cursor after the page, and the page size in bytes.
    async fn copy_page(&self, id: SetId, cursor: Cursor) -> Result<(Cursor, usize), Setback> {
        let epoch = self.round.coordinator.placement().epoch();
        let coordinator =
            self.round.context.coordinator_for(cursor.keyspace).filter(|it| it.placement().epoch() == epoch);
        let coordinator = &*coordinator.ok_or_else(|| Setback::Local("the placement has changed".to_string()))?;
        let clock = self.round.context.world.clock();
        let replica = coordinator.replica();
        let partition = id.1;
        let keyspace = cursor.keyspace;
        let from = Bytes::from(cursor.key);
        let ReplicaReply { rows, complete_until, compared, .. } =
            self.fetch(coordinator, partition, from.clone()).await?;
        let rows: Vec<(Bytes, Bytes)> = rows.into_iter().map(|row| (row.key, row.row)).collect();
        let closed = compared.map_or(0, |compared| compared.closed);
        let local = |refusal: Error| {
            probe("streaming: a page cannot be stored");
            replica.note(&refusal);
            Setback::Local(refusal.message)
        };
        let serves = self.round.plan().serves(id);
        let missing = match serves {
            true => replica.take_in(&rows).await,
            false => replica.take_page(partition, (&from, &complete_until), &rows, closed).await,
        };
        let missing = missing.map_err(local)?;
        if complete_until.is_empty() && !serves {
            probe("streaming: a source's GC watermark is adopted");
            // From now on this disk must keep purged rows out, as its source does.
            replica
                .watermarks()
                .raise(replica.db(), (keyspace, partition), (0, closed), clock.now())
                .await
                .map_err(local)?;
        }
        let next = Cursor { keyspace: keyspace + u32::from(complete_until.is_empty()), key: complete_until.to_vec() };
        let bytes: usize = rows.iter().map(|(key, row)| key.len() + row.len()).sum();
        self.round.plan().count_page(missing, bytes as u64);
        Ok((next, bytes))
    }

    async fn fetch(
        &self,
        coordinator: &Coordinator,
        partition: PartitionId,
        from: Bytes,
    ) -> Result<ReplicaReply, Setback> {
        let clock = self.round.context.world.clock();
        let timeout = self.timeouts.of(self.source);
        let began = clock.now();
        let ask = ReplicaRequest::Fill(ReplicaFill { partition: u32::from(partition.0), from });
        let Some(mut reply) = coordinator.ask_one(self.source, &ask, timeout).await else {
            probe("streaming: a page times out");
            self.timeouts.set(self.source, timeout * 2);
            return Err(Setback::Silent);
        };
        if let Some(refused) = reply.refused.take() {
            probe("streaming: a source refuses a page");
            return Err(Setback::Refused(refused.message));
        }
        self.timeouts.set(self.source, (clock.now().saturating_since(began) * 4).max(timeout * 3 / 4));
        Ok(reply)
    }
}
