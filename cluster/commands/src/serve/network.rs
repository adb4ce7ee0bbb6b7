//! Builds the real `World` of a node.
//! This is the only place that sets its identity, listen address and connection logging.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::time::{Duration, Instant};

use engine::world::World;
use engine::world::real::RealWorld;
use parking_lot::Mutex;
use stormglass_node::config::ServeConfig;
use stormglass_node::world::real::{Ending, Guard, NetworkEvent, RealClusterWorld, TcpNetwork, TcpSettings};
use stormglass_node::world::{NodeId, Peer};
use stormglass_server::security::NodeSecurity;

use crate::error::Failed;

/// How long a node waits for its own name. In Kubernetes, a pod's name enters DNS after the pod has started.
const NAME_TIMEOUT: Duration = Duration::from_secs(120);
const NAME_POLL: Duration = Duration::from_millis(500);

const REFUSAL_LOG_INTERVAL: Duration = Duration::from_secs(60);

/// Resolves the address to listen on. For a name, waits until it resolves to an address of this machine.
pub(super) async fn own_address(address: &str) -> Result<SocketAddr, Failed> {
    if let Ok(socket) = address.parse() {
        return Ok(socket);
    }
    let started = Instant::now();
    let mut is_logged = false;
    loop {
        let reason = match tokio::net::lookup_host(address).await.map(Vec::from_iter) {
            Ok(resolved) => match resolved.iter().find(|socket| is_local(socket.ip())) {
                Some(socket) => return Ok(*socket),
                None => format!("it resolves to {resolved:?}, which is not on this machine"),
            },
            Err(error) => error.to_string(),
        };
        let problem = format!("cannot listen on {address}: {reason}");
        if started.elapsed() >= NAME_TIMEOUT {
            return Err(Failed::environment(problem));
        }
        if !std::mem::replace(&mut is_logged, true) {
            tracing::warn!(
                "{problem}; waiting for the name for two minutes. With `listen`, a node does not need its own name"
            );
        }
        tokio::time::sleep(NAME_POLL).await;
    }
}

/// Whether a socket can be bound to this address.
pub(super) fn is_local(ip: IpAddr) -> bool {
    UdpSocket::bind((ip, 0)).is_ok()
}

/// A node's world: listens on `address`, and knows its peers.
pub(crate) async fn listen(
    file: &ServeConfig,
    (socket, connections_max): (SocketAddr, usize),
    security: Option<Arc<NodeSecurity>>,
) -> Result<RealClusterWorld, Failed> {
    let world = RealWorld::new();
    let refused = |error: std::io::Error| Failed::environment(format!("cannot listen on {socket}: {error}"));
    // Membership changes, so the node checks the sender of each message instead of each connection.
    let mut settings = TcpSettings::new(0, world.rng("reconnect"));
    settings.hears_strangers = true;
    settings.connections_max = connections_max;
    settings.inbox_bytes_max = file.request_memory_bytes() / 16;
    // Admitted requests and their replies fit.
    settings.queue.bytes_max = (file.request_memory_bytes() / 4).max(settings.queue.bytes_max);
    settings.queue.frames_max *= 4;
    let log = EndingLog::default();
    settings.on_event = Some(Arc::new(move |event| log.record(event)));
    let guard = security.map(|security| security as Arc<dyn Guard>);
    let network = TcpNetwork::listen_guarded(file.node.node, socket, file.node.nodes.clone(), settings, guard)
        .await
        .map_err(refused)?;
    Ok(RealClusterWorld::new(world, network))
}

/// Logs why a connection ended, except for a normal close or an I/O error.
#[derive(Default)]
struct EndingLog {
    /// When a refusal for lack of room was last logged. They come in floods.
    last_refusal: Mutex<Option<Instant>>,
    /// The same for each node. A link keeps dialling, also if another node has taken the address of a removed one.
    last_of_node: Mutex<BTreeMap<NodeId, (String, Instant)>>,
}

impl EndingLog {
    fn record(&self, event: &NetworkEvent) {
        // A stranger's failure to authenticate is in the audit log, which limits its rate.
        let is_distrusted_node = matches!(event.peer, Some(Peer::Node(_))) && event.ending.is_unauthenticated();
        if matches!(event.ending, Ending::TooManyConnections) {
            let mut last = self.last_refusal.lock();
            if last.is_none_or(|last| last.elapsed() >= REFUSAL_LOG_INTERVAL) {
                *last = Some(Instant::now());
                tracing::warn!("{event}; this is logged once a minute");
            }
        } else if is_distrusted_node || !matches!(event.ending, Ending::Closed | Ending::InputOutput(_)) {
            let text = event.to_string();
            if let Some(Peer::Node(node)) = event.peer {
                let mut all = self.last_of_node.lock();
                if all.get(&node).is_some_and(|(last, at)| *last == text && at.elapsed() < REFUSAL_LOG_INTERVAL) {
                    return;
                }
                all.insert(node, (text.clone(), Instant::now()));
            }
            tracing::warn!("{text}");
        }
    }
}
