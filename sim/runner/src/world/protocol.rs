//! Decodes the database's frames for the simulator: their kinds for faults and triggers, and their names for diagrams.
//!
//! A put of a repair or of a read is a `write_back`. A client's request is classed by what it does, whatever its encoding.
//! A request that one node forwards to another is a `client_metadata`, and every reply to a request is a `client_reply`.

use bytes::Bytes;
use cluster::Unreleased;
use cluster::wire::{self, Body, Said};
use cluster::world::Peer;
use cluster::{RequestClass, describe_request};
use engine::world::observer;
use stormglass_runtime::{MessageClass, MessageKind, Protocol};

/// The `origin` of a repair write (see `cluster::wire::ReplicaPut`).
const ORIGIN_REPAIR: u32 = 2;

/// What a newer build appends to every envelope: a higher version (the last occurrence wins) and an unknown field.
const NEWER: [u8; 6] = [1 << 3, 2, 0xc2, 0x3e, 1, b'?'];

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

/// The kind of the message in a frame; `None` if it does not decode.
fn kind_of(frame: &Bytes) -> Option<MessageKind> {
    let message = match wire::decode(frame.clone()) {
        Ok(message) => message,
        Err(_) => return unreleased(frame).0,
    };
    Some(match message.body {
        Body::ClientGet(_) => MessageKind::ClientGet,
        Body::ClientPut(_) | Body::ClientChange(_) => MessageKind::ClientPut,
        Body::ClientDelete(_) => MessageKind::ClientDelete,
        Body::ClientScan(_) | Body::ClientCells(_) => MessageKind::ClientScan,
        Body::ClientStatus(_) | Body::ClientBackup(_) | Body::ClientRepair(_) | Body::ClientHot(_) => {
            MessageKind::ClientStatus
        }
        Body::ClientReply(_) => MessageKind::ClientReply,
        Body::ReplicaGet(_) => MessageKind::ReplicaGet,
        Body::ReplicaPut(put) if put.origin == ORIGIN_REPAIR => MessageKind::WriteBack,
        Body::ReplicaVote(vote) if vote.ballot.is_none() && vote.row.is_none() => MessageKind::ReplicaGet,
        Body::ReplicaPut(_) | Body::ReplicaUpdate(_) | Body::ReplicaVote(_) => MessageKind::ReplicaPut,
        Body::ReplicaScan(_) | Body::ReplicaCells(_) => MessageKind::ReplicaScan,
        Body::ReplicaFill(_) => MessageKind::ReplicaFill,
        Body::ReplicaCompare(_) | Body::ReplicaMissing(_) | Body::ReplicaHeal(_) | Body::ReplicaSettle(_) => {
            MessageKind::ReplicaRepair
        }
        Body::ReplicaHints(_) => MessageKind::ReplicaHints,
        Body::Presence(_) => MessageKind::Presence,
        Body::ReplicaReply(_) => MessageKind::ReplicaReply,
        Body::ClientMetadata(_) => MessageKind::ClientMetadata,
        Body::MetadataAsk(_) => MessageKind::MetadataAsk,
        Body::MetadataReply(_) => MessageKind::MetadataReply,
        Body::Stranger(_) => MessageKind::GroupOther,
        Body::Group(message) => match message.said {
            Some(Said::PreVote(_) | Said::PreVoted(_) | Said::Vote(_) | Said::Voted(_)) => MessageKind::GroupVote,
            Some(Said::Append(_)) => MessageKind::GroupAppend,
            Some(Said::Appended(_)) => MessageKind::GroupAppended,
            Some(Said::Piece(_)) => MessageKind::GroupPiece,
            _ => MessageKind::GroupOther,
        },
    })
}

fn unreleased(frame: &Bytes) -> (Option<MessageKind>, &'static str) {
    let (kind, name) = match Unreleased::of(frame) {
        Some(Unreleased::TypedReply) => (MessageKind::ClientReply, "reply"),
        Some(Unreleased::Claim) => (MessageKind::ReplicaPut, "prepare partition"),
        Some(Unreleased::ReadUnderClaim) => (MessageKind::ReplicaGet, "replica get"),
        Some(Unreleased::Batch) => (MessageKind::ReplicaPut, "replica batch"),
        Some(Unreleased::BatchReplies) => (MessageKind::ReplicaReply, "replica reply"),
        Some(Unreleased::MembershipNotice) => (MessageKind::GroupOther, "membership notice"),
        _ => return (None, "not a message"),
    };
    (Some(kind), name)
}

fn name_of(frame: &Bytes) -> &'static str {
    let Ok(message) = wire::decode(frame.clone()) else { return unreleased(frame).1 };
    match message.body {
        Body::ClientGet(_)
        | Body::ClientPut(_)
        | Body::ClientChange(_)
        | Body::ClientDelete(_)
        | Body::ClientScan(_)
        | Body::ClientCells(_)
        | Body::ClientStatus(_)
        | Body::ClientBackup(_)
        | Body::ClientRepair(_)
        | Body::ClientHot(_)
        | Body::ClientMetadata(_) => request_in(frame).map_or("malformed request", |(_, name)| name),
        Body::ClientReply(_) => "reply",
        Body::ReplicaGet(_) => "replica get",
        Body::ReplicaPut(put) if put.origin == ORIGIN_REPAIR => "read repair",
        Body::ReplicaPut(_) => "replica put",
        Body::ReplicaUpdate(_) => "replica update",
        Body::ReplicaVote(vote) if vote.row.is_some() => "accept",
        Body::ReplicaVote(vote) if vote.ballot.is_some() => "prepare",
        Body::ReplicaVote(_) => "replica get",
        Body::ReplicaScan(scan) if scan.is_probe => "replica probe",
        Body::ReplicaScan(_) => "replica scan",
        Body::ReplicaCells(_) => "replica cell read",
        Body::ReplicaFill(_) => "replica rebuild",
        Body::Presence(_) => "failure detector",
        Body::ReplicaHints(_) => "replica hints",
        Body::ReplicaCompare(_) | Body::ReplicaMissing(_) | Body::ReplicaHeal(_) | Body::ReplicaSettle(_) => {
            "replica repair"
        }
        Body::ReplicaReply(_) => "replica reply",
        Body::Group(_) => "metadata group",
        Body::MetadataAsk(_) => "metadata request",
        Body::MetadataReply(_) => "metadata reply",
        Body::Stranger(_) => "identity mismatch",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_put_that_repairs_is_a_write_back_and_garbage_is_no_message() {
        let put = |origin| {
            let put = wire::ReplicaPut { key: Bytes::new(), row: Bytes::new(), origin };
            kind_of(&wire::encode(1, 1, Body::ReplicaPut(put)))
        };
        assert_eq!((put(1), put(2)), (Some(MessageKind::ReplicaPut), Some(MessageKind::WriteBack)));
        assert_eq!(kind_of(&Bytes::from_static(b"\xff\x01")), None);
    }
}
