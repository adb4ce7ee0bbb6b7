//! Arguments of the `cluster`, `metadata` and `keyspace` commands.
//! Any node accepts these requests; the metadata leader decides them.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use cluster::config::parse_duration;
use cluster::metadata;
use cluster::world::NodeId;

use crate::arguments::{NODE_VARIABLE, USUAL_NODE};
use crate::indexes::Indexes;
use crate::migrations::Migrations;
use crate::schemas::Schemas;

/// The node that a command is sent to.
#[derive(Debug, Clone, Args)]
pub(crate) struct Asked {
    /// Any node of the cluster, as HOST:PORT.
    #[arg(long = "node", value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    pub(crate) address: String,
    /// How long to wait for the cluster to respond.
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Cluster {
    /// Initialize a cluster from nodes that do not belong to one yet.
    #[command(
        after_help = "Start every node with a node.yaml that says who it is, where its data is and where it listens:\n\n  \
        node: n1\n  data: ./data/n1\n  listen: 127.0.0.1:7101\n\nand then, once:\n\n  stormglass cluster init \
        n1=127.0.0.1:7101 n2=127.0.0.1:7102 n3=127.0.0.1:7103\n\nA node accepts this once: a second cluster of the same nodes \
        is refused. Nodes that come later are added with `stormglass cluster add`."
    )]
    Init(Init),
    /// Show the metadata leader, and each member's state and Raft log position.
    Status(Asked),
    /// Add a node to the cluster. It holds no data until `stormglass cluster rebalance`.
    Add(Add),
    /// Move data until every node holds its share.
    Rebalance(Rebalance),
    /// Set a node's weight, so that it holds more or less data than the others.
    #[command(
        after_help = "Nothing moves before `stormglass cluster rebalance`, whose --plan shows what would.\n\nExample:\n  stormglass cluster weigh \
        n4 200          # twice as much as a usual node"
    )]
    Weigh(Weigh),
    /// Wait until the cluster automatically readmits a member that lost its disk.
    Readmit(OfNode),
    /// Stop waiting for a node's lost disk. DATA LOSS: writes held only by that disk are discarded.
    #[command(
        after_help = "A rebuild or a move waits while too few replicas of a partition can be read, and `stormglass cluster status` names \
        the node. Bring its disk back if you can. Otherwise this command lets those partitions go on with the rows that survive; all \
        others are copied in full. The node must have a new disk, or be down.\n\nExample:\n  stormglass cluster accept-loss n3"
    )]
    AcceptLoss(OfNode),
    /// Force a new metadata quorum from one surviving node after permanent quorum loss. May lose recent metadata changes.
    #[command(
        after_help = "The metadata group changes nothing while most of its voters are away, and takes no lost disk back. If they will \
        return, wait. If their disks are lost, ask a node that still has its own: it goes on as the group, takes the others back with \
        new disks, and fills them with what is left. Changes of members and settings that only the lost ones had are gone.\n\n\
        Of nodes that were restored from backups, the one with the latest metadata goes on with those that are there."
    )]
    Recover(Asked),
    /// Set the zone of a node that holds no data. Replicas are spread across zones.
    #[command(
        after_help = "Nodes in one zone are likely to fail together. `eu/a` is the zone a of the data centre eu; `eu` is both. A zone decides \
        where data lives, so it is said when a cluster is founded, when a node is added, or here, of a node that holds \
        nothing.\n\nExample, for a node that holds data:\n  stormglass cluster drain n4           # and wait until it holds nothing\n  \
        stormglass cluster zone n4 eu/b\n  stormglass cluster drain n4 --abort\n  stormglass cluster rebalance"
    )]
    Zone(Zone),
    /// Change a member's address.
    #[command(
        after_help = "A member that comes back at another address says so itself, if the cluster knew it where it listened. Behind a \
        mapped port, or under a name that means another machine now, it needs this command.\n\nExample:\n  stormglass cluster move n3 \
        10.0.0.9:7101 --node 10.0.0.1:7101"
    )]
    Move(Move),
    /// Drain a node: it stops voting, receives no new partitions, and its data moves to other nodes.
    #[command(
        after_help = "The command returns at once; `stormglass cluster rebalance` waits until the data has moved.\n\nExample:\n  \
        stormglass cluster drain n3"
    )]
    Drain(Drain),
    /// Remove a drained node. If it is down, rows that it has not handed over are lost.
    Remove(OfNode),
    /// Replace a node, which may be down, with a new one.
    Replace(Replace),
    /// Change the replication factor of the default keyspace, and of keyspaces created later.
    #[command(
        after_help = "Clients go on meanwhile. The command waits for the data to be copied; if it is interrupted, the cluster goes on by \
        itself. Existing keyspaces change with `stormglass keyspace alter NAME --replication N`.\n\nExample:\n  stormglass cluster \
        replication 3\n\nExit code 1: data movement is paused, or another factor was set meanwhile."
    )]
    Replication(Replication),
    /// Raise the cluster version once every node runs this build. Older builds cannot rejoin afterwards.
    #[command(after_help = "Example:\n  stormglass cluster upgrade\n\nExit code 1: some node runs an older build.")]
    Upgrade(Asked),
    /// Transfer metadata leadership to another voter, for example before a restart.
    TransferLeader(OfNode),
    /// Back up all nodes while they are running, each to its own machine.
    Backup(BackupCluster),
    /// Restore a backup into the data directories of stopped nodes, or into a running cluster.
    Restore(RestoreCluster),
}

#[derive(Debug, Args)]
#[command(
    after_help = "Each node writes into a folder of its own: `backups/n1` beside its data directory, or below the folder that `stormglass \
    serve --backups` names, which is better on another disk. A backup copies only the tables that are new since the last one, and has \
    the members, keyspaces and settings, too. All that was acknowledged before the command is in it.\n\nExamples:\n  stormglass cluster \
    backup --node 10.0.0.1:7101\n  stormglass backups --verify data/backups/n1      # on the machine of n1\n\nExit code 1: the backup is \
    incomplete, and is marked so; 3: a node does not answer or is not the expected member, and nothing was begun."
)]
pub(crate) struct BackupCluster {
    /// Leave out a node that is down. The output names the write levels that the backup still covers.
    #[arg(long, value_name = "NODE")]
    pub(crate) without: Vec<NodeId>,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
#[command(after_help = crate::cluster_restore::HELP)]
pub(crate) struct RestoreCluster {
    /// The configuration files of the nodes.
    #[arg(required_unless_present = "into", value_name = "CONFIG")]
    pub(crate) configs: Vec<PathBuf>,
    /// The folder with one backup folder per node, as given to `serve --backups` [default: `backups` next to the data directory].
    #[arg(long, value_name = "DIR")]
    pub(crate) backups: Option<PathBuf>,
    /// The backup to restore [default: the latest complete one that all of these nodes have].
    #[arg(long, value_name = "NUMBER")]
    pub(crate) backup: Option<u32>,
    /// Also restore a cluster backup that is INCOMPLETE. DATA LOSS: it may lack acknowledged writes.
    #[arg(long)]
    pub(crate) allow_incomplete: bool,
    #[command(flatten)]
    pub(crate) online: crate::cluster_restore::Online,
}

#[derive(Debug, Args)]
pub(crate) struct Init {
    /// The initial members and their addresses, such as n1=10.0.0.1:7101.
    #[arg(required = true, value_name = "NODE=HOST:PORT", value_parser = parse_member)]
    pub(crate) members: Vec<(NodeId, String)>,
    /// A member's zone, such as n1=eu/a. Replicas are spread over as many zones as possible; see `stormglass cluster zone --help`.
    #[arg(long = "zone", value_name = "NODE=ZONE", value_parser = parse_zone)]
    pub(crate) zones: Vec<(NodeId, String)>,
    /// Replication factor [default: 3, or the number of nodes if that is less].
    #[arg(long, value_name = "N")]
    pub(crate) replication: Option<usize>,
    /// Number of equal partitions of the ring; a power of two. Cannot be changed later.
    #[arg(long, value_name = "N", default_value_t = 64)]
    pub(crate) partitions: u32,
    /// How long to wait for the nodes to respond.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
}

fn parse_member(text: &str) -> Result<(NodeId, String), String> {
    let (node, address) =
        text.split_once('=').ok_or_else(|| format!("`{text}` is no member: write n1=127.0.0.1:7101"))?;
    Ok((node.parse().map_err(|error| format!("{error}"))?, address.to_string()))
}

fn parse_zone(text: &str) -> Result<(NodeId, String), String> {
    let (node, zone) = text.split_once('=').ok_or_else(|| format!("`{text}` names no zone: write n1=eu/a"))?;
    Ok((node.parse().map_err(|error| format!("{error}"))?, parse_zone_name(zone)?))
}

/// An empty name puts the node in a zone of its own.
fn parse_zone_name(name: &str) -> Result<String, String> {
    if name.is_empty() || cluster::ring::is_zone_name(name) {
        return Ok(name.to_string());
    }
    Err(format!("`{name}` is no zone: write eu/a for the zone a of the data centre eu, or one name for both"))
}

#[derive(Debug, Args)]
#[command(
    after_help = "Example, with `node: n4` and `listen: 10.0.0.4:7101` in n4.yaml:\n  stormglass serve --config n4.yaml &\n  \
    stormglass cluster add n4 10.0.0.4:7101\n\nThe node must run, under this name, and belong to no other cluster: this is asked \
    first, and nothing is changed when it is not so. Exit code 2: another node answers there, or one of another cluster; 3: no node \
    does."
)]
pub(crate) struct Add {
    /// The new node's name.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// The new node's address, as HOST:PORT.
    #[arg(value_name = "ADDRESS")]
    pub(crate) listens: String,
    /// The new node's zone, such as eu/a; see `stormglass cluster zone --help` [default: a zone of its own].
    #[arg(long, value_name = "ZONE", default_value = "", hide_default_value = true, value_parser = parse_zone_name)]
    pub(crate) zone: String,
    /// Skip the check of the new node. Use this if the cluster can reach it but this machine cannot.
    #[arg(long)]
    pub(crate) unchecked: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
#[command(
    after_help = "After `stormglass cluster add` a node holds nothing. This command moves as little as can be, a few partitions at a \
    time: a node is filled with them while the others go on serving, and takes over when it has all of them. It shows how far it is, and \
    may be interrupted: the cluster goes on by itself, whoever stops meanwhile.\n\nExamples:\n  stormglass cluster rebalance --plan    # \
    what would move\n  stormglass cluster rebalance           # move it\n  stormglass cluster rebalance --pause   # begin nothing new; \
    without an option, it goes on\n\nExit code 1: somebody has paused it."
)]
pub(crate) struct Rebalance {
    /// Only show what would move.
    #[arg(long, conflicts_with_all = ["pause", "stop", "detach"])]
    pub(crate) plan: bool,
    /// Finish the moves in progress, and start no new ones.
    #[arg(long, conflicts_with_all = ["stop", "detach"])]
    pub(crate) pause: bool,
    /// Cancel the moves in progress, and start no new ones.
    #[arg(long, conflicts_with = "detach")]
    pub(crate) stop: bool,
    /// Start the rebalance and return without waiting.
    #[arg(long)]
    pub(crate) detach: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Adds the new node, moves to it what the other one holds, and removes that. The rows come from the other replicas: the old \
    node need not run. Interrupted, the cluster goes on by itself; the same command shows the rest, and removes the old node in the \
    end.\n\nExample, with `node: n6` and `listen: 10.0.0.6:7101` in n6.yaml:\n  stormglass serve --config n6.yaml &\n  stormglass \
    cluster replace n2 n6 10.0.0.6:7101"
)]
pub(crate) struct Replace {
    /// The node to remove.
    #[arg(value_name = "OLD")]
    pub(crate) old: NodeId,
    /// The replacement node.
    #[arg(value_name = "NEW")]
    pub(crate) new: NodeId,
    /// The replacement's address, as HOST:PORT.
    #[arg(value_name = "ADDRESS")]
    pub(crate) listens: String,
    /// Skip the check of the new node. Use this if the cluster can reach it but this machine cannot.
    #[arg(long)]
    pub(crate) unchecked: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct OfNode {
    /// The node's name.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Replication {
    /// The new replication factor.
    #[arg(value_name = "N")]
    pub(crate) replication: usize,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Zone {
    /// The node's name.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// The zone, such as eu/a; '' for a zone of its own.
    #[arg(value_name = "ZONE", value_parser = parse_zone_name)]
    pub(crate) zone: String,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Move {
    /// The node's name.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// The address at which other nodes reach it, as HOST:PORT.
    #[arg(value_name = "ADDRESS")]
    pub(crate) to: String,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Weigh {
    /// The node's name.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// The weight, as a percentage of the default share (100).
    #[arg(value_name = "PERCENT")]
    pub(crate) percent: u32,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Drain {
    /// The node's name.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// Cancel the drain and keep the node.
    #[arg(long)]
    pub(crate) abort: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Metadata {
    /// Print the cluster metadata, including all committed changes.
    Get(GetMetadata),
    /// Change a cluster-wide setting.
    Set(Set),
    /// Print past metadata changes with their time and epoch.
    History(History),
    /// Print metadata changes as they happen, until interrupted.
    Watch(History),
}

#[derive(Debug, Args)]
pub(crate) struct GetMetadata {
    /// Only names with this prefix, such as member/, placement, keyspace/ or setting/.
    #[arg(default_value = "")]
    pub(crate) prefix: String,
    /// Read the node's local copy, which may be out of date but is available without a leader.
    #[arg(long)]
    pub(crate) stale: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  stormglass metadata set motd 'back at noon'\n  stormglass metadata set owner me \
    --if-absent              # a lock, of those who agree on its name\n  stormglass metadata set owner --if-value me")]
pub(crate) struct Set {
    /// The setting's name.
    pub(crate) name: String,
    /// The new value; omit it to remove the setting.
    #[arg(allow_negative_numbers = true)]
    pub(crate) value: Option<String>,
    /// Only if the setting does not exist.
    #[arg(long)]
    pub(crate) if_absent: bool,
    /// Only if the setting has this value.
    #[arg(long, value_name = "VALUE", conflicts_with = "if_absent")]
    pub(crate) if_value: Option<String>,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct History {
    /// Only changes after this Raft log index.
    #[arg(long, value_name = "ENTRY", default_value_t = 0)]
    pub(crate) after: u64,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Keyspace {
    /// Create a keyspace: a separate namespace for keys.
    Create(OfKeyspace),
    /// Change a keyspace's settings. Omitted options keep their values.
    Alter(OfKeyspace),
    /// Drop a keyspace and all its keys. Reusing its name requires all nodes to be up.
    Drop(Named),
    /// Delete all keys of a keyspace, and keep its settings, indexes and schema.
    #[command(
        after_help = "All nodes must be up. Writes that overlap the command may be deleted too.\n\nExample:\n  stormglass keyspace \
        truncate sessions"
    )]
    Truncate(Named),
    /// List the keyspaces.
    List(Asked),
    /// Create, drop and list secondary indexes on documents.
    #[command(subcommand)]
    Index(Indexes),
    /// Change the structure of documents while clients read and write them.
    #[command(subcommand)]
    Migration(Migrations),
    /// Validate documents against a JSON Schema.
    #[command(subcommand)]
    Schema(Schemas),
}

#[derive(Debug, Args)]
pub(crate) struct Named {
    /// The keyspace's name.
    pub(crate) name: String,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct OfKeyspace {
    /// The keyspace's name.
    pub(crate) name: String,
    /// Replication factor [default: the cluster's]. `alter` waits until the data is copied.
    #[arg(long, value_name = "N")]
    pub(crate) replication: Option<usize>,
    /// How concurrent writes are resolved [default: lww].
    #[arg(long, value_enum)]
    pub(crate) conflict: Option<Conflict>,
    #[command(flatten)]
    pub(crate) wide: crate::cells::OfWide,
    /// Default consistency level for writes [default: quorum].
    #[arg(long, value_name = "LEVEL")]
    pub(crate) write: Option<String>,
    /// Default consistency level for reads [default: quorum].
    #[arg(long, value_name = "LEVEL")]
    pub(crate) read: Option<String>,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Conflict {
    /// Last write wins: the version with the highest timestamp is kept.
    Lww,
    /// Concurrent versions are all kept as siblings.
    Siblings,
    /// Writes to a key are ordered by consensus; `put` and `delete` accept conditions such as --if-absent.
    Linearizable,
}

impl From<Conflict> for metadata::Conflict {
    fn from(conflict: Conflict) -> Self {
        match conflict {
            Conflict::Lww => Self::Lww,
            Conflict::Siblings => Self::Siblings,
            Conflict::Linearizable => Self::Linearizable,
        }
    }
}
