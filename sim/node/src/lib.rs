//! The node, compiled for the simulator. This package has no modules, and is not a stable API.
//!
//! The crate that starts a generic `Node` compiles nearly all of it. Starting it here does that once, for the runner, its tests and
//! the benchmarks, and in parallel with them.

#![doc(hidden)]

use std::collections::BTreeMap;
use std::pin::Pin;

use stormglass_node::config::NodeConfig;
use stormglass_node::metadata::CLUSTER_VERSION;
use stormglass_node::node::{Node, StartError};
use stormglass_node::world::NodeId;
use stormglass_runtime::NodeWorld;

/// A node that is being opened. An `async fn` would be compiled in the crate that awaits it.
pub type Starting = Pin<Box<dyn Future<Output = Result<Node<NodeWorld>, StartError>> + Send>>;

/// How a node discovers its cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Membership {
    /// Static membership.
    Fixed,
    /// The configured nodes bootstrap a cluster in these zones, and its metadata Raft group then manages placement.
    Bootstrap(BTreeMap<NodeId, String>),
    /// Like `Bootstrap`, at cluster version 2, 3 or `metadata::CLUSTER_VERSION`. `Command::Rules` upgrades it, once every member has
    /// started; until then it is rejected. It may go from 2 straight to 4.
    BootstrapAt(BTreeMap<NodeId, String>, u32),
    /// The node is added to an existing cluster.
    Join,
}

impl Membership {
    /// Opens a node in the process of `world`.
    pub fn start(self, world: NodeWorld, config: NodeConfig) -> Starting {
        match self {
            Self::Fixed => Box::pin(Node::start(world, config)),
            Self::Bootstrap(zones) => Self::BootstrapAt(zones, CLUSTER_VERSION).start(world, config),
            Self::BootstrapAt(zones, version) => Box::pin(Node::start_at_version(world, config, zones, version)),
            Self::Join => Box::pin(Node::start_in_group(world, config, None)),
        }
    }
}
