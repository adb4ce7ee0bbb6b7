//! Encodes a [`Message`] as one field of a frame, and decodes it. Nodes of 0.1.5 read and write the same bytes, so some messages share a tag:
//!
//! | message | field |
//! |---|---|
//! | a probe, and the unguarded time in its reply | a scan with a flag; a version of node 0 |
//! | an inventory | a fill of a partition that cannot exist |
//! | an index scan in value order | the highest bit of the index id |
//!
//! If a frame has several messages, the last one counts: 0.1.5 sends a few after their former encoding.

use bytes::{Buf as _, Bytes};
use prost::encoding::{DecodeContext, WireType, decode_key, message};
use prost::{DecodeError, Message as _};
use stormglass_model::order::Order;
use stormglass_model::outcome::Cause;

use super::envelope::{Envelope, Suffix};
use super::outdated::OLDEST_CLIENT_VERSION;
use super::{CellsRequest, Header, IndexRange, Message, ReplicaReply, ReplicaRequest, ScanRequest, batch};
use crate::wire::{
    self, Acknowledgements, EncodedRefusal, FoundBy, MalformedMessage, Presence, ReplicaFill, ReplicaScan, Responder,
    SPEAK_VERSION, Version,
};

/// The field of each message. Tags 10 to 19, 36 and 45 were those of clients before 0.1.5.
mod tag {
    pub(super) const GET: u32 = 20;
    pub(super) const PUT: u32 = 21;
    pub(super) const SCAN: u32 = 22;
    pub(super) const FILL: u32 = 23;
    pub(super) const COMPARE: u32 = 24;
    pub(super) const MISSING: u32 = 25;
    pub(super) const HEAL: u32 = 26;
    pub(super) const SETTLE: u32 = 27;
    pub(super) const HINTS: u32 = 28;
    pub(super) const REPLICA_REPLY: u32 = 29;
    pub(super) const RAFT: u32 = 30;
    pub(super) const IDENTITY: u32 = 31;
    pub(super) const METADATA_REQUEST: u32 = 32;
    pub(super) const GOSSIP: u32 = 33;
    pub(super) const UPDATE: u32 = 34;
    pub(super) const VOTE: u32 = 35;
    pub(super) const METADATA_RESPONSE: u32 = 39;
    pub(super) const CELLS: u32 = 46;
    pub(super) const REQUEST: u32 = 47;
    pub(super) const REPLY: u32 = 48;
    pub(super) const CLAIM: u32 = 49;
    pub(super) const BATCH: u32 = 50;
    pub(super) const REPLICA_REPLIES: u32 = 51;
    pub(super) const MEMBERSHIP_NOTICE: u32 = 52;
    /// Where a client of 0.1.5 has its first request.
    pub(super) const FIRST_REQUEST: u32 = 53;
    pub(super) const INQUIRY: u32 = 54;
    pub(super) const STAMP_BOUND: u32 = 55;
}

const INVENTORY: u32 = u32::MAX;
const IN_VALUE_ORDER: u64 = 1 << 63;

impl Message {
    /// The frame of this message.
    pub fn encode(self, header: Header) -> Bytes {
        let mut envelope = Envelope::new(header);
        let suffix = &mut envelope.suffix;
        match self {
            Self::Request(call) => envelope.around(tag::REQUEST, &call),
            Self::Reply(returned) => envelope.around(tag::REPLY, &returned),
            Self::Replica(request) => encode_request(request, &mut envelope),
            Self::ReplicaWithDigests(request, digests) => {
                suffix.digests = Some(digests);
                encode_request(request, &mut envelope)
            }
            Self::ReplicaReply(mut reply) => {
                suffix.cause = Cause::to_wire(reply.cause());
                suffix.elisions = std::mem::take(&mut reply.elisions);
                suffix.lacks_value = reply.lacks_value;
                suffix.has_known_row = reply.has_known_row;
                suffix.skipped_digest = reply.skipped_digest;
                suffix.needed_bytes = reply.needed_bytes;
                suffix.is_working = reply.is_working;
                suffix.disk_micros = reply.disk_micros;
                suffix.sync_micros = reply.sync_micros;
                suffix.stamp_bound = reply.stamp_bound;
                envelope.around(tag::REPLICA_REPLY, &wire::ReplicaReply::from(reply))
            }
            Self::ReplicaBatch(writes) => envelope.around_all(tag::BATCH, &batch::encode_writes(writes)),
            Self::ReplicaReplies(replies) => envelope.around_all(tag::REPLICA_REPLIES, &batch::encode_replies(replies)),
            Self::Raft(message, acknowledgements) => {
                if !acknowledgements.is_empty() {
                    suffix.acknowledged_cluster = acknowledgements.cluster;
                    suffix.acknowledged_disks = acknowledgements.disks;
                    suffix.leader_state = acknowledgements.leader;
                    suffix.snapshot_history = acknowledgements.history;
                    suffix.recovered_from = acknowledgements.recovered_from;
                }
                envelope.around(tag::RAFT, &*message)
            }
            Self::Identity(identity, responder) => {
                suffix.responds_to_disk = responder.to_disk;
                suffix.responder_address = responder.address;
                suffix.responder_peers = responder.peers;
                suffix.responder_state = responder.state;
                envelope.around(tag::IDENTITY, &identity)
            }
            Self::MembershipNotice => envelope.around(tag::MEMBERSHIP_NOTICE, &()),
            Self::MetadataRequest(request) => envelope.around(tag::METADATA_REQUEST, &request),
            Self::MetadataResponse(response) => envelope.around(tag::METADATA_RESPONSE, &response),
            Self::Gossip(said) => envelope.around(tag::GOSSIP, &Presence { said }),
        }
    }

    /// Decodes a frame. Byte fields share the frame's memory.
    pub fn decode(frame: Bytes) -> Result<(Header, Self), MalformedMessage> {
        let mut fields = Fields::default();
        fields.read(frame).map_err(|error| MalformedMessage::NotAMessage(error.to_string()))?;
        let prefix = &fields.envelope.prefix;
        if prefix.needs > SPEAK_VERSION {
            return Err(MalformedMessage::OtherVersion(prefix.needs));
        }
        let header = fields.envelope.header();
        let message = match fields.message {
            Some(message) => complete(message, fields.envelope.suffix),
            None if !fields.writes.is_empty() => Self::ReplicaBatch(batch::decode_writes(fields.writes)?),
            None if !fields.replies.is_empty() => Self::ReplicaReplies(batch::decode_replies(fields.replies)),
            None if (1..OLDEST_CLIENT_VERSION).contains(&prefix.version) => {
                return Err(MalformedMessage::OutdatedClient(prefix.request));
            }
            None => return Err(MalformedMessage::UnknownBody),
        };
        Ok((header, message))
    }
}

fn encode_request(request: ReplicaRequest, envelope: &mut Envelope) -> Bytes {
    match request {
        ReplicaRequest::Get(get) => envelope.around(tag::GET, &get),
        ReplicaRequest::Put(put) => envelope.around(tag::PUT, &put),
        ReplicaRequest::StampBound => envelope.around(tag::STAMP_BOUND, &()),
        ReplicaRequest::Update(update) => envelope.around(tag::UPDATE, &update),
        ReplicaRequest::Vote(vote) => envelope.around(tag::VOTE, &vote),
        ReplicaRequest::Claim(claim) => envelope.around(tag::CLAIM, &claim),
        ReplicaRequest::Scan(scan) => encode_scan(scan, envelope),
        ReplicaRequest::Cells(cells) => {
            envelope.suffix.omits_values = cells.omits_values;
            envelope.around(tag::CELLS, &cells.read)
        }
        ReplicaRequest::Probe => {
            envelope.around(tag::SCAN, &ReplicaScan { is_probe: true, limit: 1, ..ReplicaScan::default() })
        }
        ReplicaRequest::Inquiry(inquiry) => envelope.around(tag::INQUIRY, &inquiry),
        ReplicaRequest::Fill(fill) => envelope.around(tag::FILL, &fill),
        ReplicaRequest::Inventory { from } => envelope.around(tag::FILL, &ReplicaFill { partition: INVENTORY, from }),
        ReplicaRequest::Compare(compare) => envelope.around(tag::COMPARE, &compare),
        ReplicaRequest::Missing(missing) => envelope.around(tag::MISSING, &missing),
        ReplicaRequest::Heal(heal) => envelope.around(tag::HEAL, &heal),
        ReplicaRequest::Settle(settle) => envelope.around(tag::SETTLE, &settle),
        ReplicaRequest::Hints(hints) => envelope.around(tag::HINTS, &hints),
    }
}

fn encode_scan(scan: ScanRequest, envelope: &mut Envelope) -> Bytes {
    let ScanRequest { from, until, limit, is_linearizable, index, order, skipped_from } = scan;
    envelope.suffix.is_descending = order == Order::Descending;
    envelope.suffix.skipped_from = skipped_from;
    let mut found_by = None;
    if let Some(index) = index {
        let IndexRange { id, bounds: (first, behind), in_value_order, keys } = *index;
        envelope.suffix.keys = keys.map(Box::new);
        let index = if in_value_order { id | IN_VALUE_ORDER } else { id };
        found_by = Some(Box::new(FoundBy { index, first, behind }));
    }
    let scan = ReplicaScan { from, until, limit, is_probe: false, is_agreed: is_linearizable, found_by };
    envelope.around(tag::SCAN, &scan)
}

/// What has been read of a frame.
#[derive(Default)]
struct Fields {
    envelope: Envelope,
    /// Without its parts in the suffix, which follows it.
    message: Option<Message>,
    writes: Vec<batch::Write>,
    replies: Vec<batch::Reply>,
}

impl Fields {
    fn read(&mut self, mut frame: Bytes) -> Result<(), DecodeError> {
        while frame.has_remaining() {
            let (tag, wire_type) = decode_key(&mut frame)?;
            let field = Field { wire_type, frame: &mut frame };
            let message = match tag {
                tag::BATCH => {
                    self.writes.push(field.read()?);
                    continue;
                }
                tag::REPLICA_REPLIES => {
                    self.replies.push(field.read()?);
                    continue;
                }
                tag::REQUEST | tag::FIRST_REQUEST => Message::Request(field.read()?),
                tag::REPLY => Message::Reply(field.read()?),
                tag::GET => Message::Replica(ReplicaRequest::Get(field.read()?)),
                tag::PUT => Message::Replica(ReplicaRequest::Put(field.read()?)),
                tag::STAMP_BOUND => field.read().map(|()| Message::Replica(ReplicaRequest::StampBound))?,
                tag::UPDATE => Message::Replica(ReplicaRequest::Update(field.read()?)),
                tag::VOTE => Message::Replica(ReplicaRequest::Vote(field.read()?)),
                tag::CLAIM => Message::Replica(ReplicaRequest::Claim(field.read()?)),
                tag::SCAN => Message::Replica(decode_scan(field.read()?)),
                tag::CELLS => {
                    let cells = CellsRequest { read: field.read()?, omits_values: false };
                    Message::Replica(ReplicaRequest::Cells(Box::new(cells)))
                }
                tag::INQUIRY => Message::Replica(ReplicaRequest::Inquiry(field.read()?)),
                tag::FILL => Message::Replica(match field.read()? {
                    ReplicaFill { partition: INVENTORY, from } => ReplicaRequest::Inventory { from },
                    fill => ReplicaRequest::Fill(fill),
                }),
                tag::COMPARE => Message::Replica(ReplicaRequest::Compare(field.read()?)),
                tag::MISSING => Message::Replica(ReplicaRequest::Missing(field.read()?)),
                tag::HEAL => Message::Replica(ReplicaRequest::Heal(field.read()?)),
                tag::SETTLE => Message::Replica(ReplicaRequest::Settle(field.read()?)),
                tag::HINTS => Message::Replica(ReplicaRequest::Hints(field.read()?)),
                tag::REPLICA_REPLY => Message::ReplicaReply(field.read::<wire::ReplicaReply>()?.into()),
                tag::RAFT => Message::Raft(Box::new(field.read()?), Acknowledgements::default()),
                tag::IDENTITY => Message::Identity(field.read()?, Responder::default()),
                tag::MEMBERSHIP_NOTICE => field.read().map(|()| Message::MembershipNotice)?,
                tag::METADATA_REQUEST => Message::MetadataRequest(field.read()?),
                tag::METADATA_RESPONSE => Message::MetadataResponse(field.read()?),
                tag::GOSSIP => Message::Gossip(field.read::<Presence>()?.said),
                _ => {
                    self.envelope.read_field(tag, wire_type, &mut frame)?;
                    continue;
                }
            };
            self.message = Some(message);
        }
        Ok(())
    }
}

/// A field whose key has been read.
struct Field<'a> {
    wire_type: WireType,
    frame: &'a mut Bytes,
}

impl Field<'_> {
    fn read<M: prost::Message + Default>(self) -> Result<M, DecodeError> {
        let mut payload = M::default();
        message::merge(self.wire_type, &mut payload, self.frame, DecodeContext::default())?;
        Ok(payload)
    }
}

fn decode_scan(scan: ReplicaScan) -> ReplicaRequest {
    let ReplicaScan { from, until, limit, is_probe, is_agreed, found_by } = scan;
    if is_probe {
        return ReplicaRequest::Probe;
    }
    let index = found_by.map(|range| {
        Box::new(IndexRange {
            id: range.index & !IN_VALUE_ORDER,
            bounds: (range.first, range.behind),
            in_value_order: range.index & IN_VALUE_ORDER != 0,
            keys: None,
        })
    });
    ReplicaRequest::Scan(ScanRequest {
        from,
        until,
        limit,
        is_linearizable: is_agreed,
        index,
        ..ScanRequest::default()
    })
}

/// Adds the parts of a message that travel in the suffix.
fn complete(mut message: Message, suffix: Suffix) -> Message {
    match &mut message {
        Message::Raft(_, acknowledgements) => {
            *acknowledgements = Acknowledgements {
                cluster: suffix.acknowledged_cluster,
                disks: suffix.acknowledged_disks,
                leader: suffix.leader_state,
                history: suffix.snapshot_history,
                recovered_from: suffix.recovered_from,
            };
        }
        Message::Identity(_, responder) => {
            *responder = Responder {
                to_disk: suffix.responds_to_disk,
                address: suffix.responder_address,
                peers: suffix.responder_peers,
                state: suffix.responder_state,
            };
        }
        Message::Replica(ReplicaRequest::Scan(scan)) => {
            scan.order = Order::descending_if(suffix.is_descending);
            scan.skipped_from = suffix.skipped_from;
            if let Some(index) = &mut scan.index {
                index.keys = suffix.keys.map(|keys| *keys);
            }
        }
        Message::Replica(ReplicaRequest::Cells(cells)) => cells.omits_values = suffix.omits_values,
        Message::ReplicaReply(reply) => {
            reply.set_cause(Cause::from_wire(suffix.cause));
            reply.needed_bytes = suffix.needed_bytes;
            reply.elisions = suffix.elisions;
            reply.lacks_value = suffix.lacks_value;
            reply.has_known_row = suffix.has_known_row;
            reply.skipped_digest = suffix.skipped_digest;
            reply.is_working = suffix.is_working;
            reply.disk_micros = suffix.disk_micros;
            reply.sync_micros = suffix.sync_micros;
            reply.stamp_bound = suffix.stamp_bound;
        }
        _ => {}
    }
    match (message, suffix.digests) {
        (Message::Replica(request), Some(digests)) => Message::ReplicaWithDigests(request, digests),
        (message, _) => message,
    }
}

impl From<ReplicaReply> for wire::ReplicaReply {
    fn from(reply: ReplicaReply) -> Self {
        Self {
            refused: reply.refused.as_ref().map(EncodedRefusal::of),
            row: reply.row,
            version: reply.unguarded_micros.map(|time| Version { time, node: 0 }).or(reply.version),
            rows: reply.rows,
            complete_until: reply.complete_until,
            wall_micros: reply.wall_micros,
            newer_epoch: reply.newer_epoch,
            compared: reply.compared,
            voted: reply.voted,
            undecided: reply.undecided,
            cells_cost: reply.cells_cost,
        }
    }
}

impl From<wire::ReplicaReply> for ReplicaReply {
    /// Only the sender of the request knows whether `version` is a time, so it fills both fields.
    fn from(reply: wire::ReplicaReply) -> Self {
        Self {
            refused: reply.refused.map(EncodedRefusal::into_error),
            newer_epoch: reply.newer_epoch,
            wall_micros: reply.wall_micros,
            unguarded_micros: reply.version.filter(|version| version.node == 0).map(|version| version.time),
            row: reply.row,
            version: reply.version,
            rows: reply.rows,
            complete_until: reply.complete_until,
            undecided: reply.undecided,
            compared: reply.compared,
            voted: reply.voted,
            cells_cost: reply.cells_cost,
            ..Self::default()
        }
    }
}

impl ReplicaRequest {
    /// Its size on the wire, without the header.
    pub fn encoded_len(&self) -> usize {
        encode_request(self.clone(), &mut Envelope::default()).len()
    }
}

impl ReplicaReply {
    /// Its size on the wire, without the header.
    pub fn encoded_len(&self) -> usize {
        wire::ReplicaReply::from(self.clone()).encoded_len()
    }
}
