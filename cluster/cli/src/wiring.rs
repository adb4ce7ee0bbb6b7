//! Builds the real `World` for a node or a client.
//! This is the only place that sets identity, listen address and connection logging.

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::world::World;
use engine::world::real::RealWorld;
use stormglass_node::config::NodeConfig;
use stormglass_node::world::real::{Ending, NetworkEvent, RealClusterWorld, TcpNetwork, TcpSettings};
use stormglass_node::world::{ClientId, NodeId};

use crate::log::Log;
use crate::output::Failed;

/// A node's world: listens where the configuration says, and knows its peers.
pub(crate) async fn listen(config: &NodeConfig, log: &Log) -> Result<RealClusterWorld, Failed> {
    let world = RealWorld::new();
    let address = &config.nodes[&config.node];
    let refused = |error: std::io::Error| Failed::environment(format!("cannot listen on {address}: {error}"));
    let mut resolved = tokio::net::lookup_host(address).await.map_err(refused)?;
    let socket =
        resolved.next().ok_or_else(|| Failed::environment(format!("{address} does not resolve to an address")))?;
    // Membership changes, so the node checks the sender of each message instead of each connection.
    let mut settings = TcpSettings::new(0, world.rng("reconnect"));
    settings.hears_strangers = true;
    let log = log.clone();
    settings.on_event = Some(Arc::new(move |event| tell(event, &log)));
    let network = TcpNetwork::listen(config.node, socket, config.nodes.clone(), settings).await.map_err(refused)?;
    Ok(RealClusterWorld::new(world, network))
}

/// A client's world, connected to whichever node answers at `address`.
pub(crate) async fn dial(address: &str) -> Result<(RealClusterWorld, NodeId), Failed> {
    if !address.contains(':') {
        let reason = format!("`{address}` is not the address of a node: write HOST:PORT, as in 127.0.0.1:7101");
        return Err(Failed::usage(reason));
    }
    let world = RealWorld::new();
    let identity = ClientId(world.rng("client").next_u64());
    let settings = TcpSettings::new(0, world.rng("reconnect"));
    let network = TcpNetwork::client(identity, BTreeMap::new(), settings);
    let node = network
        .dial(address)
        .await
        .map_err(|error| Failed::environment(format!("no node answers at {address}: {error}")))?;
    Ok((RealClusterWorld::new(world, network), node))
}

/// Logs why a connection ended, except for a normal close or an I/O error.
fn tell(event: &NetworkEvent, log: &Log) {
    if !matches!(event.ending, Ending::Closed | Ending::InputOutput(_)) {
        log.warn(&event.to_string());
    }
}
