//! Golden frames: what 0.1.5 sends is decoded as the message, and the message is encoded as it expects.
//! The bytes leave out the protocol version, with which every frame starts.

use std::assert_matches;

use stormglass_model::outcome::{Cause, Error, ErrorCode};
use stormglass_world::NodeId;

use super::*;
use crate::wire::{self, Acknowledgement, MalformedMessage, SPEAK_VERSION};

#[track_caller]
fn is_golden(header: Header, message: Message, bytes: &[u8]) {
    assert_eq!(message.clone().encode(header), [&[0x08, SPEAK_VERSION as u8], bytes].concat());
    assert_eq!(Message::decode([&[0x08, 7], bytes].concat().into()), Ok((header, message)));
}

#[test]
fn replica_requests_keep_their_frames() {
    let replica = |request, bytes: &[u8]| is_golden(Header::default(), Message::Replica(request), bytes);
    replica(ReplicaRequest::Probe, b"\xb2\x01\x04\x18\x01\x20\x01");
    replica(ReplicaRequest::Inventory { from: "a".into() }, b"\xba\x01\x09\x08\xff\xff\xff\xff\x0f\x12\x01a");
    let index = Some(Box::new(IndexRange { id: 7, bounds: (vec![1], vec![2]), in_value_order: true, keys: None }));
    let scan = ReplicaRequest::Scan(ScanRequest { limit: 9, index, ..ScanRequest::default() });
    replica(scan, b"\xb2\x01\x13\x18\x09\x32\x0f\x09\x07\0\0\0\0\0\0\x80\x12\x01\x01\x1a\x01\x02");
}

#[test]
fn a_read_of_cells_without_values_arrives_as_one() {
    for omits_values in [false, true] {
        let request = CellsRequest { read: wire::ReplicaCells::default(), omits_values };
        let message = Message::Replica(ReplicaRequest::Cells(Box::new(request)));
        assert_eq!(Message::decode(message.clone().encode(Header::default())).unwrap().1, message);
    }
}

#[test]
fn replica_replies_keep_their_frames() {
    let reply = |reply, bytes: &[u8]| is_golden(Header::default(), Message::ReplicaReply(reply), bytes);
    let version = Some(wire::Version { time: 9, node: 0 });
    let probed = ReplicaReply { unguarded_micros: Some(9), version, ..ReplicaReply::default() };
    reply(probed, b"\xea\x01\x0b\x1a\x09\x09\x09\0\0\0\0\0\0\0");
    let refused = Some(Error::not_applied(ErrorCode::CorruptData, "x"));
    reply(
        ReplicaReply { refused, ..ReplicaReply::default() },
        b"\xea\x01\x18\x0a\x16\x08\x01\x10\x03\x1a\x10x [corrupt_data]",
    );
}

#[test]
fn a_membership_notice_has_a_tag_of_its_own() {
    is_golden(Header::default(), Message::MembershipNotice, b"\xa2\x03\0");
}

#[test]
fn what_accompanies_a_message_keeps_its_tags() {
    let responder =
        Responder { to_disk: 7, address: "h".to_string(), peers: [(2, "p".to_string())].into(), state: None };
    let identity = Message::Identity(Default::default(), responder);
    is_golden(
        Header::default(),
        identity,
        b"\xfa\x01\0\xa1\x06\x07\0\0\0\0\0\0\0\xaa\x06\x01h\xb2\x06\x05\x08\x02\x12\x01p",
    );

    let state = StateHash { index: 4, hash: 0 };
    let disks = vec![Acknowledgement::new(NodeId(1), 0, 3)];
    let raft = Message::Raft(
        Box::default(),
        Acknowledgements { cluster: 0, disks, leader: Some(state), history: vec![state], recovered_from: None },
    );
    is_golden(
        Header::default(),
        raft,
        b"\xf2\x01\0\xc2\x06\x04\x08\x01\x18\x03\xca\x06\x02\x08\x04\xe2\x06\x02\x08\x04",
    );

    let header = Header::default().with_sender(Some(SenderState { state, is_detached: true }));
    is_golden(header, Message::Gossip(Bytes::new()), b"\x8a\x02\0\xd2\x06\x02\x08\x04\xd8\x06\x01");
}

#[test]
fn a_replica_request_names_its_keyspace_unless_it_is_the_default() {
    let placement = Placement::new(3, &[NodeId(1), NodeId(2)], 2, 8).unwrap();
    let frame =
        |placement: &Placement| Message::Replica(ReplicaRequest::Probe).encode(Header::to_replica(7, placement));
    assert_eq!(Message::decode(frame(&placement)).unwrap().0.keyspace, None);
    assert_eq!(Message::decode(frame(&placement.of_keyspace(9, 1).unwrap())).unwrap().0.keyspace, Some((9, 1)));
}

#[test]
fn the_first_request_of_the_last_release_is_read_beside_its_former_encoding() {
    let call = Call { tag: 1, timeout_micros: 2, payload: "p".into() };
    let frame = Bytes::from_static(b"\x08\x07\x52\x03\x0a\x01k\xaa\x03\x07\x08\x01\x10\x02\x1a\x01p");
    assert_eq!(Message::decode(frame).unwrap().1, Message::Request(call));
}

#[test]
fn an_outdated_client_is_told_to_upgrade_in_its_own_encoding() {
    let get = Bytes::from_static(b"\x08\x06\x11\x09\0\0\0\0\0\0\0\x52\x03\x0a\x01k");
    assert_eq!(Message::decode(get), Err(MalformedMessage::OutdatedClient(9)));
    let refusal = refuse_outdated_client(9);
    assert_eq!(refusal[2..13], *b"\x11\x09\0\0\0\0\0\0\0\x9a\x01");
    assert!(String::from_utf8_lossy(&refusal).contains("rebuild it with 0.1.5 or later"));
}

#[test]
fn a_truncated_frame_never_panics() {
    let row = Bytes::from(vec![1; 40]);
    let put = ReplicaRequest::Put(wire::ReplicaPut { key: row.clone(), row, origin: 1 });
    let whole = Message::Replica(put).encode(Header::new(u64::MAX, (0, 1)));
    assert!((0..whole.len()).all(|length| Message::decode(whole.slice(..length)).is_err()));
}

#[test]
fn a_typed_reply_keeps_code_outcome_and_message_apart() {
    for code in ErrorCode::ALL {
        for error in [Error::unknown(*code, "why [timeout]"), Error::invalid(*code, "why")] {
            assert_eq!(Return::new(Err(error.clone()), None).into_result(), Err(error));
        }
    }
}

#[test]
fn garbage_an_empty_envelope_and_a_frame_for_a_newer_build_are_refused() {
    let decode = |bytes: &'static [u8]| Message::decode(Bytes::from_static(bytes));
    assert_matches!(decode(b"\xff\x01garbage"), Err(MalformedMessage::NotAMessage(_)));
    assert_eq!(decode(b"\x08\x07"), Err(MalformedMessage::UnknownBody));
    assert_eq!(decode(b"\x38\x63\x8a\x02\0"), Err(MalformedMessage::OtherVersion(99)));
}

#[test]
fn every_kind_of_reply_carries_the_cause_of_its_error() {
    for cause in [Cause::NoLocalReplica, Cause::Contention, Cause::Backlog, Cause::Saturation] {
        let error = Error::not_applied(ErrorCode::Unavailable, "why").with_cause(cause);
        assert_eq!(Return::new(Err(error.clone()), None).into_result(), Err(error.clone()));
        let refusal = ReplicaReply { refused: Some(error), ..ReplicaReply::default() };
        for message in [Message::ReplicaReply(refusal.clone()), Message::ReplicaReplies(vec![(1, refusal)])] {
            assert_eq!(Message::decode(message.clone().encode(Header::default())).unwrap().1, message);
        }
    }
}
