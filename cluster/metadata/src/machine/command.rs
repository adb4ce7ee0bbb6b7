//! What the metadata group is asked to do, and how its members respond.
//!
//! A build that cannot parse a logged command stops instead of skipping it, because its state would diverge. So a new command, or a new
//! field, needs a [`Feature`].

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_model::access::Principal;
use stormglass_model::cells::Family;
use stormglass_model::documents::IndexDefinition;
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_world::NodeId;

use super::handover::SetSources;
use super::kinds::{KeyspaceSchema, Kind};
use super::migrations::MigrationStep;
use super::records::{Answer, Balance, ExpectedSetting, Founding, Keyspace, WriteOrder};
use super::tables::TableDefinition;
use crate::Feature;
use crate::ring::PartitionId;

/// A change to the metadata.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Command {
    /// Adds a member. It holds no data until it is assigned partitions.
    AddNode { node: NodeId, address: String },
    /// Adds a member in a zone.
    AddNodeInZone { node: NodeId, address: String, zone: String },
    /// Adds a member with the address and the zone of `of`, which is down.
    AddReplacement { node: NodeId, of: NodeId },
    /// Sets the zone of a node that holds no partitions.
    SetZone { node: NodeId, zone: String },
    /// Starts draining a node.
    DrainNode { node: NodeId },
    /// Cancels a drain.
    ResumeNode { node: NodeId },
    /// Removes a node that holds no partitions.
    RemoveNode { node: NodeId },
    /// Records a node's disk on first contact.
    KnowDisk { node: NodeId, disk: u64, instead_of: u64, speaks: u32 },
    /// Replaces a node's disk. The new disk is rebuilt before it serves reads.
    ReplaceDisk { node: NodeId, disk: u64, instead_of: u64, speaks: u32 },
    /// Changes a node's address.
    MoveNode { node: NodeId, address: String, instead_of: String },
    /// Records a new incarnation of a disk. A repeated incarnation number reveals a stale copy.
    DiskStarted {
        node: NodeId,
        disk: u64,
        starts: u64,
        by: u64,
        #[serde(default)]
        speaks: u32,
    },
    /// Rebuilds a disk in place, because it has lost writes that it acknowledged. `former` is a new id for the disk that it was.
    DiskRolledBack { node: NodeId, disk: u64, former: u64 },
    /// Reports that a new disk has been rebuilt, without the sources in `unread`.
    DiskFilled {
        node: NodeId,
        disk: u64,
        epoch: u64,
        #[serde(default)]
        unread: Vec<SetSources>,
    },
    /// Sets a node's weight.
    Weigh { node: NodeId, percent: u32 },
    /// Changes the rebalance settings.
    Balance(Balance),
    /// Starts moving partitions. New replicas stream the data before they take over.
    MovePartitions { after_epoch: u64, to: BTreeMap<PartitionId, NodeId> },
    /// Reports that a node has streamed all its incoming partitions.
    PartitionsFilled {
        node: NodeId,
        disk: u64,
        epoch: u64,
        #[serde(default)]
        unread: Vec<SetSources>,
    },
    /// Reports that a member has read pending sources, and holds their rows durably.
    CaughtUp { node: NodeId, epoch: u64, read: Vec<SetSources> },
    /// Changes a replication factor online; `keyspace` is empty for the default one. Data moves afterwards.
    SetReplication { keyspace: String, replication: usize },
    /// Begins the step that takes keyspaces to their target replication factors.
    Resize { after_epoch: u64 },
    /// Begins the step that empties all draining nodes, and lowers the replication factors that need them.
    Shrink { after_epoch: u64, to: BTreeMap<PartitionId, NodeId> },
    /// Aborts the moves in progress.
    GiveUpMoving,
    /// Lets a new disk serve without a complete rebuild. Data held only by the old disk is lost.
    AcceptLoss { node: NodeId },
    /// Ends an accepted loss, because the node has returned with its disk.
    Reinstate { node: NodeId },
    /// Raises the cluster version for all later entries.
    Rules { version: u32 },
    /// Raises a cluster version at which no node serves to the oldest at which they do, whatever builds the members have recorded.
    /// An older build cannot parse it, and stops.
    UpgradeOffline,
    /// Replaces the placement plan.
    Place { after_epoch: u64, nodes: Vec<NodeId>, replication: usize },
    /// Creates a keyspace.
    CreateKeyspace { name: String, keyspace: Keyspace },
    /// Creates a keyspace with a given data model.
    CreateKeyspaceOfKind { name: String, keyspace: Keyspace, kind: Kind },
    /// Creates a keyspace with a data model that the metadata knows only by name.
    CreateKeyspaceOfModel { name: String, keyspace: Keyspace, model: String },
    /// Creates a table, or replaces its definition. `has_feed` enables or disables its change feed.
    DefineTable { name: String, table: TableDefinition, replication: Option<usize>, has_feed: Option<bool> },
    /// Drops a table, and gives its change feed to a new, empty one. The `id` of `archive` is that of the dropped definition.
    ArchiveTable { name: String, archive: TableDefinition },
    /// Adds column families to a wide keyspace, or changes their retention. The former limits apply until `at_micros`.
    AlterFamilies { keyspace: String, families: BTreeMap<String, Family>, at_micros: Option<u64> },
    /// Creates a secondary index on every replica, covering existing documents too.
    CreateIndex { keyspace: String, name: String, on: IndexDefinition },
    /// Sets or clears the schema that later writes are validated against.
    SetSchema { keyspace: String, schema: Option<KeyspaceSchema> },
    /// Starts or controls a document migration.
    Migrate { keyspace: String, step: MigrationStep },
    /// Gives a keyspace that has had no migration the schema version of a backup. `migrations` also counts those that were undone.
    RestoreSchemaVersion { keyspace: String, version: u32, migrations: u32 },
    /// Removes an index.
    DropIndex { keyspace: String, name: String },
    /// Makes an index unique, unless it is.
    MakeUnique { keyspace: String, name: String },
    /// Enables a keyspace's change feed or changes its retention; `None` disables it.
    SetFeed { keyspace: String, retention_micros: Option<u64> },
    /// Limits the size of an enabled change feed; `None` removes the limit.
    LimitFeed { keyspace: String, max_bytes: Option<u64> },
    /// Reports that a node is about to give up rows of the keyspace with this id.
    ReportLoss { id: u32 },
    /// Reports that the feed or unique index with this internal keyspace covers the rows from before it.
    FinishBuild { store: u32, round: u32 },
    /// Creates the keyspace of transaction records, unless it exists.
    EnableTransactions,
    /// Changes the settings of a keyspace.
    AlterKeyspace { name: String, keyspace: Keyspace },
    /// Removes a keyspace.
    DropKeyspace { name: String },
    /// Deletes all rows of a keyspace and keeps its settings. A node serves the old rows until it has applied this.
    Truncate { keyspace: String },
    /// Frees the name of the dropped keyspace `id`. All members must have applied the drop.
    ReleaseName { keyspace: String, id: u32 },
    /// Replaces the principal that was last changed at `index`, or creates one for 0. `None` drops it.
    SetPrincipal { name: String, principal: Option<Principal>, index: u64 },
    /// Changes a setting, or removes it.
    Set { name: String, value: Option<String>, expected: Option<ExpectedSetting> },
    /// Opens a feature gate, enabling a feature that older builds lack.
    OpenGate { name: String },
    /// Makes each member compare its state hash with the leader's.
    Compare { index: u64, hash: u64 },
}

impl Command {
    /// What the cluster must support before the command may be logged.
    pub fn feature(&self) -> Option<Feature> {
        match self {
            Self::CreateKeyspace { keyspace, .. }
            | Self::CreateKeyspaceOfKind { keyspace, .. }
            | Self::CreateKeyspaceOfModel { keyspace, .. }
            | Self::AlterKeyspace { keyspace, .. }
                if keyspace.order == WriteOrder::Clock =>
            {
                Some(Feature::WriteOrders)
            }
            _ => None,
        }
    }

    /// The keyspace whose administrators may run the command; `None` if it needs an administrator of the cluster.
    pub fn keyspace(&self) -> Option<&str> {
        match self {
            Self::CreateKeyspace { name, .. }
            | Self::CreateKeyspaceOfKind { name, .. }
            | Self::CreateKeyspaceOfModel { name, .. }
            | Self::DefineTable { name, .. }
            | Self::ArchiveTable { name, .. }
            | Self::AlterKeyspace { name, .. }
            | Self::DropKeyspace { name } => Some(name),
            Self::AlterFamilies { keyspace, .. }
            | Self::CreateIndex { keyspace, .. }
            | Self::DropIndex { keyspace, .. }
            | Self::MakeUnique { keyspace, .. }
            | Self::SetFeed { keyspace, .. }
            | Self::LimitFeed { keyspace, .. }
            | Self::SetSchema { keyspace, .. }
            | Self::Migrate { keyspace, .. }
            | Self::RestoreSchemaVersion { keyspace, .. }
            | Self::Truncate { keyspace }
            | Self::ReleaseName { keyspace, .. } => Some(keyspace),
            // The default keyspace's replication factor is the cluster's.
            Self::SetReplication { keyspace, .. } if !keyspace.is_empty() => Some(keyspace),
            _ => None,
        }
    }

    /// Whether the command does more than change a setting or compare state hashes.
    pub fn changes_cluster(&self) -> bool {
        !matches!(self, Self::Set { .. } | Self::Compare { .. })
    }

    /// The probe that shows whether a simulation applies this type of command.
    pub(super) fn probe_name(&self) -> String {
        format!("command: {}", format!("{self:?}").split([' ', '(']).next().unwrap_or_default())
    }
}

/// The payload of a log entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proposal {
    pub client: u64,
    /// The client's sequence number, which deduplicates retries.
    pub sequence: u64,
    /// The applied index of the node that received the request, at that time.
    pub since: u64,
    /// Microseconds since the Unix epoch, by the leader's clock.
    pub at_micros: u64,
    pub command: Command,
}

/// A request to the metadata group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Request {
    Change(Command),
    /// Reads the documents whose names start with `prefix` and sort after `after`. A stale read needs no messages.
    Read {
        prefix: String,
        after: String,
        stale: bool,
    },
    /// Returns the receiving node's view of the group.
    Status,
    /// Bootstraps this node, if it is not a member of a cluster yet.
    Bootstrap(Founding),
    /// Makes this node leave its cluster for one that was recovered from it. The node keeps its rows.
    Rejoin {
        cluster: u64,
        mode: RejoinMode,
    },
    /// Forces a new single-voter group from this node's state, after permanent quorum loss.
    Recover,
    /// Fails if [`Request::Recover`] would, and otherwise returns the status. It changes nothing.
    CheckRecovery,
    /// Transfers leadership to another voter.
    Transfer {
        to: NodeId,
    },
}

/// What [`Request::Rejoin`] does about metadata changes that the recovered cluster lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RejoinMode {
    /// It fails if there are any.
    Refuse,
    /// It returns their history records, and does not rejoin.
    List,
    Discard,
}

impl Request {
    /// Whether a request that was begun may still take effect after its caller has stopped waiting.
    pub fn has_effect(&self) -> bool {
        match self {
            Self::Change(_) | Self::Bootstrap(_) | Self::Recover | Self::Transfer { .. } => true,
            Self::Rejoin { mode, .. } => *mode != RejoinMode::List,
            Self::Read { .. } | Self::Status | Self::CheckRecovery => false,
        }
    }

    /// Whether the node that receives the request answers it without the leader.
    pub fn is_local(&self) -> bool {
        matches!(
            self,
            Self::Status
                | Self::Bootstrap(_)
                | Self::Rejoin { .. }
                | Self::Recover
                | Self::CheckRecovery
                | Self::Read { stale: true, .. }
        )
    }
}

/// A member's response to one attempt of a request.
#[derive(Debug, Clone, PartialEq)]
pub enum Response {
    Done(Answer),
    /// No attempt was applied, and none will be.
    Rejected(Error),
    /// The outcome is unknown, for this reason. Retry with the same sequence number.
    Unknown(String),
    /// This attempt was not started. An earlier one may have been.
    NotStarted(Error),
    /// This attempt was not started, because another node leads.
    NotLeader {
        leader: Option<NodeId>,
    },
}

impl Response {
    pub fn rejected(code: ErrorCode, message: impl Into<String>) -> Self {
        Self::Rejected(Error::not_applied(code, message))
    }

    pub fn not_started(code: ErrorCode, message: impl Into<String>) -> Self {
        Self::NotStarted(Error::not_applied(code, message))
    }
}
