//! Makes a cluster backup when one is due, as `stormglass cluster backup` does.
//!
//! The leader of the metadata group runs this. It goes by the newest backup in its own folder, so the schedule survives restarts and
//! elections. Members that do not answer are left out: a cluster that has lost a node needs its backups most.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::{Either, select};
use stormglass_node::backup::back_up_cluster;
use stormglass_node::client::requester::Requester;
use stormglass_node::metadata::{Answer, Request};
use stormglass_node::node::Node;
use stormglass_node::outcome;
use stormglass_world::any::{AnyClusterWorld, BoxFuture};
use stormglass_world::{Clock, NodeId, World};

use super::error::Error;
use super::folder;

/// The timeout of one request.
const TIMEOUT: Duration = Duration::from_secs(5);

const CHECKPOINT_TIMEOUT: Duration = Duration::from_secs(120);

/// Makes the world of a client of the member at an address, or says why it cannot.
pub type Connect = Arc<dyn Fn(NodeId, String) -> BoxFuture<'static, Result<AnyClusterWorld, String>> + Send + Sync>;

pub(crate) async fn back_up_if_due(node: &Node, connect: &Connect, interval: Duration) -> Result<(), Error> {
    if !node.is_leader() {
        return Ok(());
    }
    let cluster = node.group().view().status.cluster;
    let newest = folder::list(node, cluster).await?.iter().rev().find_map(|backup| backup.state.created_micros());
    if !is_due(newest, node.world().clock().wall().micros, interval) {
        return Ok(());
    }
    let not_started = |failure: outcome::Error| Error::Cluster(format!("backup not started: {}", failure.message));
    let metadata = node.requester().topology(TIMEOUT, true).await.map_err(not_started)?;
    let mut clients = BTreeMap::new();
    let mut without = Vec::new();
    for (name, member) in metadata.members() {
        match reach(connect, cluster, name, member.address).await {
            Ok(client) => drop(clients.insert(name, client)),
            Err(reason) => {
                tracing::warn!("the scheduled backup leaves out {name}: {reason}");
                without.push(name);
            }
        }
    }
    let is_copying = AtomicBool::new(false);
    let progress = |_, _| is_copying.store(true, Ordering::Relaxed);
    let making = pin!(back_up_cluster(cluster, &mut clients, &without, TIMEOUT, progress));
    let made = match select(making, pin!(give_way(node, &is_copying))).await {
        Either::Left((made, _)) => made.map_err(not_started)?,
        Either::Right((outcome, _)) => return outcome,
    };
    let number = made.manifest.number;
    if let Some(defect) = made.manifest.defect() {
        let failed = made.nodes.iter().find(|(_, state)| !state.failure.is_empty());
        let reason = failed.map_or(defect, |(name, state)| format!("{name}: {}", state.failure));
        return Err(Error::Cluster(format!("backup {number} is incomplete: {reason}")));
    }
    tracing::info!("scheduled backup {number} is complete");
    if made.manifest.is_degraded() {
        tracing::warn!("backup {number} is degraded: most replicas of some partitions are down or being rebuilt");
    }
    if !without.is_empty() {
        made.manifest.coverage.iter().for_each(|coverage| tracing::warn!("backup {number}: {coverage}"));
    }
    Ok(())
}

/// Completes if the backup should be abandoned before its copy. Two backups that begin together can replace each other's checkpoints
/// for ever.
async fn give_way(node: &Node, is_copying: &AtomicBool) -> Result<(), Error> {
    let clock = node.world().clock();
    let deadline = clock.now() + CHECKPOINT_TIMEOUT;
    while !is_copying.load(Ordering::Relaxed) {
        if !node.is_leader() {
            tracing::info!("the scheduled backup is left to the next leader");
            return Ok(());
        }
        if clock.now() >= deadline {
            let reason = "the nodes did not finish their checkpoints; another backup may be starting";
            return Err(Error::Cluster(format!("backup not started: {reason}")));
        }
        clock.sleep_until(clock.now() + Duration::from_secs(1)).await;
    }
    std::future::pending().await
}

async fn reach(connect: &Connect, cluster: u64, node: NodeId, address: String) -> Result<Requester, String> {
    let mut client = Requester::new(connect(node, address).await?, node);
    match client.administer(Request::Status, TIMEOUT).await.map_err(|failure| failure.message)? {
        Answer::Status(status) if (status.cluster, status.node) == (cluster, node) => Ok(client),
        _ => Err("the node at its address is not that member".to_string()),
    }
}

/// A backup far in the future was made under a wrong clock, and must not stop the schedule.
fn is_due(newest_micros: Option<u64>, now_micros: u64, interval: Duration) -> bool {
    newest_micros.is_none_or(|newest| Duration::from_micros(newest.abs_diff(now_micros)) >= interval)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backup_is_due_at_first_after_the_interval_and_after_the_clock_is_set_back() {
        let due = [None, Some(90), Some(91), Some(101), Some(500)]
            .map(|newest| is_due(newest, 100, Duration::from_micros(10)));
        assert_eq!(due, [true, true, false, false, true]);
    }
}
