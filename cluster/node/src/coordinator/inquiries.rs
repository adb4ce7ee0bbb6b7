//! The one rule for repeating a request between nodes: ask first.
//!
//! ```text
//!   request ─▶ silence ─▶ a small inquiry, queued behind it ─▶ "working", or no answer ─▶ keep waiting, and ask again later
//!                                                              "not working" ──────────▶ lost: the caller may repeat it
//! ```
//!
//! A copy would queue behind the original on a slow link, and slow it further. "Lost" does not mean "not applied".

use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

use stormglass_world::{Clock, Delivery, Instant, Lane, World};

use super::Coordinator;
use crate::message::{Inquiry, ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::rpc::Exchange;
use crate::world::NodeId;

/// The longest interval between two inquiries.
pub(crate) const INTERVAL_MAX: Duration = Duration::from_secs(1);

/// By then, later inquiries wait behind it.
const LIFETIME: Duration = Duration::from_secs(4);

/// Background work waits this many times its patience for a peer that is still receiving it, or working on it.
const EXTENSION: u32 = 16;

/// The open inquiries of one operation: the node, the number of the request, and where the answers arrive.
#[derive(Default)]
pub(crate) struct Inquiries(Vec<(NodeId, u64, Exchange)>);

impl Inquiries {
    /// Asks about a request. Answers about an earlier request to that node no longer count.
    pub(crate) fn ask(&mut self, coordinator: &Coordinator, node: NodeId, about: u64, lane: Lane) {
        if node == coordinator.node {
            return;
        }
        let earlier = self.0.extract_if(.., |(asked, ..)| *asked == node).find(|(_, number, _)| *number == about);
        let exchange = earlier.map_or_else(|| coordinator.exchanges.open(), |(.., exchange)| exchange);
        Metrics::add(&coordinator.metrics().inquiries, 1);
        coordinator.flow().slow_nodes.bell.notify_one();
        coordinator.inquire(
            &exchange,
            &[node],
            Inquiry { about: Some(about), is_background: lane == Lane::Background, slow: Vec::new() },
        );
        self.0.push((node, about, exchange));
    }

    /// Ignores the answers of a node that has been sent a new request.
    pub(super) fn forget(&mut self, node: NodeId) {
        self.0.retain(|(asked, ..)| *asked != node);
    }

    /// Waits for a node that is not working on its request. Cancel safe.
    pub(crate) async fn lost(&mut self) -> NodeId {
        poll_fn(|context| {
            for place in 0..self.0.len() {
                while let Poll::Ready((node, answer)) = self.0[place].2.poll_reply(context) {
                    if !answer.is_working {
                        self.0.remove(place);
                        return Poll::Ready(node);
                    }
                }
            }
            Poll::Pending
        })
        .await
    }
}

impl Coordinator {
    pub(crate) fn inquire(&self, exchange: &Exchange, to: &[NodeId], inquiry: Inquiry) {
        let inquiry = ReplicaRequest::Inquiry(inquiry);
        for node in to {
            let mut delivery = Delivery::expiring(inquiry.lane(), LIFETIME);
            delivery.is_ordered = true;
            self.outbox.send_as(exchange.number(), *node, &inquiry, delivery);
        }
    }

    /// The time until the next inquiry about a request that was first sent at `began`. `silence` is the wait before the first.
    pub(crate) fn inquiry_interval(&self, silence: Duration, began: Instant) -> Duration {
        let waited = self.world.clock().now().saturating_since(began);
        silence.max(waited / 4).min(INTERVAL_MAX)
    }

    /// Waits for as long as a request is still on its way to a responsive node, or in progress there.
    pub(super) async fn until_lost(&self, node: NodeId, about: u64, lane: Lane) {
        let clock = self.world.clock();
        let mut inquiries = Inquiries::default();
        let mut last_reply = None;
        while node != self.node && !self.gone.has(node) && last_reply.replace(self.last_reply_of(node)) != last_reply {
            inquiries.ask(self, node, about, lane);
            let probe = self.exchanges.open();
            let until = clock.now() + INTERVAL_MAX;
            self.ask(&probe, &[node], &ReplicaRequest::Probe, until);
            tokio::select! {
                biased;
                _ = inquiries.lost() => return,
                () = clock.sleep_until(until) => {}
            }
        }
    }

    /// Sends a request to one node and waits for the reply; `None` on timeout.
    pub(crate) async fn ask_one(
        &self,
        node: NodeId,
        request: &ReplicaRequest,
        patience: Duration,
    ) -> Option<ReplicaReply> {
        let clock = self.world.clock();
        let began = clock.now();
        let lane = request.lane();
        let deadline = began + if lane == Lane::Background { EXTENSION * patience } else { patience };
        let mut exchange = self.exchanges.open();
        let number = exchange.number();
        self.ask(&exchange, &[node], request, deadline);
        let lost = async {
            clock.sleep_until(began + patience).await;
            Box::pin(self.until_lost(node, number, lane)).await;
        };
        tokio::select! {
            biased;
            (_, reply) = exchange.reply() => Some(reply),
            () = clock.sleep_until(deadline) => None,
            () = lost => None,
        }
    }
}
