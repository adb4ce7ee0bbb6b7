//! Sends a request to another node, whose service runs it with the permissions of a node.
//! Ask `supports` first for a request that the last release lacks; it answers `upgrade_required`.

use std::future::poll_fn;
use std::marker::PhantomData;
use std::task::{Context, Poll};
use std::time::Duration;

use stormglass_world::{Clock, Delivery, Lane, World};

use crate::api::{Kind, Reply, Request, Rpc};
use crate::context::NodeContext;
use crate::message::{Header, Message, Return};
use crate::outcome::Reported;
use crate::rpc::Exchange;
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// A request that another node has not answered yet.
pub(crate) struct Sent<R> {
    exchange: Exchange<Return>,
    request: PhantomData<fn() -> R>,
}

impl<R: Rpc> Sent<R> {
    pub(crate) fn number(&self) -> u64 {
        self.exchange.number()
    }

    pub(crate) fn poll_reply(&mut self, context: &mut Context<'_>) -> Poll<Reported<R::Reply>> {
        self.exchange.poll_reply(context).map(|(_, reply)| Reply::decode(R::KIND, reply).and_then(R::from_reply))
    }
}

/// The lane for a request between nodes, or for its reply. Silence after some requests is taken for the death of a node.
pub(crate) fn lane_of(kind: Kind, usual: Lane) -> Lane {
    if matches!(kind, Kind::AwaitTransaction | Kind::BackupHold | Kind::ExchangeMarks) { Lane::Control } else { usual }
}

impl NodeContext {
    /// Sends a request once and waits for the reply; `None` on timeout, which leaves the outcome unknown.
    pub(crate) async fn call_node<R: Rpc>(
        &self,
        node: NodeId,
        request: R,
        timeout: Duration,
    ) -> Option<Reported<R::Reply>> {
        let clock = self.world.clock();
        let deadline = clock.now() + timeout;
        let mut sent = self.send_to_node(node, request, timeout);
        tokio::select! {
            biased;
            reply = poll_fn(|context| sent.poll_reply(context)) => Some(reply),
            () = clock.sleep_until(deadline) => None,
        }
    }

    /// Sends a request once. The other node works on it for up to `timeout`.
    pub(crate) fn send_to_node<R: Rpc>(&self, node: NodeId, request: R, timeout: Duration) -> Sent<R> {
        let exchange = self.forwarded.open();
        let request: Request = request.into();
        let encoded = request.encode((timeout.as_micros() as u64).max(1));
        let header = Header::new(exchange.number(), self.cluster_and_epoch()).with_sender(self.sender_state());
        self.world.network().send_with(
            Peer::Node(node),
            Message::Request(encoded).encode(header),
            Delivery::expiring(lane_of(R::KIND, Lane::Request), timeout),
        );
        Sent { exchange, request: PhantomData }
    }
}
