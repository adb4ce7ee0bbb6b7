//! The rules that cluster versions 2 to 5 added to the state machine.
//!
//! No node serves below version 5. But the applied index is stored lazily and members compare their hashes, so the tail of an old
//! log must be applied by the rules under which it was written.

use super::state::Metadata;

/// A rule that the state machine follows only from some cluster version on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rule {
    /// Results are stored as codes instead of text, and the metadata has a size limit.
    ResultCodes,
    /// A replica that was not read stays a pending source, and the placement names every replaced disk.
    Handover,
    /// Documents are stored with their schema version.
    SchemaVersions,
    /// An index can have several paths.
    CompoundIndexes,
    /// Members can swap addresses.
    AddressSwaps,
    /// An upgrade can skip versions, and records the format of the metadata.
    RecordedFormat,
    /// A recovered cluster records where the old log ended.
    RecoveryPoints,
    /// An accepted loss lasts, and a drain can lower the replication factor with it.
    RemovingDeadNodes,
    /// A cluster with as many nodes as partitions can move one to a new node.
    LastPartitionMoves,
    /// A build refuses to open the metadata of any later cluster version.
    CheckedFormat,
    /// A feed remembers that a migration has changed direction.
    ReversedMigrations,
    /// Every accepted loss restarts the feeds that it concerns, and builds the unique indexes again.
    LossTracking,
    /// Transaction records survive a node or a zone, whatever the replication factors of the keyspaces.
    TolerantRecords,
    /// An epoch that concerns one keyspace leaves the ballots and votes of all others in force.
    ScopedEpochs,
}

impl Rule {
    pub(super) fn is_in(self, cluster_version: u32) -> bool {
        let since = match self {
            Self::ResultCodes => 2,
            Self::Handover | Self::SchemaVersions | Self::CompoundIndexes | Self::AddressSwaps => 3,
            Self::RecordedFormat | Self::RecoveryPoints | Self::RemovingDeadNodes | Self::LastPartitionMoves => 4,
            Self::CheckedFormat
            | Self::ReversedMigrations
            | Self::LossTracking
            | Self::TolerantRecords
            | Self::ScopedEpochs => 5,
        };
        cluster_version >= since
    }
}

impl Metadata {
    pub(super) fn has_rule(&self, rule: Rule) -> bool {
        rule.is_in(self.version())
    }
}
