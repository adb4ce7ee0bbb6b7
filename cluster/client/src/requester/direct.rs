//! Sends a request to one node and waits for its reply, for a requester that has the network to itself.
//! It never sends a request again.

use stormglass_model::outcome::Reported;
use stormglass_protocol::api::{Kind, Reply};
use stormglass_protocol::message::{Call, Header, Message};
use stormglass_world::{AnyClusterWorld, ClusterWorld, Network, NodeId, Peer};

/// The request numbers of a requester without a pool.
#[derive(Default)]
pub(super) struct Direct {
    last_number: u64,
}

impl Direct {
    /// Waits for the reply, without a timeout.
    pub(super) async fn execute(
        &mut self,
        world: &AnyClusterWorld,
        node: NodeId,
        kind: Kind,
        request: Call,
    ) -> Reported<Reply> {
        self.last_number += 1;
        let frame = Message::Request(request).encode(Header::new(self.last_number, (0, 0)));
        world.network().send(Peer::Node(node), frame);
        loop {
            let (from, frame) = world.network().recv().await;
            let Ok((header, Message::Reply(reply))) = Message::decode(frame) else { continue };
            if from == Peer::Node(node) && header.request == self.last_number {
                return Reply::decode(kind, reply);
            }
        }
    }
}
