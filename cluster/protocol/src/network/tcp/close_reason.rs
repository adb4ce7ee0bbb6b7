//! The reasons why a connection ends, which are counted and reported.
//!
//! ```text
//!   connection ends ──▶ Ending ──▶ counter of its kind (statistics, `stormglass status`)
//!                                └▶ EventHook(address, ending): one line in the node's log
//! ```
//!
//! A connection never ends silently or in a panic. Any failure caused by a foreign client, a faulty peer or the network maps to one
//! of these reasons.

use std::sync::Arc;
use std::{fmt, io};

use stormglass_world::Peer;

use super::frame::FrameError;

/// Why a connection ended or could not be established.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Ending {
    /// The peer closed the connection between frames.
    #[error("closed by the peer")]
    Closed,
    /// A newer connection from the same client replaced it.
    #[error("replaced by a newer connection from the same client")]
    Replaced,
    /// The peer does not use this protocol.
    #[error("the peer does not use the Stormglass protocol (wrong port?)")]
    BadMagic,
    /// The peer uses another protocol version: one of the two builds is too old.
    #[error("protocol version mismatch: the peer uses {theirs}, this build uses {}", super::PROTOCOL_VERSION)]
    OtherVersion {
        /// The peer's version.
        theirs: u16,
    },
    /// The handshake is corrupt or invalid.
    #[error("the peer's handshake is corrupt")]
    BadGreeting,
    /// The peer belongs to another cluster.
    #[error("the peer belongs to another cluster")]
    OtherCluster,
    /// A node that is not a member connected.
    #[error("{0} is not a peer of this node")]
    UnknownNode(Peer),
    /// A different peer answered at the node's address.
    #[error("expected {expected} at this address, found {found}")]
    UnexpectedIdentity {
        /// The expected peer.
        expected: Peer,
        /// The peer that answered.
        found: Peer,
    },
    /// The handshake timed out.
    #[error("the handshake timed out")]
    HandshakeTimeout,
    /// This node has reached its connection limit.
    #[error("too many connections")]
    TooManyConnections,
    /// A frame exceeds the size limit.
    #[error("{0}")]
    FrameTooLong(String),
    /// A frame whose checksum is wrong.
    #[error("{0}")]
    FrameDamaged(String),
    /// The connection ended within a frame.
    #[error("{0}")]
    FrameTruncated(String),
    /// An operating system error: refused, reset, unreachable, ...
    #[error("{0}")]
    InputOutput(String),
}

impl Ending {
    /// The name of the counter for this kind of ending.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Closed => "closed",
            Self::Replaced => "replaced",
            Self::BadMagic => "bad_magic",
            Self::OtherVersion { .. } => "other_version",
            Self::BadGreeting => "bad_greeting",
            Self::OtherCluster => "other_cluster",
            Self::UnknownNode(_) => "unknown_node",
            Self::UnexpectedIdentity { .. } => "unexpected_identity",
            Self::HandshakeTimeout => "handshake_timeout",
            Self::TooManyConnections => "too_many_connections",
            Self::FrameTooLong(_) => "frame_too_long",
            Self::FrameDamaged(_) => "frame_damaged",
            Self::FrameTruncated(_) => "frame_truncated",
            Self::InputOutput(_) if self.is_unauthenticated() => "unauthenticated",
            Self::InputOutput(_) => "input_output",
        }
    }
}

impl From<io::Error> for Ending {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::UnexpectedEof => Self::Closed,
            _ => Self::InputOutput(error.to_string()),
        }
    }
}

impl From<FrameError> for Ending {
    fn from(error: FrameError) -> Self {
        match error {
            FrameError::TooLong { .. } => Self::FrameTooLong(error.to_string()),
            FrameError::Checksum { .. } => Self::FrameDamaged(error.to_string()),
            FrameError::Truncated { .. } => Self::FrameTruncated(error.to_string()),
        }
    }
}

/// A closed or refused connection, for logging.
#[derive(Debug, Clone)]
pub struct NetworkEvent {
    /// The peer's socket address or configured `host:port`.
    pub address: String,
    /// The peer's identity, if known.
    pub peer: Option<Peer>,
    /// Why the connection ended.
    pub ending: Ending,
}

impl fmt::Display for NetworkEvent {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.peer {
            Some(peer) => write!(formatter, "connection with {peer} at {}: {}", self.address, self.ending),
            None => write!(formatter, "connection with {}: {}", self.address, self.ending),
        }
    }
}

/// Called for every closed or refused connection, on the thread that detected it. It must be fast and must not block.
pub type EventHook = Arc<dyn Fn(&NetworkEvent) + Send + Sync>;
