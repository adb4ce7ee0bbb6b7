//! Converts between [`Message`] and the [`Body`] of a frame.
//!
//! | message | body |
//! |---|---|
//! | a probe, and the unguarded time in its reply | a scan with a flag; a version of node 0 |
//! | an inventory | a fill of a partition that cannot exist |
//! | an index scan in value order | the highest bit of the index id |

use prost::Message as _;

use crate::message::{CellsRequest, IndexRange, Message, ReplicaReply, ReplicaRequest, ScanRequest};
use crate::wire::{self, Body, EncodedRefusal, FoundBy, Presence, ReplicaFill, ReplicaScan, Version};

const INVENTORY: u32 = u32::MAX;
const IN_VALUE_ORDER: u64 = 1 << 63;

/// `None` for a message that has a field of its own. What accompanies a message in the envelope is left out.
pub(crate) fn into_body(message: Message) -> Option<Body> {
    Some(match message {
        Message::Replica(request) => replica_body(request)?,
        Message::ReplicaReply(reply) => Body::ReplicaReply(reply.into()),
        Message::MetadataRequest(request) => Body::MetadataAsk(request),
        Message::MetadataResponse(response) => Body::MetadataReply(response),
        Message::Gossip(said) => Body::Presence(Presence { said }),
        _ => return None,
    })
}

fn replica_body(request: ReplicaRequest) -> Option<Body> {
    Some(match request {
        ReplicaRequest::Claim(_) | ReplicaRequest::Inquiry(_) | ReplicaRequest::StampBound => return None,
        ReplicaRequest::Get(get) => Body::ReplicaGet(get),
        ReplicaRequest::Put(put) => Body::ReplicaPut(put),
        ReplicaRequest::Update(update) => Body::ReplicaUpdate(update),
        ReplicaRequest::Vote(vote) => Body::ReplicaVote(vote),
        ReplicaRequest::Scan(ScanRequest { from, until, limit, is_linearizable, index, .. }) => {
            let found_by = index.map(|index| {
                let IndexRange { id, bounds: (first, behind), in_value_order, keys: _ } = *index;
                Box::new(FoundBy { index: if in_value_order { id | IN_VALUE_ORDER } else { id }, first, behind })
            });
            Body::ReplicaScan(ReplicaScan { from, until, limit, is_probe: false, is_agreed: is_linearizable, found_by })
        }
        ReplicaRequest::Cells(cells) => Body::ReplicaCells(Box::new(cells.read)),
        ReplicaRequest::Probe => Body::ReplicaScan(ReplicaScan { is_probe: true, limit: 1, ..Default::default() }),
        ReplicaRequest::Fill(fill) => Body::ReplicaFill(fill),
        ReplicaRequest::Inventory { from } => Body::ReplicaFill(ReplicaFill { partition: INVENTORY, from }),
        ReplicaRequest::Compare(compare) => Body::ReplicaCompare(compare),
        ReplicaRequest::Missing(missing) => Body::ReplicaMissing(missing),
        ReplicaRequest::Heal(heal) => Body::ReplicaHeal(heal),
        ReplicaRequest::Settle(settle) => Body::ReplicaSettle(settle),
        ReplicaRequest::Hints(hints) => Body::ReplicaHints(hints),
    })
}

pub(crate) fn from_body(body: Body) -> Message {
    Message::Replica(match body {
        Body::ReplicaGet(get) => ReplicaRequest::Get(get),
        Body::ReplicaPut(put) => ReplicaRequest::Put(put),
        Body::ReplicaUpdate(update) => ReplicaRequest::Update(update),
        Body::ReplicaVote(vote) => ReplicaRequest::Vote(vote),
        Body::ReplicaScan(scan) if scan.is_probe => ReplicaRequest::Probe,
        Body::ReplicaScan(ReplicaScan { from, until, limit, is_agreed, found_by, .. }) => {
            let index = found_by.map(|by| {
                let in_value_order = by.index & IN_VALUE_ORDER != 0;
                Box::new(IndexRange {
                    id: by.index & !IN_VALUE_ORDER,
                    bounds: (by.first, by.behind),
                    in_value_order,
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
        Body::ReplicaCells(read) => ReplicaRequest::Cells(Box::new(CellsRequest { read: *read, omits_values: false })),
        Body::ReplicaFill(ReplicaFill { partition: INVENTORY, from }) => ReplicaRequest::Inventory { from },
        Body::ReplicaFill(fill) => ReplicaRequest::Fill(fill),
        Body::ReplicaCompare(compare) => ReplicaRequest::Compare(compare),
        Body::ReplicaMissing(missing) => ReplicaRequest::Missing(missing),
        Body::ReplicaHeal(heal) => ReplicaRequest::Heal(heal),
        Body::ReplicaSettle(settle) => ReplicaRequest::Settle(settle),
        Body::ReplicaHints(hints) => ReplicaRequest::Hints(hints),
        Body::ReplicaReply(reply) => return Message::ReplicaReply(reply.into()),
        Body::Group(message) => return Message::Raft(message, Default::default()),
        Body::Identity(identity) => return Message::Identity(identity, Default::default()),
        Body::MetadataAsk(request) => return Message::MetadataRequest(request),
        Body::MetadataReply(response) => return Message::MetadataResponse(response),
        Body::Presence(presence) => return Message::Gossip(presence.said),
    })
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
        match self {
            Self::Claim(claim) => claim.encoded_len(),
            other => replica_body(other.clone()).map_or(0, |body| body.encoded_len()),
        }
    }
}

impl ReplicaReply {
    /// Its size on the wire, without the header.
    pub fn encoded_len(&self) -> usize {
        wire::ReplicaReply::from(self.clone()).encoded_len()
    }
}
