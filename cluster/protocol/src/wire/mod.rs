//! The payloads of messages between processes: protobuf by derive, so that fields can be added without breaking older nodes.
//! `message` puts them into frames.

mod cells;
mod converted;
mod documents;
mod group;
mod messages;
mod operators;
mod outcomes;
mod replicas;
mod stamps;
mod survival;

pub use self::survival::{Mark, PeerState};
pub use cells::*;
pub use documents::*;
pub use group::{Acknowledgement, Acknowledgements, Responder, StateHash};
pub use group::{Entry, GroupMessage, IdentityReply, Members, Restored, Said};
pub use messages::*;
pub use operators::*;
pub use replicas::*;
pub use stormglass_metadata::{LogPosition, SPEAK_VERSION};

pub(crate) use converted::{EncodedRefusal, FoundBy, ReplicaReply, ReplicaScan};

/// Why a frame cannot be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MalformedMessage {
    /// Not protobuf of the expected shape.
    #[error("malformed message: {0}")]
    NotAMessage(String),
    /// The message requires a newer protocol version.
    #[error("the message requires protocol version {0}, but this build supports {SPEAK_VERSION}; upgrade this build")]
    OtherVersion(u32),
    /// A request from a client older than 0.1.5, with its number.
    #[error("this client is too old for the node; rebuild it with 0.1.5 or later")]
    OutdatedClient(u64),
    /// A message kind that this build does not know.
    #[error("the message body is missing or of an unknown type")]
    UnknownBody,
}
