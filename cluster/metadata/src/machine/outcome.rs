//! Command results, stored as codes so that builds with different message text still compute the same table.
//!
//! ```text
//!   client/...   {"sequence":9,"index":41,"refused":{"code":"no_such_node","of":"n9"}}        shown as: n9 is not a member ...
//!   change/...   {"at_micros":...,"epoch":1,"done":{"code":"met","of":"n4"}}                  shown as: n4 joined
//! ```
//!
//! Cluster version 1 stored the message text itself. Members compare their tables, so that text is frozen in `stored_text.rs`.
//! The messages here are only displayed. The serde names and the fields of the variants are stored.

use serde::{Deserialize, Serialize};
use stormglass_model::cells::LayoutError;
use stormglass_world::NodeId;

use super::gates::gate_names;
use super::migrations::Turn;
use super::principals::PRINCIPAL_PREFIX;
use super::rebalance::WEIGHT_MAX;
use super::records::{Balance, ExpectedSetting, Setting};
use super::rules::Rule;
use super::state::{NAME_BYTES_MAX, VALUE_BYTES_MAX};
use super::stored_text;
use crate::ring::{PartitionId, PlacementError};

/// Why a command was rejected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "code", content = "of", rename_all = "snake_case")]
pub enum Refused {
    #[error("{0} is not a member of the cluster; see `stormglass cluster status`")]
    NoSuchNode(NodeId),
    #[error("{0} is already a member, at {1}")]
    NodeExists(NodeId, String),
    #[error("address {1} is already used by {0}; each node needs its own")]
    AddressTaken(NodeId, String),
    #[error("invalid address `{0}`: expected host:port")]
    BadAddress(String),
    #[error("the address of {0} does not match the request; check `stormglass cluster status` and retry")]
    OtherAddress(NodeId),
    #[error("{0} holds {1} partitions; move them first, with `stormglass cluster drain {0}`")]
    HoldsPartitions(NodeId, usize),
    #[error("the disk of {0} is a stale copy: its incarnation number was already used")]
    OldCopy(NodeId),
    #[error("invalid zone `{0}`: expected eu/a for zone a of data centre eu, or one name for both")]
    BadZone(String),
    #[error(
        "cannot change the zone while {0} holds {1} partitions; run `stormglass cluster drain {0}`, set the zone, \
         then run `stormglass cluster drain {0} --abort`"
    )]
    ZoneIsFixed(NodeId, usize),
    #[error("{0} is not draining")]
    StaysAnyway(NodeId),
    #[error("{0} is already draining")]
    DrainsAlready(NodeId),
    #[error("draining {node} would leave {left} nodes for replication factor {replication}; add a node first")]
    TooFewLeft { node: NodeId, left: usize, replication: usize },
    #[error(
        "invalid weight {0}: expected 1 to {WEIGHT_MAX} (percent); to empty a node, run `stormglass cluster drain`"
    )]
    BadWeight(u32),
    #[error("the disk id of {0} does not match the request; check `stormglass cluster status` and retry")]
    OtherDisk(NodeId),
    #[error("{0} is not being rebuilt; see `stormglass cluster status`")]
    NotFilling(NodeId),
    #[error("the plan is for epoch {plan}, but the cluster is at epoch {epoch}; retry with a new plan")]
    StalePlan { plan: u64, epoch: u64 },
    #[error("{0}")]
    Placement(#[from] PlacementError),
    #[error(
        "partition {partition} would move to {to}, which does not have its data; use `stormglass cluster rebalance`"
    )]
    WouldMove { partition: PartitionId, to: NodeId },
    #[error("a rebalance is already in progress; see `stormglass cluster status`")]
    MovesAlready,
    #[error("no rebalance is in progress")]
    NothingMoves,
    #[error("keyspace `{0}` already exists")]
    KeyspaceExists(String),
    #[error("keyspace `{0}` does not exist")]
    NoSuchKeyspace(String),
    #[error("keyspace `{0}` was dropped, and a node that missed the drop may still write to it; choose another name")]
    KeyspaceWasRemoved(String),
    #[error(
        "this request cannot change the replication factor of keyspace `{name}` from {replication} to {asked}; run \
         `stormglass keyspace alter {name} --replication {asked}`, which needs cluster version 3"
    )]
    ReplicationIsFixed { name: String, replication: usize, asked: usize },
    #[error("`--conflict siblings` cannot be used with `--kind document`")]
    SiblingDocuments,
    #[error("wide keyspaces always use last-write-wins; omit `--conflict`")]
    CellsAreLww,
    #[error("keyspace `{0}` has no column families: it was created without `--kind wide`")]
    NotWide(String),
    #[error("{0}")]
    Layout(#[from] LayoutError),
    #[error("keyspace `{0}` does not hold documents: indexes, schemas and migrations need `--kind document`")]
    NotDocuments(String),
    #[error("invalid path `{0}`: expected a path such as address.city or /address/city")]
    BadPath(String),
    #[error("index `{0}` on {1} already exists")]
    IndexExists(String, String),
    #[error("keyspace `{0}` has no index `{1}`")]
    NoSuchIndex(String, String),
    #[error("the keyspace has reached the limit of {0} indexes, each of which slows writes; drop an unused one")]
    TooManyIndexes(usize),
    #[error("migration {0} is still open; close it first, or undo it and then close it")]
    MigrationIsOpen(u32),
    #[error("keyspace `{0}` has no open migration; start one with `stormglass keyspace migration begin`")]
    NoMigration(String),
    #[error(
        "migrations, unique indexes and change feeds need conditional writes, but keyspace `{0}` was created without \
         `--conflict linearizable`"
    )]
    NotLinearizable(String),
    #[error("invalid migration: the changes are malformed or not reversible")]
    BadChanges,
    #[error(
        "index `{0}` covers a path that the migration changes; drop it, and recreate it after closing the migration"
    )]
    IndexOnMigration(String),
    #[error("migration {0} changes this path; create the index after closing the migration")]
    MigrationUnderIndex(u32),
    #[error("this node does not belong to a cluster")]
    NoCluster,
    #[error(
        "a placement plan cannot change the replication factor from {replication} to {asked}; run `stormglass \
         cluster replication {asked}`, which needs cluster version 3"
    )]
    OtherReplication { replication: usize, asked: usize },
    #[error("invalid replication factor {0}: expected 1 to {1}, because each replica needs its own node")]
    TooFewNodes(usize, usize),
    #[error(
        "invalid consistency level `{0}`: expected one, quorum, local_quorum, all, or a number up to the \
         replication factor"
    )]
    BadLevel(String),
    // Only produced by earlier versions: gates now open automatically.
    #[error("feature `{0}` was disabled because some nodes did not support it; retry")]
    GateClosed(String),
    #[error("the conflict mode of keyspace `{0}` cannot be changed; create a new keyspace")]
    ConflictIsFixed(String),
    #[error("unknown feature gate `{0}`: this build supports {known}", known = gate_names())]
    NoSuchGate(String),
    #[error(
        "`{gate}` needs protocol version {needs} on every node, but {node} supports only version {speaks}; upgrade \
         it first"
    )]
    TooOld { gate: String, needs: u32, node: NodeId, speaks: u32 },
    #[error("setting `{name}` is {}; expected {}", describe_setting(.found.as_ref()), describe_expected(.expected))]
    OtherSetting { name: String, found: Option<Setting>, expected: String },
    #[error("invalid name: expected 1 to {NAME_BYTES_MAX} bytes without a slash")]
    BadName,
    #[error("the value exceeds the limit of {VALUE_BYTES_MAX} bytes")]
    TooLong,
    #[error("the metadata has reached its size limit; remove settings, or store them in a keyspace")]
    Full,
    #[error(
        "cannot change the cluster version from {rules} to {asked}: it can only rise, and every member must \
         support the new one"
    )]
    OtherRules { asked: u32, rules: u32 },
    #[error(
        "only a last-write-wins keyspace of keys or documents can order its writes by clocks; omit `--order`, or give documents `--conflict lww`"
    )]
    NoClockOrder,
    #[error(
        "table `{0}` has deletion protection; turn it off first, with `aws dynamodb update-table --table-name {0} \
         --no-deletion-protection-enabled`"
    )]
    Protected(String),
}

fn describe_setting(setting: Option<&Setting>) -> String {
    setting.map_or("not set".to_string(), |Setting { value, index }| format!("`{value}` (metadata index {index})"))
}

fn describe_expected(stored: &str) -> String {
    match stored_text::decode_expected_setting(stored) {
        ExpectedSetting::Absent => "no value".to_string(),
        ExpectedSetting::Value(value) => format!("the value `{value}`"),
        ExpectedSetting::At(index) => format!("metadata index {index}"),
    }
}

/// The effect of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "code", content = "of", rename_all = "snake_case")]
pub enum Done {
    #[error("added {0} at {1}")]
    Added(NodeId, String),
    #[error("added {0} at {1} in zone {2}")]
    AddedInZone(NodeId, String, String),
    #[error("{0} is in {zone}", zone = if .1.is_empty() { "a zone of its own".to_string() } else { format!("zone {}", .1) })]
    InZone(NodeId, String),
    #[error("changed the address of {0} to {1}")]
    Moved(NodeId, String),
    #[error("started draining {0}")]
    Leaving(NodeId),
    #[error("cancelled the drain of {0}")]
    Stays(NodeId),
    #[error("removed {0}")]
    Left(NodeId),
    #[error("{0} joined")]
    Met(NodeId),
    #[error("{0} rejoined with a new disk")]
    NewDisk(NodeId),
    #[error("{0} rejoined with a new disk and is being rebuilt")]
    Filling(NodeId),
    #[error("{0} rejoined with its old disk")]
    OldDisk(NodeId),
    #[error("{0} started (incarnation {1})")]
    Started(NodeId, u64),
    #[error("finished rebuilding {0}")]
    Filled(NodeId),
    #[error("accepted the loss of writes held only by the old disk of {0}")]
    LossAccepted(NodeId),
    #[error("set the weight of {0} to {1}%")]
    Weighed(NodeId, u32),
    #[error("{}", match .0 {
        Balance { is_paused: true, .. } => "paused rebalancing",
        Balance { evenly: true, .. } => "rebalancing until every node holds its share",
        Balance { .. } => "rebalancing is finished or was not requested",
    })]
    Balance(Balance),
    #[error("started moving {0} partitions")]
    Moving(usize),
    #[error("{0} finished streaming its incoming partitions")]
    PartitionsFilled(NodeId),
    #[error("aborted the partition moves in progress")]
    GivenUp,
    #[error("started epoch {0}")]
    Placed(u64),
    #[error("created keyspace `{0}`")]
    KeyspaceMade(String),
    #[error("altered keyspace `{0}`")]
    KeyspaceChanged(String),
    #[error("dropped keyspace `{0}`")]
    KeyspaceRemoved(String),
    #[error("keyspace `{0}`: created index `{1}`")]
    IndexMade(String, String),
    #[error("keyspace `{0}`: {how} the schema", how = if *.1 { "set" } else { "removed" })]
    SchemaSet(String, bool),
    #[error("keyspace `{0}`: migration {1} {2}")]
    Migrated(String, u32, Turn),
    #[error("keyspace `{0}`: dropped index `{1}`")]
    IndexRemoved(String, String),
    /// The setting's name, a prefix of its value, and whether the value was truncated.
    #[error("set {0} to `{1}`{more}", more = if *.2 { "..." } else { "" })]
    Set(String, String, bool),
    #[error("unset {0}")]
    Unset(String),
    #[error("enabled feature `{0}`")]
    GateOpen(String),
    #[error("compared the members' metadata hashes")]
    Compared,
    #[error("upgraded to cluster version {0}")]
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
    pub(super) fn of(refused: &Refused, cluster_version: u32) -> Self {
        if !Rule::ResultCodes.is_in(cluster_version) {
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
    pub epoch: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) what: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) done: Option<Done>,
}

/// Prepares a document for a reply. History entries gain the `what` text that clients expect.
pub fn for_clients(name: &str, mut document: serde_json::Value) -> serde_json::Value {
    if name.starts_with("change/")
        && let Some(fields) = document.as_object_mut()
        && let Some(done) = fields.get("done").cloned()
        && let Ok(done) = serde_json::from_value::<Done>(done)
    {
        let what = match &done {
            Done::Set(name, ..) if name.starts_with(PRINCIPAL_PREFIX) => format!("changed {name}"),
            _ => done.to_string(),
        };
        fields.insert("what".to_string(), what.into());
    }
    document
}
