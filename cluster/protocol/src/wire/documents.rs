//! Messages for document keyspaces: index queries, index status and migration status. As in `messages.rs`, tags are never
//! reused.

/// A secondary index query. Values are JSON.
#[derive(Clone, PartialEq, prost::Message)]
pub struct IndexQuery {
    /// The name of the index, or the path that it is on.
    #[prost(string, tag = "1")]
    pub on: String,
    /// Matches exactly this value.
    #[prost(string, optional, tag = "2")]
    pub equals: Option<String>,
    /// The inclusive lower bound. Only values of the same type match.
    #[prost(string, optional, tag = "3")]
    pub from: Option<String>,
    /// The exclusive upper bound.
    #[prost(string, optional, tag = "4")]
    pub until: Option<String>,
}

/// The cost of one page of an index query.
#[derive(Clone, PartialEq, prost::Message)]
pub struct QueryCost {
    /// The name of the index.
    #[prost(string, tag = "1")]
    pub index: String,
    /// The path that it is on.
    #[prost(string, tag = "2")]
    pub path: String,
    /// Nodes whose pages were used.
    #[prost(uint32, tag = "3")]
    pub nodes: u32,
    /// Documents returned by those nodes.
    #[prost(uint32, tag = "4")]
    pub sent: u32,
    /// Documents that were read again, because replicas did not agree on them.
    #[prost(uint32, tag = "5")]
    pub read_again: u32,
}

/// The status of an index on one node, and its costs since the node started.
#[derive(Clone, PartialEq, prost::Message)]
pub struct IndexState {
    /// Its name.
    #[prost(string, tag = "1")]
    pub name: String,
    /// The path that it is on.
    #[prost(string, tag = "2")]
    pub path: String,
    /// Whether it supports range queries.
    #[prost(bool, tag = "3")]
    pub range: bool,
    /// Whether each array element is indexed separately.
    #[prost(bool, tag = "4")]
    pub each: bool,
    /// Partitions that are done, while it is being built.
    #[prost(uint32, tag = "5")]
    pub partitions_built: u32,
    /// The total number of partitions to build; 0 once the index is built.
    #[prost(uint32, tag = "6")]
    pub partitions_to_build: u32,
    /// Pages that queries have read.
    #[prost(uint64, tag = "7")]
    pub pages: u64,
    /// Rows that were written.
    #[prost(uint64, tag = "8")]
    pub rows: u64,
    /// Their bytes.
    #[prost(uint64, tag = "9")]
    pub row_bytes: u64,
    /// Entries that were added or deleted for them.
    #[prost(uint64, tag = "10")]
    pub entries: u64,
    /// Their bytes.
    #[prost(uint64, tag = "11")]
    pub entry_bytes: u64,
}

/// The progress of a document migration on one node.
#[derive(Clone, PartialEq, prost::Message)]
pub struct MigrationState {
    /// The migration number.
    #[prost(uint32, tag = "1")]
    pub number: u32,
    /// Whether the migration is being rolled back.
    #[prost(bool, tag = "2")]
    pub is_undone: bool,
    /// Whether an operator has paused it.
    #[prost(bool, tag = "3")]
    pub is_paused: bool,
    /// Whether this node runs the backfill.
    #[prost(bool, tag = "4")]
    pub is_rewriting: bool,
    /// Documents scanned in this pass.
    #[prost(uint64, tag = "5")]
    pub seen: u64,
    /// Documents that it has rewritten.
    #[prost(uint64, tag = "6")]
    pub rewritten: u64,
    /// Whether no documents in the old schema version remain.
    #[prost(bool, tag = "7")]
    pub is_done: bool,
    /// The number of full passes over the documents.
    #[prost(uint64, tag = "8")]
    pub passes: u64,
}
