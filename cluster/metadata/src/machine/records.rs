//! The metadata's documents and answers, as shared by operators, nodes and storage.
//! Fields are only ever added, with a default, so that a newer build can read older documents.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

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
    /// `/10.0.0.1` is that of the nodes on one host.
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
    /// Whether the operator has left `replication` unset; see [`Keyspace::follows_nodes`].
    #[serde(default, skip_serializing_if = "is_default")]
    pub follows_nodes: bool,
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

/// What orders the writes of a last-write-wins keyspace that wait for a majority. Clocks order all others.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WriteOrder {
    /// A write first asks the replicas for their highest timestamp, so it supersedes every earlier one.
    #[default]
    Quorum,
    /// The coordinator's clock. That saves a round trip, and loses writes if clocks differ.
    Clock,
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
    /// See [`WriteOrder`].
    #[serde(default, skip_serializing_if = "is_default")]
    pub order: WriteOrder,
    /// Whether the replication factor was never set, and so rises with the nodes up to three.
    #[serde(default, skip_serializing_if = "is_default")]
    pub follows_nodes: bool,
}

impl Default for Keyspace {
    /// Three replicas, with quorum reads and writes.
    fn default() -> Self {
        Self {
            id: 0,
            replication: 3,
            conflict: Conflict::Lww,
            write: quorum(),
            read: quorum(),
            order: WriteOrder::Quorum,
            follows_nodes: false,
        }
    }
}

/// A field that has its default is left out, because members of all builds must store the same bytes.
pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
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
    pub strangers: BTreeMap<NodeId, PeerIdentity>,
    /// Leader only: when and why it was elected.
    pub elected: Option<String>,
    /// Why this member has stopped, if it has.
    pub stopped: Option<String>,
}

/// The identity reported by a node at a member's address, when it is not the recorded member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerIdentity {
    /// Its cluster id; 0 for none.
    pub cluster: u64,
    /// Its disk id.
    pub disk: u64,
    /// The highest protocol version that it supports.
    pub speaks: u32,
}
