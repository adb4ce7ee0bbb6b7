//! A read reserves memory for its replies, and tells the replicas how much they may return.
//!
//! ```text
//!   reserve a guess ─▶ ask ─▶ "my rows need more" ─▶ release, reserve that ─▶ ask that replica again
//! ```

use stormglass_world::send_queue::SMALL_BYTES_MAX;
use stormglass_world::{Clock, Instant, MAX_FRAME_BYTES, World, probe};

use super::Coordinator;
use crate::flow::{ReadBudget, Slot};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode};
use crate::rpc::Exchange;
use crate::world::NodeId;

/// A read with its reservation.
pub(crate) struct Allowance<'c> {
    coordinator: &'c Coordinator,
    budget: &'c ReadBudget,
    pub(super) request: ReplicaRequest,
    pub(super) deadline: Instant,
    replies: usize,
    /// For each reply.
    pub(super) bytes: usize,
    slot: Option<Slot>,
}

impl Coordinator {
    /// Reserves memory for this many replies to a read.
    pub(crate) async fn reserve(
        &self,
        request: ReplicaRequest,
        replies: usize,
        deadline: Instant,
    ) -> Result<Allowance<'_>, Error> {
        let budgets = &self.flow().budgets;
        let is_page = matches!(request, ReplicaRequest::Scan(_) | ReplicaRequest::Cells(_));
        let budget = if is_page {
            &budgets.pages
        } else if budgets.rows.recent_bytes() > SMALL_BYTES_MAX
            && !self.flow().row_sizes.are_large(self.placement.keyspace())
        {
            probe("coordinator: a small read passes large ones");
            &budgets.small_rows
        } else {
            &budgets.rows
        };
        let bytes = budget.guess(replies);
        let mut allowance = Allowance { coordinator: self, budget, request, deadline, replies, bytes, slot: None };
        if !allowance.awaits_clients() {
            allowance.slot = budget.slots.take_with(replies * bytes);
        }
        if allowance.slot.is_none() {
            Box::pin(allowance.wait()).await?;
        }
        Ok(allowance)
    }
}

impl<'c> Allowance<'c> {
    /// The budget for a reply of this size. A large row has no place among the small ones.
    fn budget_for(&self, bytes: usize) -> &'c ReadBudget {
        let budgets = &self.coordinator.flow().budgets;
        let is_misplaced = bytes > SMALL_BYTES_MAX && std::ptr::eq(self.budget, &budgets.small_rows);
        if is_misplaced { &budgets.rows } else { self.budget }
    }

    /// Whether clients must first take the large replies that wait for them.
    fn awaits_clients(&self) -> bool {
        let replies = &self.coordinator.flow().budgets.replies;
        replies.bytes() >= replies.bytes_max() && self.budget.recent_bytes() > SMALL_BYTES_MAX
    }

    async fn wait(&mut self) -> Result<(), Error> {
        let is_new = self.slot.take().is_none();
        let flow = self.coordinator.flow();
        let clock = self.coordinator.world.clock();
        let now = clock.now();
        let until = now + self.deadline.saturating_since(now) / 2;
        let reserving = async {
            let entrance = if is_new { Some(self.budget.entrance.lock().await) } else { None };
            // The replies may have grown meanwhile.
            self.bytes = self.bytes.max(self.budget.recent_bytes());
            let slot = self.budget.slots.wait_for(self.replies * self.bytes).await;
            drop(entrance);
            if self.awaits_clients() {
                flow.budgets.replies.wait_for(1).await;
            }
            slot
        };
        self.slot = tokio::select! {
            biased;
            slot = reserving => Some(slot),
            () = clock.sleep_until(until) => None,
        };
        if self.slot.is_some() {
            return Ok(());
        }
        Metrics::add(&self.coordinator.metrics.requests_shed, 1);
        let reason = "large values have exhausted the memory budget for reads; try again later";
        Err(Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Backlog))
    }

    pub(crate) fn ask(&self, exchange: &Exchange, to: &[NodeId]) {
        self.coordinator.outbox.send(exchange.number(), to, &self.request, self.deadline, self.bytes);
    }

    /// Whether a reply has the rows, and not only their size.
    pub(crate) fn suffices(&self, reply: &ReplicaReply) -> bool {
        let bytes = reply.row_bytes().max(needed(reply));
        self.budget_for(bytes).note(bytes);
        if let Some(row) = &reply.row {
            self.coordinator.flow().row_sizes.note(self.coordinator.placement.keyspace(), row.len());
        }
        reply.needed_bytes == 0
    }

    /// Reserves what a reply has asked for.
    pub(super) async fn enlarge(&mut self, reply: &ReplicaReply) -> Result<(), Error> {
        probe("coordinator: a read needs a larger reservation");
        Metrics::add(&self.coordinator.metrics().reads_enlarged, 1);
        if needed(reply) > self.bytes {
            self.budget = self.budget_for(needed(reply));
            self.bytes = needed(reply) + needed(reply) / 8;
            Box::pin(self.wait()).await?;
        }
        Ok(())
    }

    /// Reserves that, and asks its sender again.
    pub(crate) async fn ask_again(
        &mut self,
        exchange: &Exchange,
        node: NodeId,
        reply: &ReplicaReply,
    ) -> Result<(), Error> {
        self.enlarge(reply).await?;
        self.ask(exchange, &[node]);
        Ok(())
    }
}

fn needed(reply: &ReplicaReply) -> usize {
    (reply.needed_bytes as usize).min(MAX_FRAME_BYTES)
}
