//! Dispatches incoming frames. Connections call it concurrently. Nothing here blocks; slow work runs in its own task.
//!
//! ```text
//!   client request ──▶ deduplicate ──▶ Service        replica request ─────────▶ ReplicaService
//!   replica reply ───▶ the pending exchange           metadata group message ──▶ the group's inbox
//! ```

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use engine::world::{Clock, Tasks};

use crate::access::Credential;
use crate::context::NodeContext;
use crate::metadata::Group;
use crate::metrics::Metrics;
use crate::rpc::{Duplicates, RecentRequests};
use crate::service::{ReplicaService, ReplyTo, Service};
use crate::wire::{self, Body, Message};
use crate::workers::GossipInbox;
use crate::world::{ClientId, ClusterWorld, Network, NodeId, Peer};

pub(super) struct Inbox<W: ClusterWorld> {
    pub(super) context: Arc<NodeContext<W>>,
    pub(super) service: Arc<Service<W>>,
    pub(super) replicas: Arc<ReplicaService<W>>,
    pub(super) gossip: Arc<GossipInbox>,
    pub(super) client_requests: Mutex<Duplicates>,
    /// Deduplicates the requests forwarded by other nodes.
    pub(super) forwarded: Mutex<RecentRequests>,
}

impl<W: ClusterWorld> Inbox<W> {
    pub(super) fn receive(&self, from: Peer, frame: Bytes) {
        match (from, wire::decode(frame.clone())) {
            (Peer::Client(client), Ok(message)) => self.receive_from_client(client, message),
            (Peer::Node(node), Ok(message)) => self.receive_from_node(node, message, &frame),
            (_, Err(_)) => Metrics::add(&self.context.metrics.frames_malformed, 1),
        }
    }

    fn receive_from_client(&self, client: ClientId, message: Message) {
        let mut duplicates = self.client_requests.lock().unwrap_or_else(PoisonError::into_inner);
        let is_first = duplicates.is_first(client, message.request);
        drop(duplicates);
        if !is_first {
            return Metrics::add(&self.context.metrics.client_duplicates, 1);
        }
        let credential = self.context.access.credential(client);
        self.service.submit((client, message.request), &credential, message.body, ReplyTo::Network);
    }

    fn receive_from_node(&self, node: NodeId, message: Message, frame: &[u8]) {
        let context = &self.context;
        let cluster = if let Body::Group(said) = &message.body { said.cluster } else { message.cluster };
        if context.group.as_ref().is_some_and(|group| group.lineage().contradicts(cluster, frame)) {
            return Metrics::add(&context.metrics.frames_malformed, 1);
        }
        // A node of another cluster may have the same name.
        if context.down.has(node) && [0, context.cluster_and_epoch().0].contains(&message.cluster) {
            context.down.is_there(node, context.world.clock().now());
        }
        match message.body {
            Body::Presence(presence) => {
                if context.observe_epoch(node, message.cluster, message.epoch) {
                    self.gossip.deliver(presence.said);
                }
            }
            Body::ReplicaReply(reply) => {
                let is_ours = context.observe_epoch(node, message.cluster, message.epoch);
                // From a node of another cluster, accept only refusals.
                if !is_ours && reply.refused.is_none() {
                    return Metrics::add(&context.metrics.frames_malformed, 1);
                }
                let coordinator = context.coordinator();
                coordinator.note_reply(node);
                if !coordinator.exchanges().deliver(message.request, node, reply) {
                    Metrics::add(&context.metrics.replies_late, 1);
                }
            }
            Body::ClientMetadata(_) if context.observe_epoch(node, message.cluster, message.epoch) => {
                let mut recent = self.forwarded.lock().unwrap_or_else(PoisonError::into_inner);
                if !recent.is_first(node, message.request) {
                    return Metrics::add(&context.metrics.client_duplicates, 1);
                }
                drop(recent);
                let number = (ClientId(u64::from(node.0)), message.request);
                self.service.submit(number, &Credential::Node, message.body, ReplyTo::Node(node));
            }
            Body::ClientReply(reply) => {
                context.coordinator().note_reply(node);
                if !context.forwarded.deliver(message.request, node, reply) {
                    Metrics::add(&context.metrics.replies_late, 1);
                }
            }
            Body::ReplicaGet(_)
            | Body::ReplicaPut(_)
            | Body::ReplicaScan(_)
            | Body::ReplicaFill(_)
            | Body::ReplicaCompare(_)
            | Body::ReplicaMissing(_)
            | Body::ReplicaHeal(_)
            | Body::ReplicaSettle(_)
            | Body::ReplicaHints(_)
            | Body::ReplicaUpdate(_)
            | Body::ReplicaVote(_)
            | Body::ReplicaCells(_) => self.replicas.submit(node, message),
            _ => match &context.group {
                Some(group) => self.serve_group(group, node, message, frame),
                None => Metrics::add(&context.metrics.frames_malformed, 1),
            },
        }
    }

    /// Passes a message to this node's member of the metadata group.
    fn serve_group(&self, group: &Group<W>, node: NodeId, message: Message, frame: &[u8]) {
        let metrics = &self.context.metrics;
        match message.body {
            Body::Group(said) => group.hear_acknowledged(node, said, wire::Acknowledgements::of(frame)),
            Body::Stranger(stranger) => group.meet_responder(node, stranger, wire::Responder::of(frame)),
            Body::MetadataReply(reply) => {
                if !group.hear_reply(message.request, node, reply) {
                    Metrics::add(&metrics.replies_late, 1);
                }
            }
            Body::MetadataAsk(ask) => {
                if message.cluster != group.placement().cluster() {
                    return Metrics::add(&metrics.frames_malformed, 1);
                }
                let mut recent = self.forwarded.lock().unwrap_or_else(PoisonError::into_inner);
                if !recent.is_first(node, message.request) {
                    return Metrics::add(&metrics.replica_duplicates, 1);
                }
                drop(recent);
                let (group, context) = (group.clone(), self.context.clone());
                let part = async move {
                    let reply = group.answer(ask).await;
                    let frame = wire::encode_in(message.cluster, message.request, 0, Body::MetadataReply(reply));
                    context.world.network().send(Peer::Node(node), group.lineage().stamp(frame));
                };
                drop(self.context.world.tasks().spawn("metadata for another node", part));
            }
            _ => Metrics::add(&metrics.frames_malformed, 1),
        }
    }
}
