//! The metadata's documents, commands and requests, as shared by operators, nodes and storage.
//!
//! Fields are only ever added, with a default, so that a newer build can read older documents. A build that cannot parse a command
//! stops instead of skipping it, because its state would diverge.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::kinds::{KeyspaceSchema, Kind};
use super::migrations::MigrationStep;
use crate::cells::Family;
use crate::documents::IndexOn;
use crate::ring::PartitionId;
use crate::world::NodeId;

/// A cluster member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Its address, as `host:port`.
    pub address: String,
    /// The random id of its data directory; 0 until first contact.
    pub disk: u64,
    /// The highest protocol version that it supports.
    #[serde(default)]
    pub speaks: u32,
    /// Whether it is being drained. It receives no new partitions.
    #[serde(default)]
    pub is_draining: bool,
    /// Its failure domain: `eu/a` is zone `a` of data centre `eu`. If empty, the node is its own zone.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub zone: String,
}

/// The bootstrap configuration of a new cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Founding {
    /// The unique cluster id; never 0.
    pub cluster: u64,
    /// The initial members.
    pub members: BTreeMap<NodeId, Member>,
    /// The default replication factor (N).
    pub replication: usize,
    /// The number of ring partitions. It cannot be changed later.
    pub partitions: u32,
}

/// The inputs from which [`crate::ring::Placement`] is computed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// The placement epoch. Requests from another epoch are rejected.
    pub epoch: u64,
    /// The default replication factor (N).
    pub replication: usize,
    /// The number of ring partitions.
    pub partitions: u32,
    /// The nodes that own partitions.
    pub nodes: Vec<NodeId>,
}

/// How concurrent versions are resolved.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Conflict {
    /// Last write wins, by timestamp.
    #[default]
    Lww,
    /// Concurrent versions are kept as siblings.
    Siblings,
    /// Writes go through per-key consensus (CASPaxos), so there are no conflicts.
    Linearizable,
}

/// A keyspace and its defaults.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keyspace {
    /// The id that prefixes its keys. Assigned by the cluster; ignored in commands.
    #[serde(default)]
    pub id: u32,
    /// The replication factor (N).
    pub replication: usize,
    /// See [`Conflict`].
    #[serde(default)]
    pub conflict: Conflict,
    /// The default write consistency level: `one`, `quorum`, `local_quorum`, `all`, or a number.
    #[serde(default = "quorum")]
    pub write: String,
    /// The default read consistency level.
    #[serde(default = "quorum")]
    pub read: String,
}

impl Default for Keyspace {
    /// Three replicas, with quorum reads and writes.
    fn default() -> Self {
        Self { id: 0, replication: 3, conflict: Conflict::Lww, write: quorum(), read: quorum() }
    }
}

fn quorum() -> String {
    "quorum".to_string()
}

/// A cluster-wide setting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    /// Its value.
    pub value: String,
    /// The log index that wrote it.
    pub index: u64,
}

/// The operator's rebalance settings. Draining nodes are always emptied, unless rebalancing is paused.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Balance {
    /// Move partitions until every node holds its share.
    #[serde(default)]
    pub evenly: bool,
    /// Start no new moves.
    #[serde(default)]
    pub is_paused: bool,
}

/// An entry of the metadata history.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// When it was proposed, in microseconds since the Unix epoch, by the leader's clock.
    pub at_micros: u64,
    /// The placement epoch after the change.
    pub epoch: u64,
    /// A human-readable description.
    pub what: String,
}

/// The precondition of a compare-and-set on a setting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ExpectedSetting {
    /// The setting does not exist.
    Absent,
    /// The setting has this value.
    Value(String),
    /// The setting was last written at this log index.
    At(u64),
}

/// A change to the metadata.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Command {
    /// Adds a member. It holds no data until it is assigned partitions.
    AddNode {
        /// The node's id.
        node: NodeId,
        /// Its address.
        address: String,
    },
    /// Adds a member in a zone.
    AddNodeInZone {
        /// The node's id.
        node: NodeId,
        /// Its address.
        address: String,
        /// See [`Member::zone`].
        zone: String,
    },
    /// Sets the zone of a node that holds no partitions.
    SetZone {
        /// The node.
        node: NodeId,
        /// See [`Member::zone`].
        zone: String,
    },
    /// Starts draining a node.
    DrainNode {
        /// The node.
        node: NodeId,
    },
    /// Cancels a drain.
    ResumeNode {
        /// The node.
        node: NodeId,
    },
    /// Removes a node that holds no partitions.
    RemoveNode {
        /// The node.
        node: NodeId,
    },
    /// Records a node's disk on first contact. Older builds also use it to readmit a node with a new disk.
    KnowDisk {
        /// The node.
        node: NodeId,
        /// Its disk id.
        disk: u64,
        /// The previously recorded disk id; 0 for none.
        instead_of: u64,
        /// The highest protocol version that the node supports.
        speaks: u32,
    },
    /// Replaces a node's disk. The new disk is rebuilt before it serves reads.
    ReplaceDisk {
        /// The node.
        node: NodeId,
        /// The new disk id.
        disk: u64,
        /// The previously recorded disk id.
        instead_of: u64,
        /// The highest protocol version that the node supports.
        speaks: u32,
    },
    /// Changes a node's address.
    MoveNode {
        /// The node.
        node: NodeId,
        /// The new address, as `host:port`.
        address: String,
        /// The previously recorded address; empty for none.
        instead_of: String,
    },
    /// Records a new incarnation of a disk. A repeated incarnation number reveals a stale copy.
    DiskStarted {
        /// The node.
        node: NodeId,
        /// The disk id.
        disk: u64,
        /// The incarnation number: how many times the disk was started, including this time.
        starts: u64,
        /// A random process id, which distinguishes a retry from another start.
        by: u64,
        /// The highest protocol version that the node supports; 0 if not reported.
        #[serde(default)]
        speaks: u32,
    },
    /// Reports that a new disk has been rebuilt.
    DiskFilled {
        /// The node.
        node: NodeId,
        /// The disk id.
        disk: u64,
        /// The epoch in which the rebuild finished.
        epoch: u64,
    },
    /// Sets a node's weight.
    Weigh {
        /// The node.
        node: NodeId,
        /// Its share, in percent of the default.
        percent: u32,
    },
    /// Changes the rebalance settings.
    Balance(Balance),
    /// Starts moving partitions. New replicas stream the data before they take over.
    MovePartitions {
        /// The epoch that the move was planned for.
        after_epoch: u64,
        /// The new owners.
        to: BTreeMap<PartitionId, NodeId>,
    },
    /// Reports that a node has streamed all its incoming partitions.
    PartitionsFilled {
        /// The node.
        node: NodeId,
        /// Its disk id.
        disk: u64,
        /// The epoch in which streaming finished.
        epoch: u64,
    },
    /// Aborts the moves in progress.
    GiveUpMoving,
    /// Lets a new disk serve without a complete rebuild. Data held only by the old disk is lost.
    AcceptLoss {
        /// The node.
        node: NodeId,
    },
    /// Raises the cluster version by one for all later entries.
    Rules {
        /// The new version.
        version: u32,
    },
    /// Replaces the placement plan.
    Place {
        /// The epoch that the plan was made for.
        after_epoch: u64,
        /// The nodes that will own partitions.
        nodes: Vec<NodeId>,
        /// The default replication factor (N).
        replication: usize,
    },
    /// Creates a keyspace.
    CreateKeyspace {
        /// Its name.
        name: String,
        /// Its settings.
        keyspace: Keyspace,
    },
    /// Creates a keyspace with a given data model.
    CreateKeyspaceOfKind {
        /// Its name.
        name: String,
        /// Its settings.
        keyspace: Keyspace,
        /// Its data model.
        kind: Kind,
    },
    /// Adds column families to a wide keyspace, or changes their retention.
    AlterFamilies {
        /// The keyspace.
        keyspace: String,
        /// The complete settings of each listed family. Other families are unchanged.
        families: BTreeMap<String, Family>,
    },
    /// Creates a secondary index on every replica, covering existing documents too.
    CreateIndex {
        /// The keyspace.
        keyspace: String,
        /// The index name.
        name: String,
        /// The indexed path and index options.
        on: IndexOn,
    },
    /// Sets or clears the schema that later writes are validated against.
    SetSchema {
        /// The keyspace.
        keyspace: String,
        /// `None` disables validation.
        schema: Option<KeyspaceSchema>,
    },
    /// Starts or controls a document migration.
    Migrate {
        /// The keyspace.
        keyspace: String,
        /// The operation.
        step: MigrationStep,
    },
    /// Removes an index.
    DropIndex {
        /// The keyspace.
        keyspace: String,
        /// The index name.
        name: String,
    },
    /// Changes the settings of a keyspace.
    AlterKeyspace {
        /// Its name.
        name: String,
        /// All its settings.
        keyspace: Keyspace,
    },
    /// Removes a keyspace.
    DropKeyspace {
        /// Its name.
        name: String,
    },
    /// Changes a setting, or removes it.
    Set {
        /// Its name.
        name: String,
        /// `None` to remove it.
        value: Option<String>,
        /// A precondition on the current value.
        #[serde(default)]
        expected: Option<ExpectedSetting>,
    },
    /// Opens a feature gate, enabling a feature that older builds lack.
    OpenGate {
        /// Its name.
        name: String,
    },
    /// Makes each member compare its state hash with the leader's.
    Compare {
        /// The log index to compare at.
        index: u64,
        /// The leader's state hash at that index.
        hash: u64,
    },
}

/// The payload of a log entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Proposal {
    /// The client id.
    pub client: u64,
    /// The client's sequence number, which deduplicates retries.
    pub sequence: u64,
    /// The applied index of the node that received the request, at that time.
    pub since: u64,
    /// Microseconds since the Unix epoch, by the leader's clock.
    pub at_micros: u64,
    /// The change.
    pub command: Command,
}

/// A request to the metadata group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Request {
    /// A change.
    Change(Command),
    /// Reads documents by name prefix.
    Read {
        /// The name prefix.
        prefix: String,
        /// Returns only names after this one; empty to start at the first.
        #[serde(default)]
        after: String,
        /// Whether to read the node's local state, which may be stale but needs no messages.
        #[serde(default)]
        stale: bool,
    },
    /// Returns the receiving node's view of the group.
    Status,
    /// Bootstraps this node, if it is not a member of a cluster yet.
    Found(Founding),
    /// Forces a new single-voter group from this node's state, after permanent quorum loss.
    Recover,
    /// Transfers leadership to another voter.
    Transfer {
        /// The new leader.
        to: NodeId,
    },
}

/// The result of a successful request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Answer {
    /// The change was applied.
    Changed {
        /// Its log index.
        index: u64,
    },
    /// The documents that were read.
    Documents {
        /// The applied index at the time of the read.
        applied: u64,
        /// By name.
        documents: BTreeMap<String, serde_json::Value>,
    },
    /// A node's view of the group.
    Status(Box<GroupStatus>),
    /// The leadership transfer has started.
    Transferring,
    /// The node belongs to the cluster now.
    Founded,
}

/// A node's view of the metadata group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupStatus {
    /// The reporting node.
    pub node: NodeId,
    /// Its cluster id; 0 while it belongs to none.
    pub cluster: u64,
    /// Its disk id.
    pub disk: u64,
    /// The highest protocol version that it supports.
    pub speaks: u32,
    /// `follower`, `pre-candidate`, `candidate` or `leader`.
    pub role: String,
    /// The latest term.
    pub term: u64,
    /// The leader, if known.
    pub leader: Option<NodeId>,
    /// The epoch of the placement.
    pub epoch: u64,
    /// The last log index.
    pub last: u64,
    /// The commit index.
    pub committed: u64,
    /// The applied index.
    pub applied: u64,
    /// The voting members.
    pub voters: Vec<NodeId>,
    /// The members that receive the log but do not vote.
    pub learners: Vec<NodeId>,
    /// Each member's disk id; 0 before first contact.
    pub disks: BTreeMap<NodeId, u64>,
    /// Leader only: each member's match index.
    pub held: BTreeMap<NodeId, u64>,
    /// Leader only: voters not heard from recently.
    pub silent: Vec<NodeId>,
    /// Leader only: members whose identity differs from the recorded one, and that are therefore not replicated to.
    pub strangers: BTreeMap<NodeId, Stranger>,
    /// Leader only: when and why it was elected.
    pub elected: Option<String>,
    /// Why this member has stopped, if it has.
    pub stopped: Option<String>,
}

/// The identity reported by a node at a member's address, when it is not the recorded member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stranger {
    /// Its cluster id; 0 for none.
    pub cluster: u64,
    /// Its disk id.
    pub disk: u64,
    /// The highest protocol version that it supports.
    pub speaks: u32,
}

/// A member's reply to a request.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reply {
    /// The request succeeded.
    Done(Answer),
    /// Definitively rejected: no attempt was applied, and none will be.
    Refused(String),
    /// The outcome is unknown. Retry with the same sequence number.
    Again(String),
    /// This attempt was not started. An earlier attempt may have been.
    Unable(String),
    /// This node is not the leader. The attempt was not started.
    AskAnother {
        /// The leader, if known.
        leader: Option<NodeId>,
    },
}
