//! The layout of a frame, as protobuf. Tags are never reused, and every build ignores those that it does not know.
//!
//! ```text
//!   1..7 header │ 20..46 a `Body` │ 47, 48 a request or its reply │ 49.. other messages │ 100.. what accompanies some messages
//! ```

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message as _;
use stormglass_model::order::Order;
use stormglass_model::outcome::Cause;
use stormglass_model::versioning::digests::Elision;

use super::outdated::OLDEST_CLIENT_VERSION;
use super::{
    Call, Claim, Digests, Header, Inquiry, KeyRange, Message, ReplicaRequest, Return, SenderState, batch, body,
};
use crate::wire::{
    Acknowledgement, Acknowledgements, Body, LogPosition, MalformedMessage, Mark, PeerState, Responder, SPEAK_VERSION,
    StateHash,
};

#[derive(Clone, PartialEq, prost::Message)]
struct Envelope {
    /// [`SPEAK_VERSION`] of the sender.
    #[prost(uint32, tag = "1")]
    version: u32,
    #[prost(fixed64, tag = "2")]
    request: u64,
    #[prost(uint64, tag = "3")]
    epoch: u64,
    #[prost(fixed64, tag = "4")]
    cluster: u64,
    #[prost(uint32, tag = "5")]
    keyspace: u32,
    #[prost(uint32, tag = "6")]
    replication: u32,
    /// The minimum protocol version needed to understand the message; 0 for any.
    #[prost(uint32, tag = "7")]
    needs: u32,
    #[prost(oneof = "Body", tags = "20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33, 34, 35, 39, 46")]
    body: Option<Body>,
    #[prost(message, optional, tag = "47")]
    call: Option<Call>,
    #[prost(message, optional, tag = "48")]
    returned: Option<Return>,
    #[prost(message, optional, boxed, tag = "49")]
    claim: Option<Box<Claim>>,
    #[prost(message, repeated, tag = "50")]
    writes: Vec<batch::Write>,
    #[prost(message, repeated, tag = "51")]
    replies: Vec<batch::Reply>,
    #[prost(message, optional, tag = "52")]
    membership_notice: Option<()>,
    /// Where a client of 0.1.5 has its first request.
    #[prost(message, optional, boxed, tag = "53")]
    offered_call: Option<Box<Call>>,
    #[prost(message, optional, boxed, tag = "54")]
    inquiry: Option<Box<Inquiry>>,
    #[prost(message, optional, tag = "55")]
    stamp_bound_request: Option<()>,
    #[prost(fixed64, tag = "100")]
    responds_to_disk: u64,
    #[prost(string, tag = "101")]
    responder_address: String,
    #[prost(btree_map = "uint32, string", tag = "102")]
    responder_peers: BTreeMap<u32, String>,
    #[prost(fixed64, tag = "103")]
    acknowledged_cluster: u64,
    #[prost(message, repeated, tag = "104")]
    acknowledged_disks: Vec<Acknowledgement>,
    #[prost(message, optional, tag = "105")]
    leader_state: Option<StateHash>,
    #[prost(message, optional, tag = "106")]
    sender_state: Option<StateHash>,
    #[prost(bool, tag = "107")]
    is_sender_detached: bool,
    #[prost(message, repeated, tag = "108")]
    snapshot_history: Vec<StateHash>,
    #[prost(message, optional, tag = "109")]
    responder_state: Option<PeerState>,
    #[prost(message, optional, tag = "110")]
    recovered_from: Option<LogPosition>,
    #[prost(message, optional, tag = "111")]
    mark: Option<Mark>,
    #[prost(bool, tag = "112")]
    is_descending: bool,
    /// Of the refusal in a replica's reply.
    #[prost(uint32, tag = "113")]
    cause: u32,
    #[prost(uint32, tag = "114")]
    timeout_millis: u32,
    #[prost(uint32, tag = "115")]
    reply_bytes_max: u32,
    #[prost(uint32, tag = "116")]
    needed_bytes: u32,
    #[prost(bool, tag = "117")]
    is_working: bool,
    #[prost(uint32, tag = "118")]
    disk_micros: u32,
    #[prost(message, optional, boxed, tag = "119")]
    digests: Option<Box<Digests>>,
    #[prost(message, repeated, tag = "120")]
    elisions: Vec<Elision>,
    #[prost(bool, tag = "121")]
    lacks_value: bool,
    /// Of an index scan.
    #[prost(message, optional, boxed, tag = "122")]
    keys: Option<Box<KeyRange>>,
    #[prost(bytes = "bytes", optional, tag = "123")]
    skipped_from: Option<Bytes>,
    #[prost(fixed64, optional, tag = "124")]
    skipped_digest: Option<u64>,
    #[prost(bool, tag = "125")]
    has_known_row: bool,
    #[prost(bool, tag = "126")]
    omits_values: bool,
    #[prost(uint32, tag = "127")]
    sync_micros: u32,
    #[prost(fixed64, optional, tag = "128")]
    stamp_bound: Option<u64>,
}

impl Message {
    /// The frame of this message.
    pub fn encode(self, header: Header) -> Bytes {
        self.encode_with(header, None)
    }

    fn encode_with(self, header: Header, digests: Option<Box<Digests>>) -> Bytes {
        let Header { request, cluster, epoch, keyspace, sender, mark, timeout_millis, reply_bytes_max } = header;
        let (keyspace, replication) = keyspace.unwrap_or_default();
        let mut envelope = Envelope {
            version: SPEAK_VERSION,
            request,
            epoch,
            cluster,
            keyspace,
            replication: replication as u32,
            sender_state: sender.map(|sender| sender.state),
            is_sender_detached: sender.is_some_and(|sender| sender.is_detached),
            mark,
            timeout_millis,
            reply_bytes_max,
            digests,
            is_descending: matches!(&self, Self::Replica(ReplicaRequest::Scan(scan)) if scan.order == Order::Descending),
            omits_values: matches!(&self, Self::Replica(ReplicaRequest::Cells(cells)) if cells.omits_values),
            cause: Cause::to_wire(match &self {
                Self::ReplicaReply(reply) => reply.cause(),
                _ => None,
            }),
            ..Envelope::default()
        };
        if let Self::Replica(ReplicaRequest::Scan(scan)) = &self {
            envelope.keys = scan.index.as_ref().and_then(|index| index.keys.clone()).map(Box::new);
            envelope.skipped_from.clone_from(&scan.skipped_from);
        }
        match self {
            Self::Request(call) => envelope.call = Some(call),
            Self::Reply(returned) => envelope.returned = Some(returned),
            Self::Replica(ReplicaRequest::Claim(claim)) => envelope.claim = Some(Box::new(claim)),
            Self::Replica(ReplicaRequest::Inquiry(inquiry)) => envelope.inquiry = Some(Box::new(inquiry)),
            Self::Replica(ReplicaRequest::StampBound) => envelope.stamp_bound_request = Some(()),
            Self::ReplicaWithDigests(request, digests) => {
                return Self::Replica(request).encode_with(header, Some(digests));
            }
            Self::ReplicaReply(mut reply) => {
                envelope.elisions = std::mem::take(&mut reply.elisions);
                envelope.lacks_value = reply.lacks_value;
                envelope.has_known_row = reply.has_known_row;
                envelope.skipped_digest = reply.skipped_digest;
                envelope.needed_bytes = reply.needed_bytes;
                envelope.is_working = reply.is_working;
                envelope.disk_micros = reply.disk_micros;
                envelope.sync_micros = reply.sync_micros;
                envelope.stamp_bound = reply.stamp_bound;
                envelope.body = body::into_body(Self::ReplicaReply(reply));
            }
            Self::ReplicaBatch(writes) => envelope.writes = batch::encode_writes(writes),
            Self::ReplicaReplies(replies) => envelope.replies = batch::encode_replies(replies),
            Self::Raft(message, acknowledgements) => {
                envelope.body = Some(Body::Group(message));
                if !acknowledgements.is_empty() {
                    envelope.acknowledged_cluster = acknowledgements.cluster;
                    envelope.acknowledged_disks = acknowledgements.disks;
                    envelope.leader_state = acknowledgements.leader;
                    envelope.snapshot_history = acknowledgements.history;
                    envelope.recovered_from = acknowledgements.recovered_from;
                }
            }
            Self::Identity(identity, responder) => {
                envelope.body = Some(Body::Identity(identity));
                envelope.responds_to_disk = responder.to_disk;
                envelope.responder_address = responder.address;
                envelope.responder_peers = responder.peers;
                envelope.responder_state = responder.state;
            }
            Self::MembershipNotice => envelope.membership_notice = Some(()),
            other => envelope.body = body::into_body(other),
        }
        envelope.encode_to_vec().into()
    }

    /// Decodes a frame. Byte fields share the frame's memory.
    pub fn decode(frame: Bytes) -> Result<(Header, Self), MalformedMessage> {
        // In place, because an envelope is large and `Envelope::decode` would move it twice.
        let mut envelope = Envelope::default();
        envelope.merge(frame).map_err(|error| MalformedMessage::NotAMessage(error.to_string()))?;
        if envelope.needs > SPEAK_VERSION {
            return Err(MalformedMessage::OtherVersion(envelope.needs));
        }
        let header = Header {
            request: envelope.request,
            cluster: envelope.cluster,
            epoch: envelope.epoch,
            keyspace: (envelope.keyspace != 0).then_some((envelope.keyspace, envelope.replication as usize)),
            sender: envelope.sender_state.map(|state| SenderState { state, is_detached: envelope.is_sender_detached }),
            mark: envelope.mark,
            timeout_millis: envelope.timeout_millis,
            reply_bytes_max: envelope.reply_bytes_max,
        };
        if let Some(call) = envelope.call.or(envelope.offered_call.map(|call| *call)) {
            return Ok((header, Self::Request(call)));
        }
        if let Some(returned) = envelope.returned {
            return Ok((header, Self::Reply(returned)));
        }
        if let Some(inquiry) = envelope.inquiry {
            return Ok((header, Self::Replica(ReplicaRequest::Inquiry(*inquiry))));
        }
        let mut message = match envelope.body {
            Some(body) => body::from_body(body),
            _ if envelope.membership_notice.is_some() => Self::MembershipNotice,
            _ if envelope.stamp_bound_request.is_some() => Self::Replica(ReplicaRequest::StampBound),
            _ if !envelope.writes.is_empty() => Self::ReplicaBatch(batch::decode_writes(envelope.writes)?),
            _ if !envelope.replies.is_empty() => Self::ReplicaReplies(batch::decode_replies(envelope.replies)),
            _ if let Some(claim) = envelope.claim => Self::Replica(ReplicaRequest::Claim(*claim)),
            _ if (1..OLDEST_CLIENT_VERSION).contains(&envelope.version) => {
                return Err(MalformedMessage::OutdatedClient(envelope.request));
            }
            _ => return Err(MalformedMessage::UnknownBody),
        };
        match &mut message {
            Self::Raft(_, acknowledgements) => {
                *acknowledgements = Acknowledgements {
                    cluster: envelope.acknowledged_cluster,
                    disks: envelope.acknowledged_disks,
                    leader: envelope.leader_state,
                    history: envelope.snapshot_history,
                    recovered_from: envelope.recovered_from,
                };
            }
            Self::Identity(_, responder) => {
                *responder = Responder {
                    to_disk: envelope.responds_to_disk,
                    address: envelope.responder_address,
                    peers: envelope.responder_peers,
                    state: envelope.responder_state,
                };
            }
            Self::Replica(ReplicaRequest::Scan(scan)) => {
                scan.order = Order::descending_if(envelope.is_descending);
                scan.skipped_from = envelope.skipped_from;
                if let Some(index) = &mut scan.index {
                    index.keys = envelope.keys.map(|keys| *keys);
                }
            }
            Self::Replica(ReplicaRequest::Cells(cells)) => cells.omits_values = envelope.omits_values,
            Self::ReplicaReply(reply) => {
                reply.set_cause(Cause::from_wire(envelope.cause));
                reply.needed_bytes = envelope.needed_bytes;
                reply.elisions = envelope.elisions;
                reply.lacks_value = envelope.lacks_value;
                reply.has_known_row = envelope.has_known_row;
                reply.skipped_digest = envelope.skipped_digest;
                reply.is_working = envelope.is_working;
                reply.disk_micros = envelope.disk_micros;
                reply.sync_micros = envelope.sync_micros;
                reply.stamp_bound = envelope.stamp_bound;
            }
            _ => {}
        }
        if let Some(digests) = envelope.digests
            && let Self::Replica(request) = message
        {
            return Ok((header, Self::ReplicaWithDigests(request, digests)));
        }
        Ok((header, message))
    }
}
