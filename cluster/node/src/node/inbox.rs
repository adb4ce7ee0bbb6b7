//! Dispatches incoming frames. Connections call it concurrently. Nothing here blocks; slow work runs in its own task.
//!
//! ```text
//!   client request ──▶ deduplicate ──▶ Service        replica request ─────────▶ ReplicaService
//!   replica reply ───▶ the pending exchange           metadata group message ──▶ the group's inbox
//! ```

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use stormglass_group::Group;
use stormglass_world::{Delivery, Lane, Tasks, World, probe};

use crate::access::Credential;
use crate::context::NodeContext;
use crate::message::{Header, Message, ReplicaReply, ReplicaRequest, refuse_outdated_client};
use crate::metrics::Metrics;
use crate::rpc::{Duplicates, RecentRequests};
use crate::service::{Incoming, ReplicaService, ReplyTo, Service};
use crate::wire::{MalformedMessage, MetadataAsk};
use crate::workers::{GossipInbox, may_elect_with};
use crate::world::network::Reservation;
use crate::world::{ClientId, ClusterWorld, Network, NodeId, Peer};

pub(super) struct Inbox {
    pub(super) context: Arc<NodeContext>,
    pub(super) service: Arc<Service>,
    pub(super) replicas: Arc<ReplicaService>,
    pub(super) gossip: Arc<GossipInbox>,
    pub(super) client_requests: Mutex<Duplicates>,
    /// Deduplicates the requests forwarded by other nodes.
    pub(super) forwarded: Mutex<RecentRequests>,
}

impl Inbox {
    /// `held` is the frame's share of the receive budget. A client's request keeps it until it is answered. A node's does not,
    /// because replies arrive on the same connection: the replica and the service refuse what exceeds their own budgets.
    pub(super) fn receive(&self, from: Peer, frame: Bytes, held: Reservation) {
        let (header, message) = match Message::decode(frame) {
            Ok(decoded) => decoded,
            Err(MalformedMessage::OutdatedClient(request)) if matches!(from, Peer::Client(_)) => {
                self.service.handlers.monitor.statistics.count_outdated_client();
                return self.context.world.network().send(from, refuse_outdated_client(request));
            }
            Err(_) => return self.count_malformed(),
        };
        match from {
            Peer::Client(client) => self.receive_from_client(client, header, message, held),
            Peer::Node(node) => self.receive_from_node(node, header, message),
        }
    }

    fn count_malformed(&self) {
        Metrics::add(&self.context.metrics.frames_malformed, 1);
    }

    fn count_if_late(&self, is_delivered: bool) {
        if !is_delivered {
            Metrics::add(&self.context.metrics.replies_late, 1);
        }
    }

    fn is_first_from(&self, node: NodeId, request: u64) -> bool {
        self.forwarded.lock().is_first(node, request)
    }

    fn receive_from_client(&self, client: ClientId, header: Header, message: Message, held: Reservation) {
        let mut duplicates = self.client_requests.lock();
        let is_first = duplicates.is_first(client, header.request);
        drop(duplicates);
        if !is_first {
            return Metrics::add(&self.context.metrics.client_duplicates, 1);
        }
        let incoming = match message {
            Message::Request(request) => Incoming::Encoded(request),
            _ => Incoming::NotARequest,
        };
        let origin = self.context.access.origin(client);
        self.service.submit((client, header.request), &origin, incoming, ReplyTo::Client(held));
    }

    fn receive_from_node(&self, node: NodeId, header: Header, message: Message) {
        let context = &self.context;
        let cluster = if let Message::Raft(raft, _) = &message { raft.cluster } else { header.cluster };
        if context.group.lineage().contradicts(cluster, header.sender) {
            return self.count_malformed();
        }
        // A node of another cluster may have the same name.
        if [0, context.cluster_and_epoch().0].contains(&header.cluster) {
            context.down.is_there(node);
        }
        if let Some(mark) = header.mark {
            context.witness.note(node, mark);
        }
        let is_ours = || context.observe_epoch(node, header.cluster, header.epoch);
        let group = &context.group;
        match message {
            Message::Replica(ReplicaRequest::Inquiry(inquiry)) if is_ours() => {
                self.replicas.answer(node, header.request, &inquiry)
            }
            Message::Replica(request) => self.replicas.submit(node, header, request, None),
            Message::ReplicaWithDigests(request, digests) => self.replicas.submit(node, header, request, Some(digests)),
            Message::ReplicaBatch(writes) => self.replicas.submit_batch(node, header, writes),
            Message::ReplicaReply(reply) => self.deliver_replies(node, is_ours(), [(header.request, reply)]),
            Message::ReplicaReplies(replies) => self.deliver_replies(node, is_ours(), replies),
            Message::Gossip(gossip) => {
                if is_ours() {
                    self.gossip.deliver(gossip);
                }
            }
            Message::Request(request) => {
                if !is_ours() {
                    return self.count_malformed();
                }
                if !self.is_first_from(node, header.request) {
                    return Metrics::add(&context.metrics.client_duplicates, 1);
                }
                let _working = context.flow.working.begin(node, vec![header.request]);
                let number = (ClientId(u64::from(node.0)), header.request);
                let reply_to = ReplyTo::Node { node, epoch: header.epoch, _working };
                self.service.submit(number, &Credential::Node.into(), Incoming::Encoded(request), reply_to);
            }
            Message::Reply(reply) => {
                context.coordinator().note_reply(node);
                self.count_if_late(context.forwarded.deliver(header.request, node, reply));
            }
            Message::Raft(raft, _) if raft.is_of_election() && !may_elect_with(context, group, node) => {
                probe("witness: an election waits for a member's marks");
            }
            Message::Raft(raft, acknowledgements) => group.deliver_raft(node, raft, acknowledgements),
            Message::Identity(identity, responder) => group.deliver_identity(node, identity, responder),
            Message::MembershipNotice => group.deliver_membership_notice(node, cluster),
            Message::MetadataRequest(request) => self.answer_for_node(group, node, header, request),
            Message::MetadataResponse(response) => self.count_if_late(group.hear_reply(header.request, node, response)),
        }
    }

    fn deliver_replies(&self, node: NodeId, is_ours: bool, replies: impl IntoIterator<Item = (u64, ReplicaReply)>) {
        let coordinator = self.context.coordinator();
        let mut is_noted = false;
        for (request, mut reply) in replies {
            // From a node of another cluster, accept only refusals.
            if !is_ours && reply.refused.is_none() {
                return self.count_malformed();
            }
            if !std::mem::replace(&mut is_noted, true) {
                coordinator.note_reply(node);
            }
            if !reply.elisions.is_empty() {
                let Some(known) = coordinator.exchanges().values(request) else { return self.count_if_late(false) };
                let elisions = std::mem::take(&mut reply.elisions);
                if known.restore(reply.rows_mut(), &elisions).is_none() {
                    return self.count_malformed();
                }
            }
            self.count_if_late(coordinator.exchanges().deliver(request, node, reply));
        }
    }

    /// Passes a forwarded metadata request to this node's member of the metadata group.
    fn answer_for_node(&self, group: &Group, node: NodeId, header: Header, request: MetadataAsk) {
        if header.cluster != group.placement().cluster() {
            return self.count_malformed();
        }
        if !self.is_first_from(node, header.request) {
            return Metrics::add(&self.context.metrics.replica_duplicates, 1);
        }
        let group = group.clone();
        let context = self.context.clone();
        let answering = async move {
            let response = Message::MetadataResponse(group.answer(request).await);
            let header = Header::new(header.request, (header.cluster, 0)).with_sender(group.lineage().sender_state());
            context.world.network().send_with(Peer::Node(node), response.encode(header), Delivery::new(Lane::Control));
        };
        drop(self.context.world.tasks().spawn("metadata for another node", answering));
    }
}
