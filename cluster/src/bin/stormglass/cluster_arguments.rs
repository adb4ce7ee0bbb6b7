//! What can be typed about the cluster as a whole: its members, its metadata, its keyspaces. Any node may be asked; whoever leads
//! decides.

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
    /// How long the cluster may take to answer.
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Cluster {
    /// Found a cluster out of nodes that belong to none.
    #[command(
        after_help = "Start every node with a node.yaml that says who it is, where its data is and where it listens:\n\n  \
        node: n1\n  data: ./data/n1\n  listen: 127.0.0.1:7101\n\nand then, once:\n\n  stormglass cluster init \
        n1=127.0.0.1:7101 n2=127.0.0.1:7102 n3=127.0.0.1:7103\n\nA node accepts this once: a second cluster of the same nodes \
        is refused. Nodes that come later are added with `stormglass cluster add`."
    )]
    Init(Init),
    /// Show the leader, and of each member its state and how much of the log it has.
    Status(Asked),
    /// Make a node a member. It holds nothing until `stormglass cluster rebalance`.
    Add(Add),
    /// Move data until every node holds its share.
    Rebalance(Rebalance),
    /// Have a node hold more, or less, than the others: larger and smaller machines.
    #[command(
        after_help = "Nothing moves before `stormglass cluster rebalance`, whose --plan shows what would.\n\nExample:\n  stormglass cluster weigh \
        n4 200          # twice as much as a usual node"
    )]
    Weigh(Weigh),
    /// Wait until a member that has lost its disk is taken back, which the cluster does by itself.
    Readmit(OfNode),
    /// Give up what only the lost disk of a node had, so that transfers stop waiting for it. DATA LOSS.
    #[command(
        after_help = "A rebuild or a move waits while too few replicas of a partition can be read, and `stormglass cluster status` names \
        the node. Bring its disk back if you can. Otherwise this command lets those partitions go on with the rows that survive; all \
        others are copied in full. The node must have a new disk, or be down.\n\nExample:\n  stormglass cluster accept-loss n3"
    )]
    AcceptLoss(OfNode),
    /// Go on with one node's knowledge of members and settings when most voters are gone for good.
    #[command(
        after_help = "The metadata group changes nothing while most of its voters are away, and takes no lost disk back. If they will \
        return, wait. If their disks are lost, ask a node that still has its own: it goes on as the group, takes the others back with \
        new disks, and fills them with what is left. Changes of members and settings that only the lost ones had are gone.\n\n\
        Of nodes that were restored from backups, the one with the latest metadata goes on with those that are there."
    )]
    Recover(Asked),
    /// Say in which zone a node is that holds nothing: replicas are spread over zones.
    #[command(
        after_help = "Nodes in one zone are likely to fail together. `eu/a` is the zone a of the data centre eu; `eu` is both. A zone decides \
        where data lives, so it is said when a cluster is founded, when a node is added, or here, of a node that holds \
        nothing.\n\nExample, for a node that holds data:\n  stormglass cluster drain n4           # and wait until it holds nothing\n  \
        stormglass cluster zone n4 eu/b\n  stormglass cluster drain n4 --abort\n  stormglass cluster rebalance"
    )]
    Zone(Zone),
    /// Tell the cluster where a member is reached now.
    #[command(
        after_help = "A member that comes back at another address says so itself, if the cluster knew it where it listened. Behind a \
        mapped port, or under a name that means another machine now, it needs this command.\n\nExample:\n  stormglass cluster move n3 \
        10.0.0.9:7101 --node 10.0.0.1:7101"
    )]
    Move(Move),
    /// Take a node out: it votes no more, gets nothing new, and what it holds moves to the others.
    #[command(
        after_help = "The command returns at once; `stormglass cluster rebalance` waits until the data has moved.\n\nExample:\n  \
        stormglass cluster drain n3"
    )]
    Drain(Drain),
    /// Remove a drained node. If it is down, rows that it has not handed over are given up.
    Remove(OfNode),
    /// Have a new node take the place of another one, which may be dead.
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
    /// Make another voter the leader, as before a restart.
    TransferLeader(OfNode),
    /// Back up all nodes while they serve, each on its own machine.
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
    /// The configurations of the nodes.
    #[arg(required_unless_present = "into", value_name = "CONFIG")]
    pub(crate) configs: Vec<PathBuf>,
    /// The folder with a folder of backups for each node, as `serve --backups` had it; default: `backups` beside the data.
    #[arg(long, value_name = "DIR")]
    pub(crate) backups: Option<PathBuf>,
    /// Which; default: the latest complete one that all of these nodes have.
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
    /// The first members, each with its address: n1=10.0.0.1:7101.
    #[arg(required = true, value_name = "NODE=HOST:PORT", value_parser = parse_member)]
    pub(crate) members: Vec<(NodeId, String)>,
    /// The zone of a member: n1=eu/a. Each key is in as many zones as there are; `stormglass cluster zone --help` says more.
    #[arg(long = "zone", value_name = "NODE=ZONE", value_parser = parse_zone)]
    pub(crate) zones: Vec<(NodeId, String)>,
    /// Replicas of each key; 3, or as many as there are nodes.
    #[arg(long, value_name = "N")]
    pub(crate) replication: Option<usize>,
    /// Equal arcs of the ring, a power of two; for ever.
    #[arg(long, value_name = "N", default_value_t = 64)]
    pub(crate) partitions: u32,
    /// How long the nodes may take.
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

/// Empty for a zone of its own.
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
    /// Its name.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// Where it listens.
    #[arg(value_name = "ADDRESS")]
    pub(crate) listens: String,
    /// Its zone, such as eu/a: `stormglass cluster zone --help` says what that means. Without it, one of its own.
    #[arg(long, value_name = "ZONE", default_value = "", hide_default_value = true, value_parser = parse_zone_name)]
    pub(crate) zone: String,
    /// Do not ask the node first: where only the cluster can reach it, and not this machine.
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
    /// Let what is on its way arrive, and begin nothing new.
    #[arg(long, conflicts_with_all = ["stop", "detach"])]
    pub(crate) pause: bool,
    /// Leave what is on its way where it was, and begin nothing new.
    #[arg(long, conflicts_with = "detach")]
    pub(crate) stop: bool,
    /// Begin, and do not wait for the end.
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
    /// The node that leaves.
    #[arg(value_name = "OLD")]
    pub(crate) old: NodeId,
    /// The one that takes its place.
    #[arg(value_name = "NEW")]
    pub(crate) new: NodeId,
    /// Where that listens.
    #[arg(value_name = "ADDRESS")]
    pub(crate) listens: String,
    /// Do not ask the new node first: where only the cluster can reach it, and not this machine.
    #[arg(long)]
    pub(crate) unchecked: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct OfNode {
    /// Which.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Replication {
    /// Replicas of each key.
    #[arg(value_name = "N")]
    pub(crate) replication: usize,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Zone {
    /// Which.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// Such as eu/a; '' for one of its own.
    #[arg(value_name = "ZONE", value_parser = parse_zone_name)]
    pub(crate) zone: String,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Move {
    /// Which.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// Where the others reach it.
    #[arg(value_name = "ADDRESS")]
    pub(crate) to: String,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Weigh {
    /// Which.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// How much it is to hold, in percent of a usual node: 100 is usual.
    #[arg(value_name = "PERCENT")]
    pub(crate) percent: u32,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Drain {
    /// Which.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// Keep it after all.
    #[arg(long)]
    pub(crate) abort: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Metadata {
    /// Print what all nodes agree on, as of every change before.
    Get(GetMetadata),
    /// Change a setting of the whole cluster.
    Set(Set),
    /// Print what has changed, when, and in which epoch.
    History(History),
    /// Print changes as they are made, until interrupted.
    Watch(History),
}

#[derive(Debug, Args)]
pub(crate) struct GetMetadata {
    /// Only names that begin like this: member/, placement, keyspace/, setting/.
    #[arg(default_value = "")]
    pub(crate) prefix: String,
    /// What the asked node has will do: it may be old, and is there without a leader, too.
    #[arg(long)]
    pub(crate) stale: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  stormglass metadata set motd 'back at noon'\n  stormglass metadata set owner me \
    --if-absent              # a lock, of those who agree on its name\n  stormglass metadata set owner --if-value me")]
pub(crate) struct Set {
    /// Its name.
    pub(crate) name: String,
    /// Its value; without one, the setting is removed.
    #[arg(allow_negative_numbers = true)]
    pub(crate) value: Option<String>,
    /// Only if there is none of that name.
    #[arg(long)]
    pub(crate) if_absent: bool,
    /// Only if it has this value.
    #[arg(long, value_name = "VALUE", conflicts_with = "if_absent")]
    pub(crate) if_value: Option<String>,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct History {
    /// Only changes behind this entry.
    #[arg(long, value_name = "ENTRY", default_value_t = 0)]
    pub(crate) after: u64,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Keyspace {
    /// Make a keyspace. Its keys are apart from all others.
    Create(OfKeyspace),
    /// Give a keyspace other settings; what is left out stays as it is.
    Alter(OfKeyspace),
    /// Remove a keyspace and all its keys. Its name can be used again while all nodes are up.
    Drop(Named),
    /// Delete all keys of a keyspace, and keep its settings, indexes and schema.
    #[command(
        after_help = "All nodes must be up. Writes that overlap the command may be deleted too.\n\nExample:\n  stormglass keyspace \
        truncate sessions"
    )]
    Truncate(Named),
    /// List them.
    List(Asked),
    /// Make, drop and list the indexes of documents.
    #[command(subcommand)]
    Index(Indexes),
    /// Give documents another shape while clients read and write them.
    #[command(subcommand)]
    Migration(Migrations),
    /// Hold documents against a schema.
    #[command(subcommand)]
    Schema(Schemas),
}

#[derive(Debug, Args)]
pub(crate) struct Named {
    /// Its name.
    pub(crate) name: String,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct OfKeyspace {
    /// Its name.
    pub(crate) name: String,
    /// Replicas of each key [default: the cluster's]. `alter` waits until the data is copied.
    #[arg(long, value_name = "N")]
    pub(crate) replication: Option<usize>,
    /// How versions that do not know of each other are brought together [default: lww].
    #[arg(long, value_enum)]
    pub(crate) conflict: Option<Conflict>,
    #[command(flatten)]
    pub(crate) wide: crate::cells::OfWide,
    /// The level of writes that name none [default: quorum].
    #[arg(long, value_name = "LEVEL")]
    pub(crate) write: Option<String>,
    /// The level of reads that name none [default: quorum].
    #[arg(long, value_name = "LEVEL")]
    pub(crate) read: Option<String>,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Conflict {
    /// The newest stamp wins.
    Lww,
    /// All are kept.
    Siblings,
    /// Writes of a key are agreed on, one after the other: `put` and `delete` take conditions, such as --if-absent.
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
