//! Names the messages that the released decoder rejects.
//! The simulator needs a name for every frame.

use super::{EncodedReply, Message, ReplicaRequest};

/// A message that [`crate::wire::decode`] does not know, because no release has it.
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
