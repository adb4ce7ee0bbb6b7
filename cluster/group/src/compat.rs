//! The released handle of the group, which names its world and takes released types.
//! It forwards to the working one.

use std::marker::PhantomData;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use stormglass_metadata::{Answer, Founding, Request};
use stormglass_protocol::outcome::Failure;
use stormglass_protocol::ring::Placement;
use stormglass_protocol::wire::{self, GroupMessage, MetadataAsk, MetadataReply};
use stormglass_world::{AnyClusterWorld, ClusterWorld, NodeId};

use crate::group::{self, View};
use crate::store::OpenError;

/// A node's member of the metadata group. Clones are the same member.
#[derive(Clone)]
pub struct Group<W: ClusterWorld> {
    group: group::Group,
    world: PhantomData<fn() -> W>,
}

impl<W: ClusterWorld> From<group::Group> for Group<W> {
    fn from(group: group::Group) -> Self {
        Self { group, world: PhantomData }
    }
}

impl<W: ClusterWorld> Group<W> {
    /// Starts this node's member from its disk. An empty disk bootstraps from `founding` if that is given, and otherwise waits
    /// until a cluster adds it.
    ///
    /// A node that lost its disk must start without `founding`, because it may already have voted.
    pub async fn start(world: W, node: NodeId, data: &Path, founding: Option<&Founding>) -> Result<Self, OpenError> {
        group::Group::start(AnyClusterWorld::new(world), node, data, founding).await.map(Self::from)
    }

    /// Executes a client request, forwarding it to the leader if needed. `number` is the client id and sequence number.
    pub async fn request(&self, request: Request, number: (u64, u64), timeout: Duration) -> Result<Answer, Failure> {
        Ok(self.group.execute(request.into(), number, timeout).await?)
    }

    /// The member itself, which takes the current commands.
    #[doc(hidden)]
    pub fn member(&self) -> &group::Group {
        &self.group
    }

    /// The latest published state.
    pub fn view(&self) -> Arc<View> {
        self.group.view()
    }

    /// The former voters during a membership change, otherwise none. Until the change ends, a majority of them is needed too.
    pub fn outgoing_voters(&self) -> Vec<NodeId> {
        self.group.outgoing_voters()
    }

    /// The newest known placement; epoch 0 while the node belongs to no cluster.
    pub fn placement(&self) -> Arc<Placement> {
        self.group.placement()
    }

    /// Persists all state and closes the store.
    pub async fn close(&self) -> Result<(), engine::Error> {
        self.group.close().await
    }

    /// Delivers a message from another member. Drops it if the inbox is full, which Raft tolerates.
    pub fn hear(&self, from: NodeId, message: Box<GroupMessage>) {
        self.group.hear(from, message);
    }

    /// Delivers the identity that a node returned for a probe or a misaddressed message.
    pub fn meet(&self, from: NodeId, identity: wire::IdentityReply) {
        self.group.meet(from, identity);
    }

    /// Delivers the reply to a forwarded request. Returns false if the caller is no longer waiting.
    pub fn hear_reply(&self, exchange: u64, from: NodeId, reply: MetadataReply) -> bool {
        self.group.hear_reply(exchange, from, reply)
    }

    /// Handles a request forwarded by another node.
    pub async fn answer(&self, ask: MetadataAsk) -> MetadataReply {
        self.group.answer(ask).await
    }

    /// Tells a node without a cluster that `from` knows it as a member of `cluster`.
    #[doc(hidden)]
    pub fn deliver_membership_notice(&self, from: NodeId, cluster: u64) {
        self.group.deliver_membership_notice(from, cluster);
    }

    /// The node's address and the recorded one, if it may be a copy and waits for an operator to change that.
    #[doc(hidden)]
    pub fn awaited_move(&self) -> Option<(String, String)> {
        self.group.awaited_move()
    }
}
