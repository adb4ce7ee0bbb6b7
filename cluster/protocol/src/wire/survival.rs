//! What nodes tell each other so that none serves, and no command discards, while a peer knows more.
//! These accompany other messages, and older builds ignore them.

use stormglass_metadata::LogPosition;

/// A member's state, in its response to a probe.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct PeerState {
    #[prost(message, required, tag = "1")]
    pub log: LogPosition,
    #[prost(uint64, tag = "2")]
    pub applied: u64,
    #[prost(bool, tag = "3")]
    pub has_leader: bool,
    /// Whether its metadata lists the node that probed it.
    #[prost(bool, tag = "4")]
    pub lists_prober: bool,
}

/// How far one process of a node has durably acknowledged writes.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message, serde::Serialize, serde::Deserialize)]
pub struct Mark {
    /// Chosen at random when the process opens the data.
    #[prost(fixed64, tag = "1")]
    pub run: u64,
    /// A sequence number of its storage engine.
    #[prost(uint64, tag = "2")]
    pub sequence: u64,
}
