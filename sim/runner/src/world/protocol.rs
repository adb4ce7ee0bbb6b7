//! Decodes the database's frames for the simulator: their kinds for faults and triggers, and their names for diagrams.
//!
//! A put of a repair or of a read is a `write_back`. A client's request is classed by what it does.
//! A request that one node forwards to another is a `client_metadata`, and every reply to a request is a `client_reply`.

use bytes::Bytes;
use cluster::wire::{ReplicaPut, SPEAK_VERSION, Said};
use cluster::world::Peer;
use engine::world::observer;
use stormglass_protocol::api::{RequestClass, describe_request};
use stormglass_protocol::message::{Message, ReplicaRequest};
use stormglass_runtime::{MessageClass, MessageKind, Protocol};

/// What a newer build appends to every envelope: a higher version (the last occurrence wins) and an unknown field.
const NEWER: [u8; 6] = [1 << 3, SPEAK_VERSION as u8 + 1, 0xc2, 0x3e, 1, b'?'];

pub(crate) fn protocol() -> Protocol {
    let mut protocol = Protocol::default();
    protocol.kind = kind_of;
    protocol.class = class_of;
    protocol.name = name_of;
    protocol.newer_suffix = &NEWER;
    protocol
}

/// The simulator's state is locked while it sends a frame, so the decoder must reach no probe or limit.
fn request_in(frame: &Bytes) -> Option<(RequestClass, &'static str)> {
    let installed = observer::install(None);
    let described = describe_request(frame);
    observer::install(installed);
    described
}

/// The class of a client's request; `None` for any other frame.
fn class_of(frame: &Bytes, sender: Peer) -> Option<MessageClass> {
    let Peer::Client(_) = sender else { return None };
    let (class, _) = request_in(frame)?;
    Some(match class {
        RequestClass::Get => MessageKind::ClientGet.into(),
        RequestClass::Put => MessageKind::ClientPut.into(),
        RequestClass::Delete => MessageKind::ClientDelete.into(),
        RequestClass::Scan => MessageKind::ClientScan.into(),
        RequestClass::Status => MessageKind::ClientStatus.into(),
        RequestClass::Administration => MessageKind::ClientMetadata.into(),
        RequestClass::Transaction => MessageClass::ClientTransaction,
        RequestClass::Feed => MessageClass::ClientFeed,
    })
}

/// The kind of a frame that has no class of its own; `None` if it does not decode.
fn kind_of(frame: &Bytes) -> Option<MessageKind> {
    let (_, message) = Message::decode(frame.clone()).ok()?;
    Some(describe(&message).0)
}

fn name_of(frame: &Bytes) -> &'static str {
    match Message::decode(frame.clone()) {
        Ok((_, Message::Request(_))) => request_in(frame).map_or("malformed request", |(_, name)| name),
        Ok((_, message)) => describe(&message).1,
        Err(_) => "not a message",
    }
}

/// The kind and the name of a message.
fn describe(message: &Message) -> (MessageKind, &'static str) {
    match message {
        Message::Request(_) => (MessageKind::ClientMetadata, "request"),
        Message::Reply(_) => (MessageKind::ClientReply, "reply"),
        Message::Replica(request) | Message::ReplicaWithDigests(request, _) => describe_replica_request(request),
        Message::ReplicaBatch(_) => (MessageKind::ReplicaPut, "replica batch"),
        Message::ReplicaReply(_) | Message::ReplicaReplies(_) => (MessageKind::ReplicaReply, "replica reply"),
        Message::Gossip(_) => (MessageKind::Presence, "failure detector"),
        Message::MetadataRequest(_) => (MessageKind::MetadataAsk, "metadata request"),
        Message::MetadataResponse(_) => (MessageKind::MetadataReply, "metadata reply"),
        Message::Identity(..) => (MessageKind::GroupOther, "identity mismatch"),
        Message::MembershipNotice => (MessageKind::GroupOther, "membership notice"),
        Message::Raft(message, _) => {
            let kind = match message.said {
                Some(Said::PreVote(_) | Said::PreVoted(_) | Said::Vote(_) | Said::Voted(_)) => MessageKind::GroupVote,
                Some(Said::Append(_)) => MessageKind::GroupAppend,
                Some(Said::Appended(_)) => MessageKind::GroupAppended,
                Some(Said::Piece(_)) => MessageKind::GroupPiece,
                _ => MessageKind::GroupOther,
            };
            (kind, "metadata group")
        }
    }
}

fn describe_replica_request(request: &ReplicaRequest) -> (MessageKind, &'static str) {
    match request {
        ReplicaRequest::Put(put) if put.origin == ReplicaPut::ORIGIN_REPAIR => (MessageKind::WriteBack, "read repair"),
        ReplicaRequest::Put(_) => (MessageKind::ReplicaPut, "replica put"),
        ReplicaRequest::Update(_) => (MessageKind::ReplicaPut, "replica update"),
        ReplicaRequest::Vote(vote) if vote.row.is_some() => (MessageKind::ReplicaPut, "accept"),
        ReplicaRequest::Vote(vote) if vote.ballot.is_some() => (MessageKind::ReplicaPut, "prepare"),
        ReplicaRequest::Claim(claim) if claim.is_first => (MessageKind::ReplicaPut, "prepare partition"),
        ReplicaRequest::Get(_) | ReplicaRequest::Vote(_) | ReplicaRequest::Claim(_) => {
            (MessageKind::ReplicaGet, "replica get")
        }
        ReplicaRequest::StampBound => (MessageKind::ReplicaGet, "stamp bound"),
        ReplicaRequest::Probe => (MessageKind::ReplicaScan, "replica probe"),
        ReplicaRequest::Inquiry(_) => (MessageKind::ReplicaScan, "inquiry"),
        ReplicaRequest::Scan(_) => (MessageKind::ReplicaScan, "replica scan"),
        ReplicaRequest::Cells(_) => (MessageKind::ReplicaScan, "replica cell read"),
        ReplicaRequest::Fill(_) | ReplicaRequest::Inventory { .. } => (MessageKind::ReplicaFill, "replica rebuild"),
        ReplicaRequest::Hints(_) => (MessageKind::ReplicaHints, "replica hints"),
        ReplicaRequest::Compare(_)
        | ReplicaRequest::Missing(_)
        | ReplicaRequest::Heal(_)
        | ReplicaRequest::Settle(_) => (MessageKind::ReplicaRepair, "replica repair"),
    }
}

#[cfg(test)]
mod tests {
    use cluster::wire;
    use cluster::world::{ClientId, NodeId};
    use stormglass_protocol::api::Request;

    use super::*;

    #[test]
    fn only_the_request_of_a_client_has_a_class() {
        let delete = Request::from(wire::ClientDelete::default()).encode(1);
        let frame = Message::Request(delete).encode(Default::default());
        assert_eq!(class_of(&frame, Peer::Client(ClientId(1))), Some(MessageKind::ClientDelete.into()));
        assert_eq!(class_of(&frame, Peer::Node(NodeId(1))), None);
        assert_eq!(name_of(&frame), "delete");
    }

    #[test]
    fn a_put_that_repairs_is_a_write_back_and_garbage_is_no_message() {
        let put = |origin| {
            let put = wire::ReplicaPut { key: Bytes::new(), row: Bytes::new(), origin };
            kind_of(&Message::Replica(ReplicaRequest::Put(put)).encode(Default::default()))
        };
        assert_eq!((put(1), put(2)), (Some(MessageKind::ReplicaPut), Some(MessageKind::WriteBack)));
        assert_eq!(kind_of(&Bytes::from_static(b"\xff\x01")), None);
    }
}
