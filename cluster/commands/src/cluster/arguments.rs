//! Arguments of `stormglass cluster`.
//! Any node accepts these requests; the metadata leader decides them.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use stormglass_node::config::{parse_cluster_id, parse_duration};
use stormglass_node::world::NodeId;

use crate::arguments::Asked;

#[derive(Debug, Subcommand)]
pub(crate) enum Cluster {
    /// Initialize a cluster from nodes that do not belong to one yet.
    #[command(
        after_help = "First start every node with a node.yaml that gives its name, data directory and address:\n\n  \
        node: n1\n  \
        data: ./data/n1\n  \
        listen: 127.0.0.1:7101\n\n\
        Then run this command once. Nodes that already belong to a cluster reject it. Add later nodes with `stormglass \
        cluster add`.\n\n\
        Example:\n  \
        stormglass cluster init n1=127.0.0.1:7101 n2=127.0.0.1:7102 n3=127.0.0.1:7103"
    )]
    Init(Init),
    /// Show the metadata leader, and each member's state and Raft log position.
    #[command(after_help = "Example:\n  stormglass cluster status --node 10.0.0.1:7101")]
    Status(Asked),
    /// Check whether a node can be stopped without losing a quorum.
    OkToStop(super::ok_to_stop::OkToStop),
    /// Add a node to the cluster. It holds no data until `stormglass cluster rebalance`.
    Add(Add),
    /// Move data until every node holds its share.
    Rebalance(Rebalance),
    /// Set a node's weight, so that it holds more or less data than the others.
    #[command(after_help = "No data moves until `stormglass cluster rebalance`; use its --plan for a preview.\n\n\
        Example:\n  \
        stormglass cluster weigh n4 200          # twice the default share")]
    Weigh(Weigh),
    /// Wait until the cluster automatically readmits a member that lost its disk.
    #[command(after_help = "Example:\n  stormglass cluster readmit n3 --timeout 1m")]
    Readmit(OfNode),
    /// Stop waiting for a node's lost disk. DATA LOSS: writes held only by that disk are discarded.
    #[command(
        after_help = "A rebuild or a move waits while too few replicas of a partition are readable, and `stormglass cluster status` \
        names the node that it is waiting for. Recover that node's disk if you can. Otherwise, this command lets those \
        partitions continue with the surviving rows; all other partitions are copied in full. The node must have a new \
        disk, or be down.\n\n\
        Examples:\n  \
        stormglass cluster accept-loss n3 --dry-run\n  \
        stormglass cluster accept-loss n3"
    )]
    AcceptLoss(AcceptLoss),
    /// Force a new metadata quorum from one surviving node after permanent quorum loss. May lose recent metadata changes.
    #[command(
        after_help = "Without a majority of its voters, the metadata group can neither commit changes nor readmit nodes with lost \
        disks. If the voters will return, wait. If their disks are lost, run this against a node that still has its own. \
        That node becomes the metadata group, readmits the others with new disks, and rebuilds them from the surviving \
        data. Membership and setting changes that only the lost nodes had are discarded. Run `cluster rejoin` \
        against every other node that kept its disk. The command is refused if a reachable node has later metadata.\n\n\
        If the nodes were restored from backups, the one with the latest metadata continues with those that are \
        running.\n\n\
        Example:\n  \
        stormglass cluster recover --dry-run --node 10.0.0.1:7101"
    )]
    Recover(Recover),
    /// Move a surviving node into the cluster that `cluster recover` formed on another node.
    #[command(
        after_help = "A node that kept its disk stays in the old cluster until you run this against it. It keeps its rows, and \
        takes the new cluster's metadata. `cluster recover` prints the id, and so does the node's log. The command is refused if the node \
                      has metadata changes that the new cluster lacks.\n\n\
        Example:\n  \
        stormglass cluster rejoin 798f6b567a29b359 --node 10.0.0.2:7101"
    )]
    Rejoin(Rejoin),
    /// Set the zone of a node that holds no data. Replicas are spread across zones.
    #[command(
        after_help = "Nodes in one zone are likely to fail together. `eu/a` is zone a of data centre eu; `eu` alone names both. Zones \
        determine data placement, so a zone can be set only when the cluster is initialized, when a node is added, or \
        with this command while the node holds no data.\n\n\
        Example, for a node that holds data:\n  \
        stormglass cluster drain n4           # and wait until it holds nothing\n  \
        stormglass cluster zone n4 eu/b\n  \
        stormglass cluster drain n4 --abort\n  \
        stormglass cluster rebalance"
    )]
    Zone(Zone),
    /// Change a member's address.
    #[command(
        after_help = "A member that restarts at a new address announces it automatically if its registered address was its listen \
        address. Use this command if it is behind a mapped port, if it has also lost its disk, or if its host name now refers to \
        another machine.\n\n\
        Example:\n  \
        stormglass cluster move n3 10.0.0.9:7101 --node 10.0.0.1:7101"
    )]
    Move(Move),
    /// Drain a node: it stops voting, receives no new partitions, and its data moves to other nodes.
    #[command(
        after_help = "The command returns at once; `stormglass cluster rebalance` waits until the data has moved.\n\nExample:\n  \
        stormglass cluster drain n3"
    )]
    Drain(Drain),
    /// Remove a drained node. If it is down, rows that it has not handed over are lost.
    #[command(after_help = "Examples:\n  \
        stormglass cluster drain n3\n  \
        stormglass cluster rebalance           # waits until the data has moved\n  \
        stormglass cluster remove n3")]
    Remove(OfNode),
    /// Replace a node, which may be down, with a new one.
    Replace(Replace),
    /// Change the replication factor of the default keyspace, and of keyspaces created later.
    #[command(
        after_help = "The cluster keeps serving. The command waits for the data to be copied; if it is interrupted, the change \
        continues in the background. For existing keyspaces, use `stormglass keyspace alter NAME --replication N`.\n\n\
        Example:\n  \
        stormglass cluster replication 3\n\n\
        Exit code 1: data movement is paused, or another factor was set meanwhile."
    )]
    Replication(Replication),
    /// Raise the cluster version once every node runs this build. Older builds cannot rejoin afterwards.
    #[command(after_help = "Example:\n  stormglass cluster upgrade\n\nExit code 3: some node runs an older build.")]
    Upgrade(Asked),
    /// Transfer metadata leadership to another voter, for example before a restart.
    #[command(after_help = "Example:\n  stormglass cluster transfer-leader n2")]
    TransferLeader(OfNode),
    /// Back up all nodes while they are running, each to its own machine.
    Backup(BackupCluster),
    /// Restore a backup into the data directories of stopped nodes, or into a running cluster.
    Restore(RestoreCluster),
}

#[derive(Debug, Args)]
#[command(
    after_help = "Each node writes to its own folder: `backups/n1` next to its data directory, or under the folder given to `stormglass \
    serve --backups`, which should be on another disk. A backup copies only the tables that are new since the last one. \
    It includes the members, keyspaces and settings, and every write acknowledged before the command.\n\n\
    Examples:\n  \
    stormglass cluster backup --node 10.0.0.1:7101\n  \
    stormglass backups --verify data/backups/n1      # on the machine of n1\n\n\
    Exit code 1: the backup is incomplete, and is marked as such; 3: a node is unreachable or is not the expected member, \
    and no backup was started."
)]
pub(crate) struct BackupCluster {
    /// Leave out a node that is down. The output names the write levels that the backup still covers.
    #[arg(long, value_name = "NODE")]
    pub(crate) without: Vec<NodeId>,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Clone, Args)]
#[command(after_help = crate::cluster::restore::HELP)]
pub(crate) struct RestoreCluster {
    /// The configuration files of the nodes.
    #[arg(required_unless_present = "into", value_name = "CONFIG")]
    pub(crate) configs: Vec<PathBuf>,
    /// The folder with one backup folder per node, as given to `serve --backups`, or the URL of a bucket as in `backup_store`
    /// [default: the file's `backups` key, or `backups` next to the data directory].
    #[arg(long, value_name = "DIR|URL")]
    pub(crate) backups: Option<PathBuf>,
    /// The cluster whose backup to restore, if the bucket has backups of several.
    #[arg(long, value_name = "ID", value_parser = crate::bucket::parse_cluster)]
    pub(crate) cluster: Option<u64>,
    /// The backup to restore [default: the latest complete one that all of these nodes have].
    #[arg(long, value_name = "NUMBER")]
    pub(crate) backup: Option<u32>,
    /// Also restore a cluster backup that is INCOMPLETE. DATA LOSS: it may lack acknowledged writes.
    #[arg(long)]
    pub(crate) allow_incomplete: bool,
    #[command(flatten)]
    pub(crate) online: crate::cluster::restore::Online,
}

#[derive(Debug, Args)]
pub(crate) struct Init {
    /// The initial members and their addresses, such as n1=10.0.0.1:7101.
    #[arg(required = true, value_name = "NODE=HOST:PORT", value_parser = parse_member)]
    pub members: Vec<(NodeId, String)>,
    /// A member's zone, such as n1=eu/a. Replicas are spread over as many zones as possible; see `stormglass cluster zone --help`.
    #[arg(long = "zone", value_name = "NODE=ZONE", value_parser = parse_zone)]
    pub zones: Vec<(NodeId, String)>,
    /// Replication factor [default: 3, or the number of nodes if that is less].
    #[arg(long, value_name = "N")]
    pub replication: Option<usize>,
    /// Number of equal partitions of the ring; a power of two. Cannot be changed later.
    #[arg(long, value_name = "N", default_value_t = 64)]
    pub partitions: u32,
    /// How long to wait for the nodes to respond.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_duration)]
    pub timeout: Duration,
}

fn parse_member(text: &str) -> Result<(NodeId, String), String> {
    let (node, address) = text
        .split_once('=')
        .ok_or_else(|| format!("invalid member `{text}`: expected NODE=HOST:PORT, such as n1=127.0.0.1:7101"))?;
    Ok((node.parse().map_err(|error| format!("{error}"))?, address.to_string()))
}

fn parse_zone(text: &str) -> Result<(NodeId, String), String> {
    let (node, zone) = text
        .split_once('=')
        .ok_or_else(|| format!("invalid zone assignment `{text}`: expected NODE=ZONE, such as n1=eu/a"))?;
    Ok((node.parse().map_err(|error| format!("{error}"))?, parse_zone_name(zone)?))
}

/// An empty name puts the node in a zone of its own.
fn parse_zone_name(name: &str) -> Result<String, String> {
    if name.is_empty() || stormglass_node::ring::is_zone_name(name) {
        return Ok(name.to_string());
    }
    Err(format!("invalid zone `{name}`: expected DATACENTRE/ZONE, such as eu/a, or one name for both"))
}

#[derive(Debug, Args)]
#[command(after_help = "Example, with `node: n4` and `listen: 10.0.0.4:7101` in n4.yaml:\n  \
    stormglass serve --config n4.yaml &\n  \
    stormglass cluster add n4 10.0.0.4:7101\n\n\
    The node must be running under this name, and must not belong to another cluster. The command checks this before it \
    changes anything. Exit code 2: a different node, or a node of another cluster, is at that address; 3: no node \
    responds.")]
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
    after_help = "A node holds no data after `stormglass cluster add`. This command moves as little data as possible, a few partitions \
    at a time. The current replicas keep serving while a partition is streamed, and the new replica takes over once it \
    has all of it. The command shows progress and is safe to interrupt: the rebalance continues in the background, even \
    if nodes restart.\n\n\
    Examples:\n  \
    stormglass cluster rebalance --plan    # show what would move\n  \
    stormglass cluster rebalance           # start or resume\n  \
    stormglass cluster rebalance --pause   # start no new moves\n\n\
    Exit code 1: the rebalance was paused."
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
    after_help = "Adds the new node, moves the old node's partitions to it, and removes the old node. The data is streamed from the \
    other replicas, so the old node may be down. If the command is interrupted, the data keeps moving; repeat it to \
    follow the progress and remove the old node.\n\n\
    Example, with `node: n6` and `listen: 10.0.0.6:7101` in n6.yaml:\n  \
    stormglass serve --config n6.yaml &\n  \
    stormglass cluster replace n2 n6 10.0.0.6:7101"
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
pub(crate) struct AcceptLoss {
    /// The node's name.
    #[arg(value_name = "NODE")]
    pub(crate) member: NodeId,
    /// Only say what would be discarded.
    #[arg(long)]
    pub(crate) dry_run: bool,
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
pub(crate) struct Recover {
    /// Check that this node may recover, say what it would discard, and change nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Rejoin {
    /// The id of the recovered cluster.
    #[arg(value_name = "CLUSTER", value_parser = parse_cluster_id)]
    pub(crate) cluster: u64,
    /// List the metadata changes that rejoining would discard, and change nothing.
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Rejoin although this node has metadata changes that the cluster lacks. DATA LOSS: also the keyspaces that they created.
    #[arg(long, conflicts_with = "dry_run")]
    pub(crate) discard_changes: bool,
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
