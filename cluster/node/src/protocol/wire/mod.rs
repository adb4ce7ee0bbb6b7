//! The messages between processes: protobuf by derive, so that fields can be added without breaking older nodes.
//!
//! ```text
//!   frame (world::network) = Envelope { version, request, epoch, body }
//!
//!   client ──ClientGet/Put/Delete/Scan/Status──▶ node ──ReplicaGet/Put/Scan──▶ node
//!   client ◀───────────ClientReply────────────── node ◀──────ReplicaReply───── node
//!
//!   client ──ClientBackup/Repair──▶ node ──ReplicaCompare/Missing/Heal──▶ node
//!
//!   client ──ClientMetadata──▶ node ──MetadataAsk──▶ the leader of the metadata group ◀──Group──▶ its other members
//! ```
//!
//! The sender chooses `request`, and the reply echoes it. `epoch` is the sender's placement epoch. Decoding treats input as untrusted:
//! a malformed frame, one that needs a newer version or one without a body is an error, never a panic.

mod cells;
mod documents;
mod group;
mod messages;
mod operators;
mod replicas;

use bytes::Bytes;
use prost::Message as _;

use crate::ring::{DATA_KEYSPACE, Placement};

pub use cells::*;
pub use documents::*;
pub(crate) use group::{Acknowledgement, Acknowledgements, Responder, StateHash};
pub use group::{Entry, GroupMessage, Members, Restored, Said, Stranger};
pub use messages::*;
pub use operators::*;
pub use replicas::*;

/// The protocol version of this build.
pub const SPEAK_VERSION: u32 = 5;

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

/// Encodes a message without a cluster id, for a sender that is in no cluster or has static membership.
pub fn encode(request: u64, epoch: u64, body: Body) -> Bytes {
    encode_in(0, request, epoch, body)
}

/// Encodes a message from a member of `cluster`.
pub fn encode_in(cluster: u64, request: u64, epoch: u64, body: Body) -> Bytes {
    let (version, body) = (SPEAK_VERSION, Some(body));
    Bytes::from(Envelope { version, request, epoch, cluster, body, ..Default::default() }.encode_to_vec())
}

/// Encodes a replica request with the cluster, epoch and keyspace of `placement`.
pub(crate) fn encode_to_replica(placement: &Placement, request: u64, body: Body) -> Bytes {
    let (keyspace, replication) = match placement.keyspace() {
        DATA_KEYSPACE => (0, 0),
        keyspace => (keyspace, placement.replication() as u32),
    };
    let (cluster, epoch) = (placement.cluster(), placement.epoch());
    let (version, body) = (SPEAK_VERSION, Some(body));
    Bytes::from(Envelope { version, request, epoch, cluster, keyspace, replication, body, needs: 0 }.encode_to_vec())
}

/// A message as received.
#[derive(Debug, Clone, PartialEq)]
pub struct Message {
    /// The request id, chosen by the sender and echoed in the reply.
    pub request: u64,
    /// The sender's placement epoch.
    pub epoch: u64,
    /// The sender's cluster id; 0 for none or for static membership.
    pub cluster: u64,
    /// The keyspace number and replication factor of a replica request; `None` for the default keyspace.
    pub keyspace: Option<(u32, usize)>,
    /// The payload.
    pub body: Body,
}

/// Decodes a frame. Byte fields share the frame's memory.
pub fn decode(frame: Bytes) -> Result<Message, MalformedMessage> {
    let envelope = Envelope::decode(frame).map_err(|error| MalformedMessage::NotAMessage(error.to_string()))?;
    if envelope.needs > SPEAK_VERSION {
        return Err(MalformedMessage::OtherVersion(envelope.needs));
    }
    let body = envelope.body.ok_or(MalformedMessage::UnknownBody)?;
    let Envelope { request, epoch, cluster, keyspace, replication, .. } = envelope;
    let keyspace = (keyspace != 0).then_some((keyspace, replication as usize));
    Ok(Message { request, epoch, cluster, keyspace, body })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::NodeId;

    #[test]
    fn messages_survive_the_wire() {
        let body = Body::ReplicaGet(ReplicaGet { key: Bytes::from_static(b"key") });
        let message = decode(encode_in(9, 7, 3, body.clone())).unwrap();
        assert_eq!(message, Message { request: 7, epoch: 3, cluster: 9, keyspace: None, body });
    }

    #[test]
    fn a_replica_request_names_its_keyspace_unless_it_is_the_default() {
        let placement = Placement::new(3, &[NodeId(1), NodeId(2)], 2, 8).unwrap();
        let body = Body::ReplicaGet(ReplicaGet { key: Bytes::from_static(b"key") });
        let read = |placement: &Placement| decode(encode_to_replica(placement, 7, body.clone())).unwrap().keyspace;
        assert_eq!(read(&placement), None);
        assert_eq!(read(&placement.of_keyspace(9, 1).unwrap()), Some((9, 1)));
    }

    #[test]
    fn a_newer_version_is_understood_unless_it_says_that_it_is_not() {
        let body = Some(Body::ReplicaGet(ReplicaGet { key: Bytes::from_static(b"key") }));
        let newer = Envelope { version: 9, request: 7, body, ..Default::default() };
        // A field that this build does not know.
        let bytes = [newer.encode_to_vec(), vec![0xf8, 0x06, 1]].concat();
        assert_eq!(decode(Bytes::from(bytes)).unwrap().request, 7);
        let other = Envelope { needs: 9, ..newer }.encode_to_vec();
        assert_eq!(decode(Bytes::from(other)), Err(MalformedMessage::OtherVersion(9)));
    }

    #[test]
    fn garbage_and_an_empty_envelope_are_refused() {
        let empty = Envelope { version: SPEAK_VERSION, request: 1, ..Default::default() }.encode_to_vec();
        assert_eq!(decode(Bytes::from(empty)), Err(MalformedMessage::UnknownBody));
        assert!(matches!(decode(Bytes::from_static(b"\xff\x01garbage")), Err(MalformedMessage::NotAMessage(_))));
    }

    #[test]
    fn a_truncated_message_never_panics() {
        let row = Bytes::from(vec![1; 40]);
        let whole = encode(u64::MAX, 1, Body::ReplicaPut(ReplicaPut { key: row.clone(), row, origin: 1 }));
        for length in 0..whole.len() {
            let _ = decode(whole.slice(..length));
        }
    }
}
