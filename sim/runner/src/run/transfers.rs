//! Waits for rebuilds and hand-overs after the faults, and does what the manual tells an operator to do when they are blocked.
//!
//! ```text
//!   a rebuild asks for it                       `accept-loss`, but only in a run that has lost or damaged a disk
//!   a corrupt block and a new disk block it     `scrub --accept-loss`: each of the two needs the other as a source
//!   the only replica has a corrupt block        the same
//!   a corrupt node that does not start blocks   its data directory is moved away, and it is rebuilt
//! ```

use std::time::Duration;

use cluster::maintenance::MaintenanceTask;
use cluster::metadata::{Command, GroupStatus, Request};
use cluster::outcome::ErrorCode;
use cluster::world::NodeId;

use super::nodes::{Cluster, LOOK_MICROS};
use crate::check::ledger::Cause;
use crate::world::Simulator;

/// A transfer that has made no progress for this long is blocked.
const STANDSTILL_MICROS: u64 = 10_000_000;

/// How long the rebuild of a corrupt node may take.
const REBUILD_MICROS: u64 = 60_000_000;

/// Why transfers did not end.
pub(super) enum Blocked {
    /// Faults destroyed the metadata of half the voters or more, so only `cluster recover` could bring the group back.
    GroupLost,
    /// Transfers that should have finished did not.
    Stuck(String),
}

/// Runs `accept-loss` for every node whose transfer asks for it. In a run that damages no disk, asking is a bug.
pub(super) async fn accept_losses(cluster: &Cluster) {
    for (node, machine) in cluster.machines() {
        if cluster.may_lose_disks && machine.asks_to_accept_loss() {
            cluster.operate(Request::Change(Command::AcceptLoss { node: *node }), Duration::from_secs(1)).await;
        }
    }
}

/// Waits until all rebuilds and hand-overs finish. Returns the corrupt nodes that had to be wiped and rebuilt to unblock them.
pub(super) async fn finish(
    simulator: &Simulator,
    cluster: &Cluster,
    deadline_micros: u64,
) -> Result<Vec<NodeId>, Blocked> {
    await_confirmations(simulator, cluster).await;
    let Err(reason) = wait(simulator, cluster, deadline_micros).await else { return Ok(Vec::new()) };
    let corrupt: Vec<NodeId> = cluster.nodes().filter(|node| is_corrupt(cluster, *node)).collect();
    if is_group_lost(cluster, &corrupt) {
        return Err(Blocked::GroupLost);
    }
    if corrupt.is_empty() {
        if !give_up_corrupt_blocks(cluster).await {
            return Err(Blocked::Stuck(reason));
        }
        let deadline_micros = simulator.now_micros() + REBUILD_MICROS;
        return wait(simulator, cluster, deadline_micros).await.map(|()| Vec::new()).map_err(Blocked::Stuck);
    }
    for node in corrupt.iter().copied() {
        cluster.ledger.destroy(cluster, node, Cause::Operator, || {
            cluster.power_loss(node);
            cluster.member(node).machine.disk().replace(None);
        });
        cluster.member(node).start();
    }
    let deadline_micros = simulator.now_micros() + REBUILD_MICROS;
    cluster.wait_until_started(simulator, deadline_micros).await;
    wait(simulator, cluster, deadline_micros).await.map(|()| corrupt).map_err(Blocked::Stuck)
}

/// Whether half of the voters or more have lost their metadata. Without a leader, a voter that is still being rebuilt counts as lost:
/// the change that gives it its vote back needs a majority of the others. During a membership change, the former voters count as well.
fn is_group_lost(cluster: &Cluster, corrupt: &[NodeId]) -> bool {
    let newest =
        cluster.nodes().filter_map(|node| status(cluster, node)).max_by_key(|status| (status.term, status.last));
    let outgoing = newest.as_ref().and_then(|it| Some(cluster.member(it.node).serving()?.group().outgoing_voters()));
    let (voters, placement) = (newest.map(|status| status.voters).unwrap_or_default(), cluster.placement());
    let is_new = |it: GroupStatus| {
        it.cluster == 0 || (cluster.metadata_leader().is_none() && placement.is_filling(it.node, it.disk))
    };
    let lost = Vec::from_iter(
        cluster.nodes().filter(|node| corrupt.contains(node) || status(cluster, *node).is_some_and(is_new)),
    );
    let lacks_majority =
        |voters: &[NodeId]| voters.iter().filter(|voter| lost.contains(voter)).count() * 2 >= voters.len();
    // A group must survive the loss of one disk, whatever its voters are.
    (lost.len() >= 2 || !corrupt.is_empty())
        && (lacks_majority(&voters) || outgoing.is_some_and(|voters| !voters.is_empty() && lacks_majority(&voters)))
}

/// An old copy of a disk looks like a healthy member until the group rejects it. Only then does its rebuild begin.
async fn await_confirmations(simulator: &Simulator, cluster: &Cluster) {
    let is_unconfirmed = |node: &NodeId| cluster.member(*node).serving().is_some_and(|node| !node.is_disk_confirmed());
    let deadline_micros = simulator.now_micros() + STANDSTILL_MICROS;
    while cluster.placement().members().iter().any(is_unconfirmed) && simulator.now_micros() < deadline_micros {
        simulator.sleep_micros(LOOK_MICROS).await;
    }
}

/// Runs `scrub --accept-loss` on the damaged nodes if no other node can heal them: the workload's or the default keyspace has one
/// replica, or another node has lost its disk. Returns whether that removed a corrupt block.
async fn give_up_corrupt_blocks(cluster: &Cluster) -> bool {
    let placement = cluster.placement();
    let is_rebuilding = |node: NodeId| status(cluster, node).is_some_and(|it| placement.is_filling(node, it.disk));
    // A block can span partitions of the default keyspace even if that has no rows.
    let has_one_replica = placement.replication() == 1 || cluster.newest().is_some_and(|it| it.replication() == 1);
    let mut has_removed = false;
    for node in cluster.ledger.damaged_nodes() {
        if (has_one_replica || cluster.nodes().any(|other| other != node && is_rebuilding(other)))
            && let Some(serving) = cluster.member(node).serving()
        {
            let mut client = serving.requester();
            let scrub = client.maintain(MaintenanceTask::ScrubAcceptingLoss, Duration::from_secs(1));
            let report = cluster.unless_it_dies(scrub, Duration::from_micros(REBUILD_MICROS)).await;
            has_removed |= matches!(report, Some(Ok(report)) if report.blocks_healed > 0);
        }
    }
    has_removed
}

fn status(cluster: &Cluster, node: NodeId) -> Option<GroupStatus> {
    Some(cluster.member(node).serving()?.group().view().status.clone())
}

/// Whether a node refuses to start, or has left the metadata group, because of a corrupt file.
fn is_corrupt(cluster: &Cluster, node: NodeId) -> bool {
    let cannot_start = cluster.member(node).lock().is_corrupt;
    let stopped = || ErrorCode::of_reason(&status(cluster, node)?.stopped?);
    cluster.may_lose_disks && (cannot_start || stopped() == Some(ErrorCode::CorruptData))
}

/// A transfer that makes progress may pass the deadline: over a slow link many partitions take minutes.
async fn wait(simulator: &Simulator, cluster: &Cluster, deadline_micros: u64) -> Result<(), String> {
    let (mut before, mut went_on_micros) = (Vec::new(), 0);
    loop {
        accept_losses(cluster).await;
        let (unfinished, now_micros) = (unfinished(cluster), simulator.now_micros());
        if unfinished.is_empty() {
            return Ok(());
        }
        let stands_still = now_micros >= went_on_micros + STANDSTILL_MICROS || now_micros >= 10 * deadline_micros;
        if now_micros >= deadline_micros && stands_still {
            let nodes: Vec<String> = cluster.nodes().map(|node| cluster.member(node).describe(node)).collect();
            return Err(format!("{} ({})", unfinished.join("; "), nodes.join(", ")));
        }
        if unfinished != before {
            (before, went_on_micros) = (unfinished, now_micros);
        }
        simulator.sleep_micros(LOOK_MICROS).await;
    }
}

fn unfinished(cluster: &Cluster) -> Vec<String> {
    let serving = cluster.machines().iter().filter_map(|(node, machine)| Some((node, machine.serving()?)));
    let filling = serving.filter_map(|(node, serving)| match (serving.filling(), serving.group()) {
        (Some(progress), _) => Some(format!("the rebuild of {node} did not finish: {progress}")),
        (None, group) if group.placement().epoch() == 0 => {
            // Its request may be at the end of a backlog, which a slow voter takes minutes to store.
            let applied = cluster.nodes().filter_map(|node| status(cluster, node)).map(|status| status.applied).max();
            Some(format!("{node} was not readmitted with its new disk by entry {}", applied.unwrap_or(0)))
        }
        // A disk that was away starts with its old placement, in which it has nothing to do.
        (None, group) if !is_serving_disk(cluster, *node, group.view().status.disk) => {
            Some(format!("the rebuild of {node} has not begun"))
        }
        _ => None,
    });
    let pending = cluster.newest().map(|newest| newest.pending_sources()).unwrap_or_default();
    let pending =
        pending.iter().map(|(node, partitions)| format!("{node} has not handed over {} partitions", partitions.len()));
    let awaited = cluster.nodes().filter(|node| cluster.member(*node).lock().is_corrupt && receives(cluster, *node));
    let awaited = awaited.map(|node| format!("partitions are moving to {node}, which does not start"));
    filling.chain(pending).chain(awaited).collect()
}

/// Whether some partition is moving to a node.
fn receives(cluster: &Cluster, node: NodeId) -> bool {
    let placement = cluster.placement();
    let is_new = |partition| {
        placement.next_replicas(partition).contains(&node) && !placement.replicas(partition).contains(&node)
    };
    placement.all().any(is_new)
}

/// Whether the newest placement neither expects another disk in a node nor waits for the rebuild of this one.
fn is_serving_disk(cluster: &Cluster, node: NodeId, disk: u64) -> bool {
    let placement = cluster.placement();
    let new = placement.new_disks().get(&node).filter(|_| placement.members().contains(&node));
    new.is_none_or(|new| new.disk == disk && new.instead_of == 0)
}
