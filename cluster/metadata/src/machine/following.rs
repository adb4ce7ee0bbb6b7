//! A replication factor that was never set follows the nodes that own partitions, up to three and never down.
//!
//! ```text
//!   n1 alone: 1 ─▶ add n2 n3, rebalance ─▶ they own partitions ─▶ target 3 ─▶ resized like any other change (`replication.rs`)
//! ```
//!
//! Members without partitions do not count, so adding a node moves nothing, and `cluster replace` keeps the factor.

use stormglass_world::probe;

use super::records::Keyspace;
use super::state::Metadata;
use super::succession::Cluster;
use crate::ring::DATA_KEYSPACE;

/// The lowest factor that has a majority without one node.
pub(super) const FOLLOWED_MAX: usize = 3;

impl Metadata {
    /// Whether a keyspace that is created with the default factor follows the nodes.
    pub(super) fn default_follows_nodes(&self) -> bool {
        self.table.get("cluster").is_some_and(|cluster: Cluster| cluster.follows_nodes)
    }

    /// The default factor once `owners` nodes own partitions.
    pub(super) fn default_factor_with(&self, owners: usize) -> usize {
        let now = self.plan().map_or(0, |plan| plan.replication);
        if self.default_follows_nodes() { now.max(owners.min(FOLLOWED_MAX)) } else { now }
    }

    /// Raises the targets of the factors that follow. Call after the owners may have changed.
    pub(super) fn follow_nodes(&mut self) {
        // A node that is receiving its first partitions owns none yet.
        let Some(plan) = self.plan().filter(|_| !self.has_step()).cloned() else { return };
        let catalog = self.keyspaces().clone();
        let named = catalog.names().filter_map(|name| catalog.get(name)).filter(|keyspace| keyspace.follows_nodes);
        let mut following: Vec<(u32, usize)> = named.map(|keyspace| (keyspace.id, keyspace.replication)).collect();
        if self.default_follows_nodes() {
            following.push((DATA_KEYSPACE, plan.replication));
        }
        if following.is_empty() {
            return;
        }
        let staying = plan.nodes.iter().filter(|node| self.member(**node).is_ok_and(|member| !member.is_draining));
        let wanted = staying.count().min(FOLLOWED_MAX);
        for (id, now) in following {
            if wanted > self.targets().get(&id).copied().unwrap_or(now) {
                probe("metadata: a replication factor follows the nodes");
                self.set_target(id, Some(wanted));
            }
        }
    }

    /// The operator has set the factor of a keyspace, or with the empty name that of the cluster.
    pub(super) fn stop_following(&mut self, name: &str) {
        if name.is_empty() {
            if let Some(mut cluster) = self.table.get::<Cluster>("cluster").filter(|cluster| cluster.follows_nodes) {
                cluster.follows_nodes = false;
                self.table.put("cluster".to_string(), &cluster);
            }
        } else if let Some(keyspace) = self.keyspaces().get(name).filter(|keyspace| keyspace.follows_nodes).cloned() {
            self.table.put(format!("keyspace/{name}"), &Keyspace { follows_nodes: false, ..keyspace });
        }
    }
}
