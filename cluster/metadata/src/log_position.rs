//! The end of a Raft log.
//! A recovered cluster records where its predecessor ended, and members report theirs to each other.

/// The last entry of a Raft log. Of two logs, the one with the greater position is more up to date.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, prost::Message, serde::Serialize, serde::Deserialize)]
pub struct LogPosition {
    /// The term of the entry.
    #[prost(uint64, tag = "1")]
    pub term: u64,
    /// The index of the entry.
    #[prost(uint64, tag = "2")]
    pub index: u64,
}
