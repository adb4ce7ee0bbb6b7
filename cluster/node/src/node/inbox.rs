//! Dispatches incoming frames. Nothing here blocks; slow work runs in its own task.
//!
//! ```text
//!   client request ──▶ deduplicate, take a slot ──▶ clients.rs     replica request ──▶ deduplicate ──▶ epochs.rs
//!   replica reply ───▶ the pending exchange                        metadata group message ──▶ the group's inbox
//! ```

use std::sync::PoisonError;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use engine::world::{Clock, Tasks};

use super::Node;
use super::clients::failed;
use super::health::STOPPING;
use crate::backup::BackupRequest;
use crate::maintenance::MaintenanceRequest;
use crate::metrics::Metrics;
use crate::outcome::{Failure, FailureKind};
use crate::wire::{self, Body, ClientReply, Message};
use crate::world::{ClientId, ClusterWorld, Network, NodeId, Peer};

impl<W: ClusterWorld> Node<W> {
    pub(super) fn receive(&self, from: Peer, frame: Bytes) {
        let message = match wire::decode(frame) {
            Ok(message) => message,
            Err(_) => return Metrics::add(&self.shared.metrics.frames_malformed, 1),
        };
        if let Peer::Node(node) = from
            && self.shared.gone.has(node)
        {
            self.shared.gone.is_there(node, self.shared.world.clock().now());
        }
        match (from, message.body) {
            (Peer::Node(node), Body::Presence(presence)) => {
                if self.shared.hear_epoch(node, message.cluster, message.epoch) {
                    self.shared.said.take(presence.said);
                }
            }
            (Peer::Node(node), Body::ReplicaReply(reply)) => {
                let is_ours = self.shared.hear_epoch(node, message.cluster, message.epoch);
                // From a node of another cluster, accept only refusals.
                if !is_ours && reply.refused.is_none() {
                    return Metrics::add(&self.shared.metrics.frames_malformed, 1);
                }
                if !self.shared.coordinator().exchanges().deliver(message.request, node, reply) {
                    Metrics::add(&self.shared.metrics.replies_late, 1);
                }
            }
            (
                Peer::Node(node),
                body @ (Body::ReplicaGet(_)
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
                | Body::ReplicaCells(_)),
            ) => {
                self.serve_coordinator(node, Message { body, ..message });
            }
            (Peer::Client(client), body) => self.serve_client(client, Message { body, ..message }),
            (Peer::Node(node), body) if self.shared.group.is_some() => {
                self.serve_group(node, Message { body, ..message })
            }
            (Peer::Node(_), _) => Metrics::add(&self.shared.metrics.frames_malformed, 1),
        }
    }

    /// Passes a message to this node's member of the metadata group.
    fn serve_group(&self, node: NodeId, message: Message) {
        let Some(group) = self.group() else { return };
        match message.body {
            Body::Group(said) => group.hear(node, said),
            Body::Stranger(stranger) => group.meet(node, stranger),
            Body::MetadataReply(reply) => {
                if !group.hear_reply(message.request, node, reply) {
                    Metrics::add(&self.shared.metrics.replies_late, 1);
                }
            }
            Body::MetadataAsk(ask) => {
                if message.cluster != group.placement().cluster() {
                    return Metrics::add(&self.shared.metrics.frames_malformed, 1);
                }
                let mut recent = self.shared.recent_asks.lock().unwrap_or_else(PoisonError::into_inner);
                if !recent.is_first(node, message.request) {
                    return Metrics::add(&self.shared.metrics.replica_duplicates, 1);
                }
                drop(recent);
                let (group, shared) = (group.clone(), self.shared.clone());
                let part = async move {
                    let reply = group.answer(ask).await;
                    let frame = wire::encode_in(message.cluster, message.request, 0, Body::MetadataReply(reply));
                    shared.world.network().send(Peer::Node(node), frame);
                };
                drop(self.shared.world.tasks().spawn("metadata for another node", part));
            }
            _ => Metrics::add(&self.shared.metrics.frames_malformed, 1),
        }
    }

    fn serve_coordinator(&self, node: NodeId, message: Message) {
        let shared = self.shared.clone();
        Metrics::add(&shared.metrics.replica_requests, 1);
        if matches!(message.body, Body::ReplicaPut(_) | Body::ReplicaUpdate(_) | Body::ReplicaVote(_)) {
            let mut recent = shared.recent_puts.lock().unwrap_or_else(PoisonError::into_inner);
            if !recent.is_first(node, message.request) {
                return Metrics::add(&shared.metrics.replica_duplicates, 1);
            }
        }
        if shared.is_stopping.load(Ordering::Acquire) {
            return shared.refuse(node, message.request, FailureKind::Refused, STOPPING.to_string());
        }
        if shared.awaits_cluster() {
            return shared.serve_when_founded(node, message);
        }
        if shared.is_unheard(&message) {
            return shared.serve_when_heard(node, message);
        }
        shared.serve_member(node, message);
    }

    fn serve_client(&self, client: ClientId, message: Message) {
        let mut duplicates = self.shared.duplicates.lock().unwrap_or_else(PoisonError::into_inner);
        let is_first = duplicates.is_first(client, message.request);
        drop(duplicates);
        if !is_first {
            return Metrics::add(&self.shared.metrics.client_duplicates, 1);
        }
        self.begin(client, message);
    }

    /// Starts a client request, or rejects it if the node is stopping or overloaded.
    pub(super) fn begin(&self, client: ClientId, message: Message) {
        let shared = self.shared.clone();
        if matches!(message.body, Body::ClientStatus(_)) {
            // Status requests bypass admission control, so that an overload can be diagnosed.
            return shared.tell_status(client, message);
        }
        if shared.is_stopping.load(Ordering::Acquire) {
            let failure = Failure::not_applied(FailureKind::Refused, STOPPING);
            return shared.reply(client, message.request, failed(&failure));
        }
        if matches!(message.body, Body::ClientBackup(_)) {
            return shared.back_up(client, message);
        }
        if let Body::ClientMetadata(ask) = &message.body
            && let Ok(request) = serde_json::from_slice::<BackupRequest>(&ask.request)
        {
            return shared.reply(client, message.request, shared.serve_backup(request));
        }
        if let Body::ClientRepair(ask) = &message.body {
            let state = shared.tell_repairs(ask.begin);
            let reply = ClientReply { repair: Some(Box::new(state)), ..Default::default() };
            return shared.reply(client, message.request, reply);
        }
        if let Body::ClientMetadata(ask) = &message.body
            && let Ok(request) = serde_json::from_slice::<MaintenanceRequest>(&ask.request)
        {
            return shared.reply(client, message.request, shared.serve_maintenance(request));
        }
        if matches!(message.body, Body::ClientHot(_)) {
            let reply = ClientReply { hot: Some(Box::new(shared.tell_hot())), ..Default::default() };
            return shared.reply(client, message.request, reply);
        }
        let Some(slot) = shared.client_requests.take() else {
            Metrics::add(&shared.metrics.client_overloaded, 1);
            let reason = format!("{} requests are in progress: wait and try again", shared.client_requests.most());
            let failure = Failure::not_applied(FailureKind::Overloaded, reason);
            return shared.reply(client, message.request, failed(&failure));
        };
        Metrics::add(&shared.metrics.client_requests, 1);
        let part = async move {
            let late = shared.coordinate(client, message).await;
            drop(slot);
            if let Some(late) = late {
                shared.see_to_the_rest(late).await;
            }
        };
        drop(self.shared.world.tasks().spawn("coordinator", part));
    }
}
