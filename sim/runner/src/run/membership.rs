//! Starts a simulated node.
//! It bootstraps a cluster, joins one, or has fixed members.

use std::collections::BTreeMap;

use cluster::config::NodeConfig;
use cluster::node::{Node, StartError};
use cluster::world::NodeId;
use stormglass_runtime::NodeWorld;

/// How a node discovers its cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Membership {
    /// Static membership.
    Fixed,
    /// The configured nodes bootstrap a cluster in these zones, and its metadata Raft group then manages placement.
    Bootstrap(BTreeMap<NodeId, String>),
    /// Like `Bootstrap`, at a cluster version from 2 to `metadata::CLUSTER_VERSION`. `Command::Rules` upgrades it, once every member has
    /// started; until then it is rejected. It may skip versions.
    BootstrapAt(BTreeMap<NodeId, String>, u32),
    /// The node is added to an existing cluster.
    Join,
}

impl Membership {
    /// Opens a node in the process of `world`.
    pub(crate) async fn start(self, world: NodeWorld, config: NodeConfig) -> Result<Node<NodeWorld>, StartError> {
        match self {
            Self::Fixed => Node::start(world, config).await,
            Self::Bootstrap(zones) => Node::start_in_zones(world, config, zones).await,
            Self::BootstrapAt(zones, version) => Node::start_at_version(world, config, zones, version).await,
            Self::Join => Node::start_in_group(world, config, None).await,
        }
    }
}
