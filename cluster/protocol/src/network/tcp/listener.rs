//! Inbound connections.
//!
//! ```text
//!   accept ─▶ over the limit? ─▶ greet ─▶ unknown node?    ──▶ node:    its frames go to the inbox
//!                │                 │      too many clients? ─▶ client:  the same, plus a queue for replies
//!                ▼                 ▼               ▼
//!             closed, counted, reported
//! ```
//!
//! Replies to a client use its most recent connection. Frames to a node always use this node's outbound connection instead, so that
//! the side that depends on a connection is the one that detects when it is half-open.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use stormglass_world::{ClientId, NodeId, Peer};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::close_reason::Ending;
use super::connection;
use super::guard::{Channel, Pending};
use super::network::Shared;
use super::queue::{Queue, locked};
use super::unauthenticated::Unauthenticated;

/// One in this many connection slots is reserved, so that clients cannot lock out other nodes.
const RESERVED: usize = 8;

/// How much a connection to a guarded node may send before it has authenticated. A long certificate chain fits.
const HANDSHAKE_BYTES_MAX: usize = 32 << 10;

/// Delay after a failed accept, such as when file descriptors run out.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Where the replies to a client go.
pub(super) struct ClientRoute {
    /// Distinguishes this connection from later ones of the same client.
    serial: u64,
    pub(super) queue: Arc<Queue>,
}

/// The accept loop. It owns the connection tasks, which end with it.
pub(super) async fn accept(listener: TcpListener, shared: Arc<Shared>) {
    let most = shared.settings.connections_max.min(Semaphore::MAX_PERMITS);
    // A reserved slot stands for all connections of a node.
    let of_other_lanes = most / RESERVED * (stormglass_world::send_queue::CONNECTIONS - 1);
    let room = Arc::new(Semaphore::new((most + of_other_lanes).min(Semaphore::MAX_PERMITS)));
    // The remaining slots are for nodes and for handshakes in progress.
    let clients = Arc::new(Semaphore::new(most - most / RESERVED));
    let mut connections = JoinSet::new();
    let mut unauthenticated = Unauthenticated::new(shared.settings.handshake_timeout, HANDSHAKE_BYTES_MAX);
    loop {
        let accepted = tokio::select! {
            biased;
            Some(_) = connections.join_next() => continue,
            accepted = listener.accept() => accepted,
        };
        let (stream, address) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                // Out of file descriptors, or the connection was aborted before it was accepted.
                shared.tell("the listener", None, &error.into());
                sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        let Ok(place) = Arc::clone(&room).try_acquire_owned() else {
            shared.tell(&address.to_string(), None, &Ending::TooManyConnections);
            continue;
        };
        connection::prepare(&stream);
        let handshake = shared.handshake();
        let opening: Pending<'static, _> = match shared.guard.clone() {
            None => Box::pin(Channel::plain(stream, handshake)),
            Some(guard) => {
                let (stream, slot) = unauthenticated.enter(stream).await;
                Box::pin(async move {
                    tokio::select! {
                        biased;
                        channel = guard.accept(stream, handshake) => channel.inspect(|_| slot.authenticate()),
                        () = slot.expired() => Err(Ending::HandshakeTimeout),
                    }
                })
            }
        };
        let (shared, clients) = (Arc::clone(&shared), Arc::clone(&clients));
        connections.spawn(async move {
            let (peer, ending) = match opening.await {
                Ok(channel) => (Some(channel.peer), serve(channel, &shared, &clients).await),
                Err(ending) => (None, ending),
            };
            shared.tell(&address.to_string(), peer, &ending);
            drop(place);
        });
    }
}

/// Runs one connection, and returns why it ended.
async fn serve(channel: Channel, shared: &Shared, clients: &Semaphore) -> Ending {
    shared.inbound.fetch_add(1, Ordering::Relaxed);
    let ending = match channel.peer {
        Peer::Node(node) => serve_node(channel, node, shared).await,
        Peer::Client(client) => match clients.try_acquire() {
            Ok(_place) => serve_client(channel, client, shared).await,
            Err(_) => Ending::TooManyConnections,
        },
    };
    shared.inbound.fetch_sub(1, Ordering::Relaxed);
    ending
}

async fn serve_node(channel: Channel, node: NodeId, shared: &Shared) -> Ending {
    let peer = Peer::Node(node);
    if !shared.settings.hears_strangers && !locked(&shared.links).contains_key(&node) {
        return Ending::UnknownNode(peer);
    }
    let nothing = shared.new_queue();
    connection::run(channel, &nothing, shared).await
}

async fn serve_client(channel: Channel, client: ClientId, shared: &Shared) -> Ending {
    let serial = shared.next_serial.fetch_add(1, Ordering::Relaxed);
    let queue = Arc::new(shared.new_queue());
    let route = ClientRoute { serial, queue: Arc::clone(&queue) };
    if let Some(older) = locked(&shared.clients).insert(client, route) {
        older.queue.close();
    }
    let ending = connection::run(channel, &queue, shared).await;
    let mut clients = locked(&shared.clients);
    if clients.get(&client).is_some_and(|route| route.serial == serial) {
        clients.remove(&client);
    }
    ending
}
