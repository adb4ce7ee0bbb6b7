//! Command results, stored as codes so that builds with different message text still compute the same table.
//!
//! ```text
//!   client/...   {"sequence":9,"index":41,"refused":{"code":"no_such_node","of":"n9"}}        shown as: n9 is not a member: ...
//!   change/...   {"at_micros":...,"epoch":1,"done":{"code":"met","of":"n4"}}                  shown as: n4 was met
//! ```
//!
//! Version 1 (see [`RULES`]) stored the message text itself. Members compare their tables, so that text is frozen in `stored_text.rs`.
//! The messages here are only displayed. The serde names and the fields of the variants are stored.

use serde::{Deserialize, Serialize};

use super::gates::gate_names;
use super::migrations::Turn;
use super::moving::WEIGHT_MAX;
use super::records::{Balance, Setting};
use super::state::{NAME_BYTES_MAX, VALUE_BYTES_MAX};
use super::stored_text;
use crate::cells::LayoutError;
use crate::ring::{PartitionId, PlacementError};
use crate::world::NodeId;

/// The highest cluster version that a leader upgrades to automatically (see `version.rs`).
pub(super) const RULES: u32 = 2;

/// The version of a new cluster that has an older build among its bootstrap members, which must all compute the same table.
pub(super) const FOUNDED_RULES: u32 = 2;

/// Why a command was rejected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "code", content = "of", rename_all = "snake_case")]
#[allow(missing_docs, reason = "each says what it is")]
pub enum Refused {
    #[error("{0} is not a member: see `stormglass cluster status`")]
    NoSuchNode(NodeId),
    #[error("{0} is a member already, at {1}")]
    NodeExists(NodeId, String),
    #[error("{1} is the address of {0}: every node needs its own")]
    AddressTaken(NodeId, String),
    #[error("`{0}` is no address: write host:port")]
    BadAddress(String),
    #[error("{0} is at another address than it was said to be: look again at `stormglass cluster status`")]
    OtherAddress(NodeId),
    #[error("{0} holds {1} partitions: move them away first, with `stormglass cluster drain {0}`")]
    HoldsPartitions(NodeId, usize),
    #[error("the disk of {0} is a copy: it was started as often before")]
    OldCopy(NodeId),
    #[error("`{0}` is no zone: write eu/a for the zone a of the data centre eu, or one name for both")]
    BadZone(String),
    #[error(
        "{0} holds {1} partitions, and its zone decides where they are: empty it with `stormglass cluster drain {0}`, then say its \
         zone, then keep it with `stormglass cluster drain {0} --abort`"
    )]
    ZoneIsFixed(NodeId, usize),
    #[error("{0} is not leaving")]
    StaysAnyway(NodeId),
    #[error("{0} is leaving already")]
    DrainsAlready(NodeId),
    #[error("without {node} there would be {left} nodes for {replication} replicas: add a node first")]
    TooFewLeft { node: NodeId, left: usize, replication: usize },
    #[error("{0}% of a usual share: 1 to {WEIGHT_MAX} is possible, and `stormglass cluster drain` empties a node")]
    BadWeight(u32),
    #[error("{0} has another disk than it was said to have: look again at `stormglass cluster status`")]
    OtherDisk(NodeId),
    #[error("the disk of {0} is not being filled: see `stormglass cluster status`")]
    NotFilling(NodeId),
    #[error("the plan was made for epoch {plan}, the cluster is in {epoch}: make it anew")]
    StalePlan { plan: u64, epoch: u64 },
    #[error("{0}")]
    Placement(#[from] PlacementError),
    #[error(
        "partition {partition} would move to {to}, which does not have its data: use `stormglass cluster rebalance`"
    )]
    WouldMove { partition: PartitionId, to: NodeId },
    #[error("partitions are on their way already: see `stormglass cluster status`")]
    MovesAlready,
    #[error("nothing is on its way")]
    NothingMoves,
    #[error("there is a keyspace `{0}` already")]
    KeyspaceExists(String),
    #[error("there is no keyspace `{0}`")]
    NoSuchKeyspace(String),
    #[error(
        "there was a keyspace `{0}`, and a node that has not heard of its removal may still write to it: take another name"
    )]
    KeyspaceWasRemoved(String),
    #[error(
        "the keys of {name} have {replication} replicas, not {asked}: data cannot be moved yet, so make another keyspace"
    )]
    ReplicationIsFixed { name: String, replication: usize, asked: usize },
    #[error("versions of a document are no documents together: leave out `--conflict siblings`")]
    SiblingDocuments,
    #[error("the newest write of a cell wins: leave out `--conflict`")]
    CellsAreLww,
    #[error("`{0}` has no families: it was made without `--kind wide`")]
    NotWide(String),
    #[error("{0}")]
    Layout(#[from] LayoutError),
    #[error("only documents have indexes, and `{0}` was made without `--kind document`")]
    NotDocuments(String),
    #[error("`{0}` is no path: write address.city, or /address/city")]
    BadPath(String),
    #[error("there is an index `{0}` on {1} already")]
    IndexExists(String, String),
    #[error("`{0}` has no index `{1}`")]
    NoSuchIndex(String, String),
    #[error("there are {0} indexes, and each makes every write dearer: drop one that nobody asks")]
    TooManyIndexes(usize),
    #[error("step {0} is open: close it first, or undo it and then close it")]
    MigrationIsOpen(u32),
    #[error("`{0}` has no open step: begin one")]
    NoMigration(String),
    #[error(
        "documents are rewritten only if nobody has changed them meanwhile, and `{0}` was made without `--conflict linearizable`"
    )]
    NotLinearizable(String),
    #[error("these changes could not be undone")]
    BadChanges,
    #[error("the index `{0}` is on a value that changes: drop it, and make it anew when the step is closed")]
    IndexOnMigration(String),
    #[error("the value changes its shape in step {0}: make the index when that is closed")]
    MigrationUnderIndex(u32),
    #[error("this node belongs to no cluster")]
    NoCluster,
    #[error("keys have {replication} replicas, not {asked}: data cannot be moved yet")]
    OtherReplication { replication: usize, asked: usize },
    #[error("{0} replicas of each key need as many nodes; there are {1}")]
    TooFewNodes(usize, usize),
    #[error("`{0}` is not a level: one, quorum, local_quorum, all, or a number up to the replication")]
    BadLevel(String),
    // Only produced by earlier versions: gates now open automatically.
    #[error("`{0}` was closed, because not every node knew it: ask again")]
    GateClosed(String),
    #[error("how versions of `{0}` are brought together is settled when it is made: make another keyspace")]
    ConflictIsFixed(String),
    #[error("there is no gate `{0}`: this build knows {known}", known = gate_names())]
    NoSuchGate(String),
    #[error("`{gate}` needs every node to speak version {needs}, and {node} speaks {speaks}: upgrade it first")]
    TooOld { gate: String, needs: u32, node: NodeId, speaks: u32 },
    #[error("{name} is {found}, not {expected}", found = .found.as_ref().map_or("not there".to_string(), |found| format!("`{}`, of entry {}", found.value, found.index)))]
    OtherSetting { name: String, found: Option<Setting>, expected: String },
    #[error("a name has 1 to {NAME_BYTES_MAX} bytes and no slash")]
    BadName,
    #[error("a value has at most {VALUE_BYTES_MAX} bytes")]
    TooLong,
    #[error("the metadata has no room for more: remove settings, or keep them as rows of a keyspace")]
    Full,
    #[error("the rules of version {rules} hold, and those of {asked} cannot follow them here")]
    OtherRules { asked: u32, rules: u32 },
}

/// The effect of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "code", content = "of", rename_all = "snake_case")]
#[allow(missing_docs, reason = "each says what it is")]
pub enum Done {
    #[error("{0} at {1} is a member")]
    Added(NodeId, String),
    #[error("{0} at {1} is a member, in zone {2}")]
    AddedInZone(NodeId, String, String),
    #[error("{0} is in {zone}", zone = if .1.is_empty() { "a zone of its own".to_string() } else { format!("zone {}", .1) })]
    InZone(NodeId, String),
    #[error("{0} is at {1} now")]
    Moved(NodeId, String),
    #[error("{0} is leaving")]
    Leaving(NodeId),
    #[error("{0} stays")]
    Stays(NodeId),
    #[error("{0} has left")]
    Left(NodeId),
    #[error("{0} was met")]
    Met(NodeId),
    #[error("{0} is back with a new disk")]
    NewDisk(NodeId),
    #[error("{0} is back with a new disk, which is being filled")]
    Filling(NodeId),
    #[error("{0} has its old disk again")]
    OldDisk(NodeId),
    #[error("{0} was started: start {1} of its disk")]
    Started(NodeId, u64),
    #[error("the disk of {0} is filled")]
    Filled(NodeId),
    #[error("the loss of what only the old disk of {0} had is accepted")]
    LossAccepted(NodeId),
    #[error("{0} is to hold {1}% of a usual share")]
    Weighed(NodeId, u32),
    #[error("{}", match .0 {
        Balance { is_paused: true, .. } => "nothing new begins to move",
        Balance { evenly: true, .. } => "data moves until every node holds its share",
        Balance { .. } => "every node holds its share, or is left as it is",
    })]
    Balance(Balance),
    #[error("{0} partitions are on their way to other owners")]
    Moving(usize),
    #[error("{0} has all that was on its way to it")]
    PartitionsFilled(NodeId),
    #[error("what was on its way stays where it was")]
    GivenUp,
    #[error("epoch {0} begins")]
    Placed(u64),
    #[error("keyspace {0} was made")]
    KeyspaceMade(String),
    #[error("keyspace {0} was changed")]
    KeyspaceChanged(String),
    #[error("keyspace {0} was removed")]
    KeyspaceRemoved(String),
    #[error("index {1} of {0} was made")]
    IndexMade(String, String),
    #[error("documents of {0} are {how}", how = if *.1 { "held against a new schema" } else { "held against no schema any more" })]
    SchemaSet(String, bool),
    #[error("step {1} of the documents of {0} {2}")]
    Migrated(String, u32, Turn),
    #[error("index {1} of {0} was removed")]
    IndexRemoved(String, String),
    /// The setting's name, a prefix of its value, and whether the value was truncated.
    #[error("{0} is `{1}`{more}", more = if *.2 { "..." } else { "" })]
    Set(String, String, bool),
    #[error("{0} is gone")]
    Unset(String),
    #[error("{0} is open")]
    GateOpen(String),
    #[error("the states of all nodes were compared")]
    Compared,
    #[error("the rules of version {0} hold")]
    Rules(u32),
}

/// Maximum stored size of one rejection. There may be one for each of many thousands of clients.
const REFUSAL_BYTES_MAX: usize = 512;

/// A rejection as stored, to answer retries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Reason {
    Words(String),
    Code(Refused),
}

impl Reason {
    pub(super) fn of(refused: &Refused, rules: u32) -> Self {
        if rules < 2 {
            return Self::Words(stored_text::refused(refused));
        }
        // Most codes are short, but some echo the request.
        let length = serde_json::to_vec(refused).map_or(0, |code| code.len());
        if length <= REFUSAL_BYTES_MAX {
            return Self::Code(refused.clone());
        }
        Self::Words(stored_text::refused(refused).chars().take(REFUSAL_BYTES_MAX / 4).chain("...".chars()).collect())
    }
}

/// A stored history entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredChange {
    pub(super) at_micros: u64,
    pub(super) epoch: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) what: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) done: Option<Done>,
}

/// Prepares a document for a reply. History entries gain the `what` text that clients expect.
pub(super) fn told(name: &str, mut document: serde_json::Value) -> serde_json::Value {
    if name.starts_with("change/")
        && let Some(fields) = document.as_object_mut()
        && let Some(done) = fields.get("done").cloned()
        && let Ok(done) = serde_json::from_value::<Done>(done)
    {
        fields.insert("what".to_string(), done.to_string().into());
    }
    document
}
