//! Builds the real `World` of a node.
//! This is the only place that sets its identity, listen address and connection logging.

use std::sync::Arc;

use engine::world::World;
use engine::world::real::RealWorld;
use stormglass_node::config::NodeConfig;
use stormglass_node::world::Peer;
use stormglass_node::world::real::{Ending, Guard, NetworkEvent, RealClusterWorld, TcpNetwork, TcpSettings};
use stormglass_server::security::NodeSecurity;

use crate::error::Failed;

/// A node's world: listens on `address`, and knows its peers.
pub(crate) async fn listen(
    config: &NodeConfig,
    address: &str,
    security: Option<Arc<NodeSecurity>>,
) -> Result<RealClusterWorld, Failed> {
    let world = RealWorld::new();
    let refused = |error: std::io::Error| Failed::environment(format!("cannot listen on {address}: {error}"));
    let mut resolved = tokio::net::lookup_host(address).await.map_err(refused)?;
    let socket =
        resolved.next().ok_or_else(|| Failed::environment(format!("{address} does not resolve to an address")))?;
    // Membership changes, so the node checks the sender of each message instead of each connection.
    let mut settings = TcpSettings::new(0, world.rng("reconnect"));
    settings.hears_strangers = true;
    settings.on_event = Some(Arc::new(log_ending));
    let guard = security.map(|security| security as Arc<dyn Guard>);
    let network = TcpNetwork::listen_guarded(config.node, socket, config.nodes.clone(), settings, guard)
        .await
        .map_err(refused)?;
    Ok(RealClusterWorld::new(world, network))
}

/// Logs why a connection ended, except for a normal close or an I/O error.
fn log_ending(event: &NetworkEvent) {
    // A stranger's failure to authenticate is in the audit log, which limits its rate.
    let is_distrusted_node = matches!(event.peer, Some(Peer::Node(_))) && event.ending.is_unauthenticated();
    if is_distrusted_node || !matches!(event.ending, Ending::Closed | Ending::InputOutput(_)) {
        tracing::warn!("{event}");
    }
}
