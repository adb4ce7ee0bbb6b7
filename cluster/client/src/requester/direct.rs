//! Sends a request to one node and waits for its reply, for a requester that has the network to itself.
//! It sends a request again only if an older node has refused its encoding.

use std::collections::BTreeMap;

use stormglass_api::{Agreement, Encoding, Kind, Reply};
use stormglass_protocol::message::{EncodedRequest, Header, Message};
use stormglass_protocol::outcome::Reported;
use stormglass_world::{AnyClusterWorld, ClusterWorld, Network, NodeId, Peer};

/// The request numbers of a requester without a pool, and its encoding with each node.
#[derive(Default)]
pub(super) struct Direct {
    last_number: u64,
    agreements: BTreeMap<NodeId, Agreement>,
}

impl Direct {
    /// Waits for the reply to a typed request, without a timeout.
    pub(super) async fn execute(
        &mut self,
        world: &AnyClusterWorld,
        node: NodeId,
        kind: Kind,
        request: &EncodedRequest,
    ) -> Reported<Reply> {
        let agreement = self.agreements.entry(node).or_default();
        let mut adapted = agreement.adapt(request);
        loop {
            self.last_number += 1;
            let sent = Encoding::of(&adapted);
            let frame = Message::Request(adapted).encode(Header::new(self.last_number, (0, 0)));
            world.network().send(Peer::Node(node), frame);
            let reply = loop {
                let (from, frame) = world.network().recv().await;
                let Ok((header, Message::Reply(reply))) = Message::decode(frame) else { continue };
                if from == Peer::Node(node) && header.request == self.last_number {
                    *agreement = Agreement::of_reply(&header, &reply);
                    break reply;
                }
            };
            match agreement.fall_back(request, sent, &reply) {
                Some(released) => adapted = released,
                None => return Reply::decode(kind, sent, reply),
            }
        }
    }
}
