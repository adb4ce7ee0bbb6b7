//! Sends a request to another node, whose service runs it with the permissions of a node.
//! Ask `supports` first for a request that older builds lack; they answer `upgrade_required`.

use std::time::Duration;

use engine::world::Clock;

use super::{Encoding, Request, Rpc};
use crate::Feature;
use crate::context::NodeContext;
use crate::message::{Header, Message};
use crate::outcome::Reported;
use crate::world::{ClusterWorld, Network, NodeId, Peer};

impl<W: ClusterWorld> NodeContext<W> {
    /// Sends a request once and waits for the reply; `None` on timeout, which leaves the outcome unknown.
    pub(crate) async fn call_node<R: Rpc>(
        &self,
        node: NodeId,
        request: R,
        timeout: Duration,
    ) -> Option<Reported<R::Reply>> {
        let clock = self.world.clock();
        let deadline = clock.now() + timeout;
        let mut exchange = self.forwarded.open();
        let request: Request = request.into();
        let is_typed = self.coordinator().placement().supports(Feature::TypedRequests);
        let encoding = if is_typed { Encoding::Typed } else { Encoding::Released };
        let encoded = request.encode(encoding, (timeout.as_micros() as u64).max(1));
        let sent = encoded.encoding();
        let header = Header::new(exchange.number(), self.cluster_and_epoch()).with_sender(self.sender_state());
        self.world.network().send(Peer::Node(node), Message::Request(encoded).encode(header));
        tokio::select! {
            biased;
            (_, reply) = exchange.reply() => Some(Reported::decode(R::KIND, sent, reply).of::<R>()),
            () = clock.sleep_until(deadline) => None,
        }
    }
}
