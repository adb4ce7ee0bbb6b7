//! The node, compiled for real disks and sockets. This package has no modules, and is not a stable API.
//!
//! The crate that starts a generic `Node` compiles nearly all of it. Starting it here does that once, for the program and for tests,
//! and in parallel with the commands.

#![doc(hidden)]

use std::pin::Pin;

use stormglass_node::config::NodeConfig;
use stormglass_node::node::{Node, StartError};
use stormglass_node::world::real::RealClusterWorld;

/// A node that is being opened. An `async fn` would be compiled in the crate that awaits it.
pub type Starting = Pin<Box<dyn Future<Output = Result<Node<RealClusterWorld>, StartError>> + Send>>;

/// Opens a node as its configuration says: it bootstraps a cluster with the listed members, or waits to be added to one.
pub fn start(world: RealClusterWorld, config: NodeConfig, cluster: Option<u64>) -> Starting {
    Box::pin(Node::start_as_configured(world, config, cluster))
}
