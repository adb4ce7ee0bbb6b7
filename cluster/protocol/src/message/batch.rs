//! The encoding of a batch of writes to one replica, and of their replies.
//! Each item is what would otherwise be a frame of its own.

use stormglass_model::outcome::Cause;

use super::{Claim, ReplicaReply, ReplicaRequest};
use crate::wire::{self, MalformedMessage, ReplicaPut, ReplicaVote};

/// The most writes in a batch.
pub const BATCH_WRITES_MAX: usize = 64;

/// Larger writes gain nothing from sharing a frame, and would delay the small ones.
const WRITE_BYTES_MAX: usize = 8 << 10;

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct Write {
    #[prost(fixed64, tag = "1")]
    request: u64,
    #[prost(message, optional, tag = "2")]
    put: Option<ReplicaPut>,
    #[prost(message, optional, tag = "3")]
    accept: Option<ReplicaVote>,
    #[prost(message, optional, tag = "4")]
    claim: Option<Claim>,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct Reply {
    #[prost(fixed64, tag = "1")]
    request: u64,
    #[prost(message, required, tag = "2")]
    reply: wire::ReplicaReply,
    #[prost(uint32, tag = "3")]
    cause: u32,
    #[prost(bool, tag = "4")]
    has_known_row: bool,
}

impl ReplicaRequest {
    /// Whether it may share a frame: a small write of a client's row.
    pub fn is_batchable(&self) -> bool {
        match self {
            Self::Put(put) => put.origin == ReplicaPut::ORIGIN_NEW && put.key.len() + put.row.len() <= WRITE_BYTES_MAX,
            Self::Vote(ReplicaVote { key, row: Some(row), .. }) => key.len() + row.len() <= WRITE_BYTES_MAX,
            _ => false,
        }
    }
}

pub(super) fn encode_writes(writes: Vec<(u64, ReplicaRequest)>) -> Vec<Write> {
    let encode = |(request, write)| match write {
        ReplicaRequest::Put(put) => Write { request, put: Some(put), ..Write::default() },
        ReplicaRequest::Vote(accept) => Write { request, accept: Some(accept), ..Write::default() },
        ReplicaRequest::Claim(claim) => Write { request, claim: Some(claim), ..Write::default() },
        other => unreachable!("{other:?} is not batchable"),
    };
    writes.into_iter().map(encode).collect()
}

pub(super) fn decode_writes(writes: Vec<Write>) -> Result<Vec<(u64, ReplicaRequest)>, MalformedMessage> {
    if writes.len() > BATCH_WRITES_MAX {
        return Err(MalformedMessage::NotAMessage(format!("a batch has more than {BATCH_WRITES_MAX} writes")));
    }
    let decode = |Write { request, put, accept, claim }| {
        let write =
            put.map(ReplicaRequest::Put).or(accept.map(ReplicaRequest::Vote)).or(claim.map(ReplicaRequest::Claim));
        Ok((request, write.ok_or(MalformedMessage::UnknownBody)?))
    };
    writes.into_iter().map(decode).collect()
}

pub(super) fn encode_replies(replies: Vec<(u64, ReplicaReply)>) -> Vec<Reply> {
    replies
        .into_iter()
        .map(|(request, reply)| Reply {
            request,
            cause: Cause::to_wire(reply.cause()),
            has_known_row: reply.has_known_row,
            reply: reply.into(),
        })
        .collect()
}

pub(super) fn decode_replies(replies: Vec<Reply>) -> Vec<(u64, ReplicaReply)> {
    let decode = |Reply { request, reply, cause, has_known_row }| {
        let mut reply = ReplicaReply { has_known_row, ..reply.into() };
        reply.set_cause(Cause::from_wire(cause));
        (request, reply)
    };
    replies.into_iter().map(decode).collect()
}
