//! Starts a simulated node.
//! It bootstraps a cluster, or joins one.

use std::collections::BTreeMap;

use cluster::config::NodeConfig;
use cluster::metadata::CLUSTER_VERSION;
use cluster::node::{Node, StartError};
use cluster::world::NodeId;
use stormglass_runtime::NodeWorld;

use crate::scenario::Scenario;

/// How a node discovers its cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Membership {
    /// The configured nodes bootstrap a cluster in these zones, at this cluster version.
    Bootstrap { zones: BTreeMap<NodeId, String>, version: u32 },
    /// The node is added to an existing cluster.
    Join,
}

impl Membership {
    /// That of the nodes which a scenario starts with.
    pub(crate) fn of_founders(scenario: &Scenario) -> Self {
        let version = scenario.version.as_ref().map_or(CLUSTER_VERSION, |version| version.start);
        Self::Bootstrap { zones: scenario.zones.clone(), version }
    }

    /// That of the founders of a cluster without zones, at the latest version.
    pub(crate) fn of_plain_founders() -> Self {
        Self::Bootstrap { zones: BTreeMap::new(), version: CLUSTER_VERSION }
    }

    /// Opens a node in the process of `world`.
    pub(crate) async fn start(self, world: NodeWorld, config: NodeConfig) -> Result<Node, StartError> {
        match self {
            Self::Bootstrap { zones, version } => Node::start_at_version(world, config, zones, version).await,
            Self::Join => Node::start_in_group(world, config, None).await,
        }
    }
}
