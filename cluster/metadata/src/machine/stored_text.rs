//! Text that is stored in the replicated metadata. It is a storage format: never reword it.
//!
//! Members compare hashes of their tables, so every build must store the same bytes as release 161a69c. Cluster version 1 stores every
//! result as text. Later versions store text for oversized rejections, and in a few fields of coded results.
//!
//! Limits and gate names are written out, and no error's `Display` is used, so that changes elsewhere cannot alter these bytes.

use stormglass_model::cells::LayoutError;

use super::migrations::Turn;
use super::outcome::{Done, Refused};
use super::records::{Balance, ExpectedSetting, Setting};
use crate::ring::PlacementError;

/// The `gate` of [`Refused::TooOld`] for a build that does not support cluster version 3.
pub(super) fn version_gate(version: u32) -> String {
    format!("cluster version {version}")
}

/// The name of the default keyspace in [`Done::KeyspaceChanged`].
pub(super) const DEFAULT_KEYSPACE: &str = "(default)";

const EXPECTED_INDEX_PREFIX: &str = "of entry ";

/// Encodes the `expected` field of [`Refused::OtherSetting`].
pub(super) fn expected_setting(expected: &ExpectedSetting) -> String {
    match expected {
        ExpectedSetting::Absent => "absent".into(),
        ExpectedSetting::Value(value) => format!("`{value}`"),
        ExpectedSetting::At(index) => format!("{EXPECTED_INDEX_PREFIX}{index}"),
    }
}

/// The inverse of [`expected_setting`].
pub(super) fn decode_expected_setting(stored: &str) -> ExpectedSetting {
    if let Some(value) = stored.strip_prefix('`').and_then(|rest| rest.strip_suffix('`')) {
        return ExpectedSetting::Value(value.to_string());
    }
    let index = stored.strip_prefix(EXPECTED_INDEX_PREFIX).and_then(|index| index.parse().ok());
    index.map_or(ExpectedSetting::Absent, ExpectedSetting::At)
}

/// The stored text of a rejection.
pub(super) fn refused(refused: &Refused) -> String {
    match refused {
        Refused::NoSuchNode(node) => format!("{node} is not a member: see `stormglass cluster status`"),
        Refused::NodeExists(node, address) => format!("{node} is a member already, at {address}"),
        Refused::AddressTaken(node, address) => format!("{address} is the address of {node}: every node needs its own"),
        Refused::BadAddress(address) => format!("`{address}` is no address: write host:port"),
        Refused::OtherAddress(node) => format!(
            "{node} is at another address than it was said to be: look again at `stormglass \
                 cluster status`"
        ),
        Refused::HoldsPartitions(node, count) => format!(
            "{node} holds {count} partitions: move them away first, with `stormglass cluster \
                 drain {node}`"
        ),
        Refused::OldCopy(node) => format!("the disk of {node} is a copy: it was started as often before"),
        Refused::BadZone(zone) => {
            format!("`{zone}` is no zone: write eu/a for the zone a of the data centre eu, or one name for both")
        }
        Refused::ZoneIsFixed(node, count) => format!(
            "{node} holds {count} partitions, and its zone decides where they are: empty it with \
                 `stormglass cluster drain {node}`, then say its zone, then keep it with `stormglass \
                 cluster drain {node} --abort`"
        ),
        Refused::StaysAnyway(node) => format!("{node} is not leaving"),
        Refused::DrainsAlready(node) => format!("{node} is leaving already"),
        Refused::TooFewLeft { node, left, replication } => {
            format!("without {node} there would be {left} nodes for {replication} replicas: add a node first")
        }
        Refused::BadWeight(percent) => format!(
            "{percent}% of a usual share: 1 to 1000 is possible, and `stormglass cluster drain` \
                 empties a node"
        ),
        Refused::OtherDisk(node) => format!(
            "{node} has another disk than it was said to have: look again at `stormglass cluster \
                 status`"
        ),
        Refused::NotFilling(node) => format!("the disk of {node} is not being filled: see `stormglass cluster status`"),
        Refused::StalePlan { plan, epoch } => {
            format!("the plan was made for epoch {plan}, the cluster is in {epoch}: make it anew")
        }
        Refused::Placement(error) => placement_error(error),
        Refused::WouldMove { partition, to } => format!(
            "partition {partition} would move to {to}, which does not have its data: use \
                 `stormglass cluster rebalance`"
        ),
        Refused::MovesAlready => "partitions are on their way already: see `stormglass cluster status`".into(),
        Refused::NothingMoves => "nothing is on its way".into(),
        Refused::KeyspaceExists(keyspace) => format!("there is a keyspace `{keyspace}` already"),
        Refused::NoSuchKeyspace(keyspace) => format!("there is no keyspace `{keyspace}`"),
        Refused::KeyspaceWasRemoved(keyspace) => format!(
            "there was a keyspace `{keyspace}`, and a node that has not heard of its removal may \
                 still write to it: take another name"
        ),
        Refused::ReplicationIsFixed { name, replication, asked } => format!(
            "the keys of {name} have {replication} replicas, not {asked}: data cannot be moved \
                 yet, so make another keyspace"
        ),
        Refused::SiblingDocuments => {
            "versions of a document are no documents together: leave out `--conflict siblings`".into()
        }
        Refused::CellsAreLww => "the newest write of a cell wins: leave out `--conflict`".into(),
        Refused::NotWide(keyspace) => format!("`{keyspace}` has no families: it was made without `--kind wide`"),
        Refused::Layout(error) => layout_error(error),
        Refused::NotDocuments(keyspace) => {
            format!("only documents have indexes, and `{keyspace}` was made without `--kind document`")
        }
        Refused::BadPath(path) => format!("`{path}` is no path: write address.city, or /address/city"),
        Refused::IndexExists(index, path) => format!("there is an index `{index}` on {path} already"),
        Refused::NoSuchIndex(keyspace, index) => format!("`{keyspace}` has no index `{index}`"),
        Refused::TooManyIndexes(count) => {
            format!("there are {count} indexes, and each makes every write dearer: drop one that nobody asks")
        }
        Refused::MigrationIsOpen(number) => {
            format!("step {number} is open: close it first, or undo it and then close it")
        }
        Refused::NoMigration(keyspace) => format!("`{keyspace}` has no open step: begin one"),
        Refused::NotLinearizable(keyspace) => format!(
            "documents are rewritten only if nobody has changed them meanwhile, and `{keyspace}` \
                 was made without `--conflict linearizable`"
        ),
        Refused::BadChanges => "these changes could not be undone".into(),
        Refused::IndexOnMigration(index) => format!(
            "the index `{index}` is on a value that changes: drop it, and make it anew when the \
                 step is closed"
        ),
        Refused::MigrationUnderIndex(number) => {
            format!("the value changes its shape in step {number}: make the index when that is closed")
        }
        Refused::NoCluster => "this node belongs to no cluster".into(),
        Refused::OtherReplication { replication, asked } => {
            format!("keys have {replication} replicas, not {asked}: data cannot be moved yet")
        }
        Refused::TooFewNodes(replication, nodes) => {
            format!("{replication} replicas of each key need as many nodes; there are {nodes}")
        }
        Refused::BadLevel(level) => format!(
            "`{level}` is not a level: one, quorum, local_quorum, all, or a number up to the \
                 replication"
        ),
        Refused::GateClosed(gate) => format!("`{gate}` was closed, because not every node knew it: ask again"),
        Refused::ConflictIsFixed(keyspace) => format!(
            "how versions of `{keyspace}` are brought together is settled when it is made: make \
                 another keyspace"
        ),
        Refused::NoSuchGate(gate) => {
            format!("there is no gate `{gate}`: this build knows siblings, linearizable, documents, wide")
        }
        Refused::TooOld { gate, needs, node, speaks } => format!(
            "`{gate}` needs every node to speak version {needs}, and {node} speaks {speaks}: \
                 upgrade it first"
        ),
        Refused::OtherSetting { name, found: None, expected } => format!("{name} is not there, not {expected}"),
        Refused::OtherSetting { name, found: Some(Setting { value, index }), expected } => {
            format!("{name} is `{value}`, of entry {index}, not {expected}")
        }
        Refused::BadName => "a name has 1 to 255 bytes and no slash".into(),
        Refused::TooLong => "a value has at most 65536 bytes".into(),
        Refused::Full => {
            "the metadata has no room for more: remove settings, or keep them as rows of a keyspace".into()
        }
        Refused::OtherRules { asked, rules } => {
            format!("the rules of version {rules} hold, and those of {asked} cannot follow them here")
        }
        Refused::NoClockOrder => "the keyspace cannot order its writes by clocks".into(),
        Refused::Protected(table) => format!("table `{table}` has deletion protection"),
    }
}

/// The stored text of a history entry.
pub(super) fn done(done: &Done) -> String {
    match done {
        Done::Added(node, address) => format!("{node} at {address} is a member"),
        Done::AddedInZone(node, address, zone) => format!("{node} at {address} is a member, in zone {zone}"),
        Done::InZone(node, zone) if zone.is_empty() => format!("{node} is in a zone of its own"),
        Done::InZone(node, zone) => format!("{node} is in zone {zone}"),
        Done::Moved(node, address) => format!("{node} is at {address} now"),
        Done::Leaving(node) => format!("{node} is leaving"),
        Done::Stays(node) => format!("{node} stays"),
        Done::Left(node) => format!("{node} has left"),
        Done::Met(node) => format!("{node} was met"),
        Done::NewDisk(node) => format!("{node} is back with a new disk"),
        Done::Filling(node) => format!("{node} is back with a new disk, which is being filled"),
        Done::OldDisk(node) => format!("{node} has its old disk again"),
        Done::Started(node, incarnation) => format!("{node} was started: start {incarnation} of its disk"),
        Done::Filled(node) => format!("the disk of {node} is filled"),
        Done::LossAccepted(node) => format!("{node} serves, and what only its old disk had is lost"),
        Done::Weighed(node, percent) => format!("{node} is to hold {percent}% of a usual share"),
        Done::Balance(Balance { is_paused: true, .. }) => "nothing new begins to move".into(),
        Done::Balance(Balance { evenly: true, .. }) => "data moves until every node holds its share".into(),
        Done::Balance(_) => "every node holds its share, or is left as it is".into(),
        Done::Moving(count) => format!("{count} partitions are on their way to other owners"),
        Done::PartitionsFilled(node) => format!("{node} has all that was on its way to it"),
        Done::GivenUp => "what was on its way stays where it was".into(),
        Done::Placed(epoch) => format!("epoch {epoch} begins"),
        Done::KeyspaceMade(keyspace) => format!("keyspace {keyspace} was made"),
        Done::KeyspaceChanged(keyspace) => format!("keyspace {keyspace} was changed"),
        Done::KeyspaceRemoved(keyspace) => format!("keyspace {keyspace} was removed"),
        Done::IndexMade(keyspace, index) => format!("index {index} of {keyspace} was made"),
        Done::SchemaSet(keyspace, true) => format!("documents of {keyspace} are held against a new schema"),
        Done::SchemaSet(keyspace, false) => format!("documents of {keyspace} are held against no schema any more"),
        Done::Migrated(keyspace, number, turn) => {
            format!("step {number} of the documents of {keyspace} {}", transition(*turn))
        }
        Done::IndexRemoved(keyspace, index) => format!("index {index} of {keyspace} was removed"),
        Done::Set(name, value, false) => format!("{name} is `{value}`"),
        Done::Set(name, value, true) => format!("{name} is `{value}`..."),
        Done::Unset(name) => format!("{name} is gone"),
        Done::GateOpen(gate) => format!("{gate} is open"),
        Done::Compared => "the states of all nodes were compared".into(),
        Done::Rules(version) => format!("the rules of version {version} hold"),
    }
}

fn placement_error(error: &PlacementError) -> String {
    match error {
        PlacementError::PartitionsNotPowerOfTwo(count) => {
            format!("{count} partitions: the number must be a power of two from 1 to 65536")
        }
        PlacementError::MoreReplicasThanNodes { replication, members } => format!(
            "replication is {replication}, but the cluster has {members} node(s): replicas need \
                 distinct nodes"
        ),
        PlacementError::NoReplicas => "replication is 0: each key needs at least one replica".into(),
        PlacementError::FewerPartitionsThanNodes { partitions, members } => format!(
            "{partitions} partitions for {members} nodes: every node needs at least one; use \
                 more partitions"
        ),
    }
}

fn layout_error(error: &LayoutError) -> String {
    match error {
        LayoutError::Families(count) => {
            format!("a wide keyspace has 1 to 100 families, not {count}: name them with --family")
        }
        LayoutError::Name(name) => format!("`{name}` is no name of a family: take up to 64 letters, digits, - and _"),
        LayoutError::Retention(family) => {
            format!("{family} keeps 1 to 10000 versions, and an age of at least a second")
        }
        LayoutError::Split(split) => {
            format!("`{split}` is no split point: give row keys in order, each once, with up to 256 bytes")
        }
        LayoutError::TooManyRanges { ranges, partitions } => format!(
            "{ranges} ranges of rows need as many partitions, and there are {partitions}: take \
                 fewer split points"
        ),
    }
}

fn transition(turn: Turn) -> &'static str {
    match turn {
        Turn::Begun => "begins",
        Turn::Paused => "rests",
        Turn::Resumed => "goes on",
        Turn::Undone => "turns round",
        Turn::Closed => "is closed",
    }
}

#[cfg(test)]
#[path = "stored_text_tests.rs"]
mod tests;
