//! An outbound link to a node: a send queue, and a task that maintains its connection. Control and background have their own.
//!
//! ```text
//!   first send ──▶ task: wait for a frame ──▶ dial, greet ──▶ drop stale frames ──▶ run the connection
//!                    ▲                             │ failed                            │ ended
//!                    └──────── back off 50 ms, doubling to 2 s, with jitter ◀──────────┘
//! ```
//!
//! A link connects only when it has a frame to send. The backoff resets only after a long-lived connection, so that a peer that
//! disconnects right after the handshake is not redialled in a tight loop. Jitter keeps the peers of a restarted node from all
//! reconnecting at once (AWS, "Exponential Backoff And Jitter").

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use stormglass_world::send_queue::CONNECTIONS;
use stormglass_world::{NodeId, Peer, Rng};
use tokio::time::{Instant, sleep, timeout};

use super::close_reason::Ending;
use super::connection;
use super::guard::Channel;
use super::network::Shared;
use super::queue::{Queue, QueueStatistics, locked};

/// The statistics of one link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkStatistics {
    /// The configured `host:port`.
    pub address: String,
    /// Whether a connection is currently established.
    pub connected: bool,
    /// Connections that were established, since the start.
    pub connections: u64,
    /// Attempts that failed, since the start.
    pub attempts_failed: u64,
    /// Why the last connection or attempt ended; `None` while connected.
    pub last_ending: Option<Ending>,
    /// The send queue's statistics.
    pub queue: QueueStatistics,
}

/// The outbound link to one node.
pub(super) struct Link {
    pub(super) node: NodeId,
    pub(super) address: String,
    pub(super) queue: Queue,
    /// Whether its task has been spawned.
    pub(super) started: AtomicBool,
    connected: AtomicBool,
    connections: AtomicU64,
    attempts_failed: AtomicU64,
    last_ending: Mutex<Option<Ending>>,
}

impl Link {
    pub(super) fn new(node: NodeId, address: String, shared: &Shared) -> Self {
        Self {
            node,
            address,
            queue: shared.new_queue(),
            started: AtomicBool::new(false),
            connected: AtomicBool::new(false),
            connections: AtomicU64::new(0),
            attempts_failed: AtomicU64::new(0),
            last_ending: Mutex::new(None),
        }
    }

    fn statistics(&self) -> LinkStatistics {
        LinkStatistics {
            address: self.address.clone(),
            connected: self.connected.load(Ordering::Relaxed),
            connections: self.connections.load(Ordering::Relaxed),
            attempts_failed: self.attempts_failed.load(Ordering::Relaxed),
            last_ending: locked(&self.last_ending).clone(),
            queue: self.queue.statistics(),
        }
    }

    /// Maintains a connection until the node's address changes. `greeted` is an established connection to use first.
    pub(super) async fn run(self: Arc<Self>, shared: Arc<Shared>, greeted: Option<Channel>) {
        let mut backoff = Backoff::new(&shared, self.node);
        let mut next = greeted;
        loop {
            let began = Instant::now();
            let ending = match next.take() {
                Some(channel) => self.run_connection(channel, &shared).await,
                None => {
                    self.queue.wait().await;
                    if self.queue.is_closed() {
                        return;
                    }
                    match dial(&self.address, Some(self.node), &shared).await {
                        Ok((channel, _)) => self.run_connection(channel, &shared).await,
                        Err(ending) => {
                            self.attempts_failed.fetch_add(1, Ordering::Relaxed);
                            ending
                        }
                    }
                }
            };
            shared.tell(&self.address, Some(Peer::Node(self.node)), &ending);
            *locked(&self.last_ending) = Some(ending);
            sleep(backoff.next(began.elapsed())).await;
        }
    }

    async fn run_connection(&self, channel: Channel, shared: &Shared) -> Ending {
        self.queue.drop_stale();
        *locked(&self.last_ending) = None;
        self.connections.fetch_add(1, Ordering::Relaxed);
        self.connected.store(true, Ordering::Relaxed);
        let ending = connection::run(channel, &self.queue, shared).await;
        self.connected.store(false, Ordering::Relaxed);
        ending
    }
}

/// The links to one node, by `Lane::connection`.
pub(super) type Links = [Arc<Link>; CONNECTIONS];

/// Their statistics, as if they were one.
pub(super) fn statistics(links: &Links) -> LinkStatistics {
    let all = links.each_ref().map(|link| link.statistics());
    let connected = all.iter().any(|link| link.connected);
    LinkStatistics {
        address: links[0].address.clone(),
        connected,
        connections: all.iter().map(|link| link.connections).sum(),
        attempts_failed: all.iter().map(|link| link.attempts_failed).sum(),
        last_ending: all.iter().find_map(|link| link.last_ending.clone()).filter(|_| !connected),
        queue: all.into_iter().map(|link| link.queue).sum(),
    }
}

/// Connects and performs the handshake. Returns the connection and the node that answered, which must match `expected` if
/// that is given.
pub(super) async fn dial(
    address: &str,
    expected: Option<NodeId>,
    shared: &Shared,
) -> Result<(Channel, NodeId), Ending> {
    let handshake = shared.handshake();
    let channel = match &shared.guard {
        None => Channel::plain(handshake.open(address).await?, handshake).await?,
        Some(guard) => {
            let connecting = timeout(2 * handshake.timeout, guard.connect(address, handshake));
            connecting.await.map_err(|_| Ending::HandshakeTimeout)??
        }
    };
    match (channel.peer, expected) {
        (Peer::Node(node), None) => Ok((channel, node)),
        (Peer::Node(node), Some(expected)) if node == expected => Ok((channel, node)),
        (found, Some(expected)) => Err(Ending::UnexpectedIdentity { expected: Peer::Node(expected), found }),
        // Clients never accept connections.
        (Peer::Client(_), None) => Err(Ending::BadGreeting),
    }
}

/// Exponential reconnect backoff with jitter.
struct Backoff {
    least: Duration,
    most: Duration,
    current: Duration,
    jitter: Rng,
}

impl Backoff {
    fn new(shared: &Shared, node: NodeId) -> Self {
        let (least, most) = (shared.settings.backoff_least, shared.settings.backoff_most);
        Self { least, most, current: least, jitter: shared.settings.jitter.fork(&node.to_string()) }
    }

    /// The wait after an attempt or connection that lasted `lasted`: between half and all of the current backoff.
    fn next(&mut self, lasted: Duration) -> Duration {
        if lasted > self.most {
            self.current = self.least;
        }
        let half_micros = self.current.as_micros() as u64 / 2;
        self.current = (self.current * 2).min(self.most);
        Duration::from_micros(half_micros + self.jitter.below(half_micros + 1))
    }
}
