//! What nodes tell each other so that none serves, and no command discards, while a peer knows more.
//! These accompany other messages, and older builds ignore them.

/// The last entry of a Raft log. Of two logs, the one with the greater position is more up to date.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, prost::Message, serde::Serialize, serde::Deserialize)]
pub(crate) struct LogPosition {
    #[prost(uint64, tag = "1")]
    pub(crate) term: u64,
    #[prost(uint64, tag = "2")]
    pub(crate) index: u64,
}

/// A member's state, in its response to a probe.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub(crate) struct PeerState {
    #[prost(message, required, tag = "1")]
    pub(crate) log: LogPosition,
    #[prost(uint64, tag = "2")]
    pub(crate) applied: u64,
    #[prost(bool, tag = "3")]
    pub(crate) has_leader: bool,
    /// Whether its metadata lists the node that probed it.
    #[prost(bool, tag = "4")]
    pub(crate) lists_prober: bool,
}

/// How far one process of a node has durably acknowledged writes.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message, serde::Serialize, serde::Deserialize)]
pub(crate) struct Mark {
    /// Chosen at random when the process opens the data.
    #[prost(fixed64, tag = "1")]
    pub(crate) run: u64,
    /// A sequence number of its storage engine.
    #[prost(uint64, tag = "2")]
    pub(crate) sequence: u64,
}
