//! The released commands, requests and replies of the metadata group. Older nodes and clients send them, and logs contain them.
//! `encoding.rs` converts them to the working types.

mod encoding;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_model::cells::Family;
use stormglass_model::documents::IndexOn;
use stormglass_protocol::access::Principal;
use stormglass_protocol::ring::PartitionId;
use stormglass_world::NodeId;

pub use self::encoding::{
    decode_entry, decode_request, decode_response, encode_entry, encode_request, encode_response,
};
use crate::{
    Answer, Balance, ExpectedSetting, Founding, Keyspace, KeyspaceSchema, Kind, Metadata, MigrationStep, Rejection,
    command,
};

/// The former name of [`PeerIdentity`](crate::PeerIdentity).
pub use crate::PeerIdentity as Stranger;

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

impl Command {
    /// Changes a replication factor online; `keyspace` is empty for the default one. Data moves afterwards. Needs cluster version 3.
    pub fn set_replication(keyspace: &str, replication: usize) -> Self {
        Self::of_version_3(command::Command::SetReplication { keyspace: keyspace.to_string(), replication })
    }

    /// Deletes all rows of a keyspace and keeps its settings. A node serves the old rows, and accepts writes that vanish with them, until
    /// it has applied this entry: wait for all members. Needs cluster version 3.
    pub fn truncate_keyspace(keyspace: &str) -> Self {
        Self::of_version_3(command::Command::Truncate { keyspace: keyspace.to_string() })
    }

    /// Frees the name of the dropped keyspace `id`. All members must have applied the drop. Needs cluster version 3.
    pub fn release_keyspace_name(keyspace: &str, id: u32) -> Self {
        Self::of_version_3(command::Command::ReleaseName { keyspace: keyspace.to_string(), id })
    }

    /// Creates a keyspace with one of the [registered data models](crate::node::registered_models). Needs cluster version 3.
    pub fn create_keyspace_of_model(name: &str, keyspace: Keyspace, model: &str) -> Self {
        Self::of_version_3(command::Command::CreateKeyspaceOfModel {
            name: name.to_string(),
            keyspace,
            model: model.to_string(),
        })
    }

    /// Replaces the principal that was last changed at `index`, or creates one for 0. `None` drops it. Needs cluster version 3.
    pub fn set_principal(name: &str, principal: Option<Principal>, index: u64) -> Self {
        Self::of_version_3(command::Command::SetPrincipal { name: name.to_string(), principal, index })
    }

    fn of_version_3(command: command::Command) -> Self {
        encoding::released_command(command).expect("the commands of cluster version 3 have a released form")
    }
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

impl Request {
    /// Makes the receiving node leave its cluster for `cluster`, which was recovered from it. The node keeps its rows.
    pub fn rejoin(cluster: u64) -> Self {
        // No bootstrap has an empty member list, and older builds refuse one.
        Self::Found(Founding { cluster, members: BTreeMap::new(), replication: 0, partitions: 0, follows_nodes: false })
    }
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

/// The result of a command: on success, the log index that applied it.
pub type Applied = Result<u64, NotDone>;

/// Why a command had no effect.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotDone {
    /// The command was rejected and never applied. The text ends with the [code](crate::Refused::code) in square brackets.
    #[error("{0}")]
    Refused(String),
    /// The command is too old to deduplicate. It may have been applied earlier.
    #[error(
        "the request is too old to deduplicate and may already have been applied; check the current state before \
         retrying"
    )]
    Forgotten,
}

impl Metadata {
    /// Applies an entry's command. A retry returns the result of the first attempt.
    pub fn apply(&mut self, index: u64, proposal: &Proposal) -> Applied {
        let proposal = encoding::working_proposal(proposal.clone(), self.version());
        self.apply_entry(index, &proposal).map_err(|rejection| match rejection {
            Rejection::Refused(error) => NotDone::Refused(error.code.attach(&error.message)),
            Rejection::Forgotten => NotDone::Forgotten,
        })
    }
}
