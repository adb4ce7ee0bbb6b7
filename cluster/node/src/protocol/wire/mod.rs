//! The payloads of messages between processes: protobuf by derive, so that fields can be added without breaking older nodes.
//! `protocol/message` puts them into frames. [`encode`] and [`decode`] do that with the released [`Body`].

mod cells;
mod documents;
mod group;
mod messages;
mod operators;
mod replicas;
mod survival;

pub(crate) use self::survival::{LogPosition, Mark, PeerState};
pub use cells::*;
pub use documents::*;
pub(crate) use group::{Acknowledgement, Acknowledgements, Responder, StateHash};
pub use group::{Entry, GroupMessage, IdentityReply, Members, Restored, Said};
pub use messages::*;
pub use operators::*;
pub use replicas::*;

pub use crate::compat::wire::{
    Body, ClientMetadata, ClientReply, ClientStatus, Envelope, Failure, FoundBy, Message, ReplicaReply, ReplicaScan,
    Stranger, decode, encode, encode_in,
};

/// The protocol version of this build.
pub const SPEAK_VERSION: u32 = 6;

/// Why a frame cannot be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MalformedMessage {
    /// Not protobuf of the expected shape.
    #[error("malformed message: {0}")]
    NotAMessage(String),
    /// The message requires a newer protocol version.
    #[error("the message requires protocol version {0}, but this build supports {SPEAK_VERSION}; upgrade this build")]
    OtherVersion(u32),
    /// A message kind that this build does not know.
    #[error("the message body is missing or of an unknown type")]
    UnknownBody,
}

/// A message that [`decode`] does not know, because no release has it.
#[doc(hidden)]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Unreleased {
    TypedReply,
    /// Asks for a new promise for a partition.
    Claim,
    /// Reads a key under such a promise.
    ReadUnderClaim,
    Batch,
    BatchReplies,
    MembershipNotice,
}

impl Unreleased {
    /// `None` for any other frame.
    pub fn of(frame: &bytes::Bytes) -> Option<Self> {
        use crate::message::{EncodedReply, Message, ReplicaRequest};
        Some(match Message::decode(frame.clone()).ok()?.1 {
            Message::Reply(EncodedReply::Typed(_)) => Self::TypedReply,
            Message::Replica(ReplicaRequest::Claim(claim)) if claim.is_first => Self::Claim,
            Message::Replica(ReplicaRequest::Claim(_)) => Self::ReadUnderClaim,
            Message::ReplicaBatch(_) => Self::Batch,
            Message::ReplicaReplies(_) => Self::BatchReplies,
            Message::MembershipNotice => Self::MembershipNotice,
            _ => return None,
        })
    }
}
