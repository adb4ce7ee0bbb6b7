//! The features that all members must share, and the first cluster version of each.
//!
//! Code asks `supports(Feature::Handover)` of the metadata or of a placement, and never compares a version with a number. Raising the
//! newest version then changes nothing about what older versions do.

use std::fmt;

macro_rules! features {
    ($($(#[$doc:meta])* $name:ident = $since:literal, $text:literal;)*) => {
        /// A message, a rule or a format that nodes use only from some cluster version on.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum Feature {
            $($(#[$doc])* $name,)*
        }

        impl Feature {
            /// The first cluster version that has this feature.
            pub const fn since(self) -> u32 {
                match self {
                    $(Self::$name => $since,)*
                }
            }
        }

        impl fmt::Display for Feature {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str(match self {
                    $(Self::$name => $text,)*
                })
            }
        }
    };
}

features! {
    /// The metadata stores results as codes instead of text, and has a size limit.
    ResultCodes = 2, "storing results as codes";
    /// A replica that was not read stays a pending source, and the placement names every replaced disk.
    Handover = 3, "hand-over";
    /// A replication factor changes online.
    ReplicationChanges = 3, "changing a replication factor";
    /// A keyspace can be truncated, and the name of a dropped one reused.
    Truncation = 3, "truncating a keyspace or reusing its name";
    /// A keyspace can have a data model that the metadata knows only by name.
    NamedModels = 3, "this keyspace kind";
    /// The metadata stores principals and their grants.
    Principals = 3, "storing principals";
    /// Values have a TTL.
    Expiry = 3, "a TTL";
    /// Documents are stored with their schema version.
    SchemaVersions = 3, "storing schema versions";
    /// An index has several paths.
    CompoundIndexes = 3, "a compound index";
    /// Range queries are ordered by whole values, and overflow entries have summaries.
    IndexValueOrder = 3, "ordering an index by whole values";
    /// Raising the retention of a column family revives no cell.
    RetentionHistory = 3, "recording former retention limits";
    /// A page of a reverse read can end within a row.
    ReversePaging = 3, "paging through a row in reverse";
    /// A replica reports an applied sibling update even if its epoch has changed since.
    ReportedSiblingUpdates = 3, "reporting sibling updates across epochs";
    /// Requests for a contended key are forwarded to one proposer.
    Forwarding = 3, "forwarding to a proposer";
    /// Members remember what each disk has acknowledged, and so recognize one that was rolled back.
    RollbackDetection = 3, "detecting a rolled-back disk";
    /// Frames carry the hash of the sender's metadata, which reveals a forked log.
    ForkDetection = 3, "detecting a forked metadata log";
    /// The first voters are spread over zones.
    SpreadVoters = 3, "spreading voters at bootstrap";
    /// Members can swap addresses, and a copy of a member is told from the original.
    AddressSwaps = 3, "swapping addresses";
    /// The log holds commands in their own form, so it can hold those that no earlier release has.
    NativeCommands = 4, "this metadata command";
    /// A recovered cluster records where the old log ended, so that a survivor can tell what it would discard by rejoining.
    RecoveryPoints = 4, "comparing the logs of survivors";
    /// Nodes remember how far the others have acknowledged writes, and a disk that holds less is rebuilt in place.
    Witnesses = 4, "detecting a snapshot by its rows";
    /// Dead nodes leave without spare machines: an accepted loss lasts, and a drain can lower the replication factor with it.
    RemovingDeadNodes = 4, "removing dead nodes without a replacement";
    /// A cluster with as many nodes as partitions can move one to a new node.
    LastPartitionMoves = 4, "replacing a node in a cluster with as many nodes as partitions";
    /// A new member can have the address of the member that it replaces.
    ReplacementInPlace = 4, "replacing a node at the same address";
    /// A restored keyspace continues at the schema version of its backup.
    RestoredSchemaVersions = 4, "restoring a schema version";
    /// A node stores the addresses that it has announced, so it recognizes one that was recorded without its knowledge.
    RepeatedMoves = 4, "moving again before a move is confirmed";
    /// Members notify an empty node of a member's name at every address that it may have, so that it does not bootstrap.
    MembershipNotices = 4, "notifying an empty member at another address";
    /// Scans and index queries can run in descending order.
    DescendingScans = 4, "descending order";
    /// An increment can have a fraction.
    DecimalIncrements = 4, "a decimal increment";
    /// A write can leave the expiry of an existing value as it is.
    KeptExpiry = 4, "keeping a TTL";
    /// Nodes send each other requests that name their type.
    TypedRequests = 4, "this request between nodes";
    /// Each partition of a linearizable keyspace has one proposer, and rows have its promise and receipts.
    PartitionProposers = 4, "one proposer for each partition";
    /// Concurrent writes to a replica share a frame.
    ReplicaBatches = 4, "batches between nodes";
    /// Rows hold the intents of transactions, whose records are in an internal keyspace.
    Transactions = 4, "a transaction or an idempotency key";
    /// A client numbers its linearizable writes, and can therefore send them again.
    ClientRequestNumbers = 4, "retrying a write";
    /// No two documents have the same value in an index.
    UniqueIndexes = 4, "a unique index";
    /// Rows hold their changes until those are in the keyspace's feed.
    ChangeFeeds = 4, "a change feed";
    /// Keyspaces can be the tables of the DynamoDB endpoint.
    Tables = 4, "a DynamoDB table";
    /// A build refuses to open the metadata of any later cluster version.
    CheckedFormat = 5, "checking the format of the metadata";
    /// A table's description records the bounds of its streams, when its class changed, and the settings of the local mode.
    ExtendedTables = 5, "keeping a disabled stream";
    /// Replica requests and replies leave out the large values that their receiver has.
    ValueDigests = 5, "sending digests in place of values";
    /// An append to a feed is stored as a segment at once, and never passes through the head.
    DirectSegments = 5, "appending a whole segment to a feed";
    /// An item that cancels its transaction holds its key too, so that the cancellation shows one moment.
    HeldFailures = 5, "holding the key of a failed item";
    /// A transaction can decline its values, and an item that only reads can state a schema version.
    TransactionOptions = 5, "this option of a transaction";
    /// Each change in a feed says how many its transaction has.
    ChangeCounts = 5, "counting the changes of a transaction";
    /// Replicas list their unpublished rows, so that a reader can wait for all that was committed.
    FeedBarrier = 5, "waiting for unpublished changes";
    /// A feed has a size limit beside its retention.
    FeedSizeLimits = 5, "a size limit on a change feed";
    /// A feed remembers that a migration has changed direction.
    ReversedMigrations = 5, "recording a reversed migration";
    /// Every accepted loss restarts the feeds that it concerns, and builds the unique indexes again.
    LossTracking = 5, "reporting a loss of data";
    /// Transaction records survive a node or a zone, whatever the replication factors of the keyspaces.
    TolerantRecords = 5, "placing transaction records by the cluster's shape";
    /// Every request between nodes names its type, including those that older builds know only in their released encoding.
    TypedProtocol = 5, "the typed encoding of this request";
    /// A node asks another about a request before it repeats it, and tells it which nodes are slow.
    Inquiries = 5, "asking about a request";
    /// An epoch that concerns one keyspace leaves the ballots and votes of all others in force.
    ScopedEpochs = 5, "an epoch for one keyspace or some partitions";
    /// A replica's inventory also has the ranges with only promises, so repair can skip those that no replica lists.
    EmptyRanges = 5, "skipping empty ranges in a repair";
    /// A proposer's reads of the keys that it has not written yet share a frame, like its writes.
    BatchedClaims = 5, "batches of a proposer's reads";
    /// Such a read names the proposer's own row, which the other replicas then need not return.
    KnownRows = 5, "digests in a proposer's reads";
    /// The proposer of an item evaluates its conditions and updates.
    ItemChanges = 5, "changing an item at its proposer";
    /// An index query can be restricted to a range of keys, and then reads only their partitions.
    IndexKeyRanges = 5, "restricting an index query to some keys";
    /// A scan skips tombstones that it has compared before, if the replicas report the same digest of them.
    SkippedTombstones = 5, "skipping tombstones by their digest";
    /// A replica can return cells without their values.
    CellKeys = 5, "reading cells without their values";
    /// A replica reports a bound of all its stamps, so that concurrent writes share one question.
    StampBounds = 6, "asking for a bound of all timestamps";
    /// A keyspace can order its writes by the coordinators' clocks at every level.
    WriteOrders = 6, "ordering writes by clocks";
    /// A replication factor that was never set rises with the nodes.
    FollowingFactors = 6, "a replication factor that follows the nodes";
    /// Nodes without a zone that have one host share a zone.
    HostZones = 6, "zones by host";
    /// The state machine refuses to erase a protected table. Below this version only the leader does.
    DeletionProtection = 6, "enforcing deletion protection";
    /// The certificates of removed nodes and dropped principals stay revoked.
    Revocations = 6, "revoking certificates";
}

impl Feature {
    /// Whether a cluster at this version has the feature.
    pub const fn is_in(self, cluster_version: u32) -> bool {
        cluster_version >= self.since()
    }

    /// The message for a request that needs the feature, in a cluster that lacks it.
    #[doc(hidden)]
    pub fn needs_upgrade(self) -> String {
        format!("{self} needs cluster version {}: see `stormglass cluster upgrade --help`", self.since())
    }
}
