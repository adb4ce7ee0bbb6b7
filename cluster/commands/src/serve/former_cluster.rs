//! Keeps a member that has lost its disk from bootstrapping a second cluster, by asking the nodes of its file whether they know it.
//!
//! It asks as a client, which works with every release. Messages between nodes would be answered at the member's recorded address.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_node::config::ServeConfig;
use stormglass_node::node::Node;
use stormglass_node::world::NodeId;
use stormglass_server::members::{members, status_of};
use tokio::task::JoinSet;

use crate::connection::connect;

const TIMEOUT: Duration = Duration::from_secs(2);
const INTERVAL: Duration = Duration::from_secs(1);

/// `cluster add` prevents this state, but the cluster may have grown under an earlier version, or the key may have been removed.
pub(super) fn warn_if_unpinned(node: &Node, config: &ServeConfig) {
    let view = node.group().view();
    let own = config.node.node;
    if config.cluster.is_none() && config.initial_members.keys().eq([&own]) && view.status.disks.len() > 1 {
        tracing::warn!(
            "the configuration of {own} lists only itself, so on an empty disk it would start a second cluster; add \
             `cluster: {:016x}` to it",
            view.status.cluster
        );
    }
}

/// Returns once the node has a cluster, or has been told of one.
pub(super) async fn search(node: &Node, own: NodeId, listed: &BTreeMap<NodeId, String>) {
    while node.group().placement().epoch() == 0 {
        let others = listed.iter().filter(|(other, _)| **other != own);
        let mut asked =
            JoinSet::from_iter(others.map(|(_, address)| tokio::time::timeout(TIMEOUT, ask(own, address.clone()))));
        while let Some(answer) = asked.join_next().await {
            if let Ok(Ok(Some((witness, cluster)))) = answer {
                return node.group().deliver_membership_notice(witness, cluster);
            }
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

/// The node at `address` and its cluster, if that has a member named `own`.
async fn ask(own: NodeId, address: String) -> Option<(NodeId, u64)> {
    let client = connect(&address).await.ok()?;
    let status = status_of(&client, TIMEOUT).await.ok().filter(|status| status.cluster != 0)?;
    members(&client, TIMEOUT).await.ok()?.contains_key(&own).then_some((status.node, status.cluster))
}
