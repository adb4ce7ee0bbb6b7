//! The network of a production process: framed TCP between identities.
//!
//! ```text
//!              send(node)    ──▶ Link (queue, outbound connection)          ──▶ that node
//!   protocols  send(client)  ──▶ the client's inbound connection            ──▶ that client
//!              send(self)    ──▶ inbox
//!              recv          ◀── inbox ◀── every connection, outbound or inbound
//! ```
//!
//! A pair of nodes uses up to three connections per direction; a client uses one for both. `send` never blocks or reports failure: a
//! full queue, a missing route or a broken connection drops the frame, and a counter shows it. TCP preserves order within a
//! connection, but callers must assume only datagram semantics.
//!
//! There is no compression. Without a [`Guard`], there is no encryption or authentication either.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use stormglass_world::network::Reservation;
use stormglass_world::{ClientId, Delivery, MAX_FRAME_BYTES, Network, NodeId, Peer, Rng};
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::task::JoinSet;

use super::close_reason::{Ending, EventHook, NetworkEvent};
use super::guard::{Channel, Guard, Handshake};
use super::handshake::Greeting;
use super::inbox::{Inbox, InboxSender, inbox};
use super::link::{self, Link, LinkStatistics, Links, dial};
use super::listener::{ClientRoute, accept};
use super::queue::{Queue, QueueLimits, QueueStatistics, locked};

/// The settings of a [`TcpNetwork`]. [`TcpSettings::new`] returns the defaults.
#[derive(Clone)]
pub struct TcpSettings {
    /// A hash of the cluster's name (see [`cluster_hash`]); 0 matches any cluster.
    pub cluster: u64,
    /// Whether to accept connections from unknown nodes, as dynamic membership requires.
    pub hears_strangers: bool,
    /// The source of reconnect jitter.
    pub jitter: Rng,
    /// The timeout for connecting, and again for the handshake. Default: 5 s.
    pub handshake_timeout: Duration,
    /// Maximum number of inbound connections. Default: 1,024.
    pub connections_max: usize,
    /// Send queue limits per connection. Default: 4,096 frames, 32 MiB, 3 s.
    pub queue: QueueLimits,
    /// Maximum number of frames in the inbox. Default: 4,096.
    pub inbox_frames_max: usize,
    /// The inbox's byte budget, for nodes and for clients each; at least [`MAX_FRAME_BYTES`]. Default: 32 MiB.
    pub inbox_bytes_max: usize,
    /// The initial reconnect backoff. Default: 50 ms.
    pub backoff_least: Duration,
    /// The maximum reconnect backoff. Default: 2 s.
    pub backoff_most: Duration,
    /// Called for every closed or refused connection.
    pub on_event: Option<EventHook>,
}

impl TcpSettings {
    /// The defaults, for one cluster.
    pub fn new(cluster: u64, jitter: Rng) -> Self {
        Self {
            cluster,
            hears_strangers: false,
            jitter,
            handshake_timeout: Duration::from_secs(5),
            connections_max: 1_024,
            queue: QueueLimits { frames_max: 4_096, bytes_max: 32 * 1024 * 1024, age_max: Duration::from_secs(3) },
            inbox_frames_max: 4_096,
            inbox_bytes_max: 32 * 1024 * 1024,
            backoff_least: Duration::from_millis(50),
            // A node with an empty disk listens for half a second before it bootstraps.
            backoff_most: Duration::from_millis(250),
            on_event: None,
        }
    }
}

/// Hashes a cluster name for the handshake. Never 0, which matches any cluster.
pub fn cluster_hash(name: &str) -> u64 {
    xxhash_rust::xxh3::xxh3_64(name.as_bytes()).max(1)
}

/// A network's statistics since it started.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NetworkStatistics {
    /// Every node that this process may send to.
    pub links: BTreeMap<NodeId, LinkStatistics>,
    /// Currently established inbound connections.
    pub inbound_connections: usize,
    /// Currently connected clients.
    pub clients_connected: usize,
    /// The queues to these clients, summed.
    pub client_queues: QueueStatistics,
    /// Ended and refused connections and failed attempts, by [`Ending::kind`].
    pub endings: BTreeMap<&'static str, u64>,
    /// Frames dropped because they had no route, were too long, or were sent to this node while its inbox was full.
    pub frames_unsent: u64,
}

/// What the tasks of one network share.
pub(super) struct Shared {
    pub(super) identity: Peer,
    pub(super) settings: TcpSettings,
    pub(super) guard: Option<Arc<dyn Guard>>,
    pub(super) inbox: InboxSender,
    pub(super) links: Mutex<BTreeMap<NodeId, Links>>,
    /// For each node, the link that `send_at` used last.
    side_links: Mutex<BTreeMap<NodeId, Links>>,
    pub(super) clients: Mutex<BTreeMap<ClientId, ClientRoute>>,
    pub(super) inbound: AtomicUsize,
    pub(super) next_serial: AtomicU64,
    endings: Mutex<BTreeMap<&'static str, u64>>,
    frames_unsent: AtomicU64,
    queue_losses: Arc<AtomicU64>,
}

impl Shared {
    pub(super) fn handshake(&self) -> Handshake {
        let greeting = Greeting { identity: self.identity, cluster: self.settings.cluster };
        Handshake { greeting, timeout: self.settings.handshake_timeout }
    }

    /// Counts an ended connection and calls the event hook.
    pub(super) fn tell(&self, address: &str, peer: Option<Peer>, ending: &Ending) {
        *locked(&self.endings).entry(ending.kind()).or_default() += 1;
        if let Some(hook) = &self.settings.on_event {
            hook(&NetworkEvent { address: address.to_string(), peer, ending: ending.clone() });
        }
    }

    pub(super) fn new_queue(&self) -> Queue {
        Queue::new(self.settings.queue, Arc::clone(&self.queue_losses))
    }

    fn new_links(&self, node: NodeId, address: &str) -> Links {
        std::array::from_fn(|_| Arc::new(Link::new(node, address.to_string(), self)))
    }

    /// The node's data link among `links`. One to another address is closed and replaced.
    fn link_at(&self, links: &Mutex<BTreeMap<NodeId, Links>>, node: NodeId, address: &str) -> Arc<Link> {
        let mut links = locked(links);
        let links = links.entry(node).or_insert_with(|| self.new_links(node, address));
        if links[0].address != address {
            for link in std::mem::replace(links, self.new_links(node, address)) {
                link.queue.close();
            }
        }
        Arc::clone(&links[0])
    }

    fn lose(&self) {
        self.frames_unsent.fetch_add(1, Ordering::Relaxed);
    }
}

/// A process's TCP endpoint. Clones share it, and dropping the last one closes it.
#[derive(Clone)]
pub struct TcpNetwork {
    end: Arc<End>,
}

/// Owns the tasks. None of them refers back to it, so dropping it aborts them.
struct End {
    shared: Arc<Shared>,
    inbox: Inbox,
    listening: Option<SocketAddr>,
    runtime: Handle,
    /// `None` once closed.
    tasks: Mutex<Option<JoinSet<()>>>,
}

impl TcpNetwork {
    /// Creates a node's endpoint, listening on `listen` (port 0 picks a free port, see [`Self::listening`]). `peers` maps nodes to
    /// `host:port`; an entry for this node is ignored. Must be called within a tokio runtime with I/O and time enabled.
    ///
    /// # Errors
    ///
    /// The address cannot be bound, for example because the port is in use or the address is not local.
    pub async fn listen(
        identity: NodeId,
        listen: SocketAddr,
        peers: BTreeMap<NodeId, String>,
        settings: TcpSettings,
    ) -> io::Result<Self> {
        Self::listen_guarded(identity, listen, peers, settings, None).await
    }

    /// Like [`Self::listen`], with a guard for all connections if one is given.
    ///
    /// # Errors
    ///
    /// The address cannot be bound.
    pub async fn listen_guarded(
        identity: NodeId,
        listen: SocketAddr,
        mut peers: BTreeMap<NodeId, String>,
        settings: TcpSettings,
        guard: Option<Arc<dyn Guard>>,
    ) -> io::Result<Self> {
        // Loopback needs no connection, and a peer that claims our id is not us.
        peers.remove(&identity);
        let listener = TcpListener::bind(listen).await?;
        let address = listener.local_addr()?;
        let network = Self::new(Peer::Node(identity), peers, settings, guard, Some(address));
        network.end.accept(listener);
        Ok(network)
    }

    /// Creates a client's endpoint, which connects on demand and does not listen. Must be called within a tokio runtime.
    pub fn client(identity: ClientId, targets: BTreeMap<NodeId, String>, settings: TcpSettings) -> Self {
        Self::client_guarded(identity, targets, settings, None)
    }

    /// Like [`Self::client`], with a guard for all connections if one is given.
    pub fn client_guarded(
        identity: ClientId,
        targets: BTreeMap<NodeId, String>,
        settings: TcpSettings,
        guard: Option<Arc<dyn Guard>>,
    ) -> Self {
        Self::new(Peer::Client(identity), targets, settings, guard, None)
    }

    fn new(
        identity: Peer,
        targets: BTreeMap<NodeId, String>,
        settings: TcpSettings,
        guard: Option<Arc<dyn Guard>>,
        listening: Option<SocketAddr>,
    ) -> Self {
        let (inbox_sender, inbox) = inbox(settings.inbox_frames_max, settings.inbox_bytes_max);
        let shared = Shared {
            identity,
            settings,
            guard,
            inbox: inbox_sender,
            links: Mutex::default(),
            side_links: Mutex::default(),
            clients: Mutex::default(),
            inbound: AtomicUsize::new(0),
            next_serial: AtomicU64::new(0),
            endings: Mutex::default(),
            frames_unsent: AtomicU64::new(0),
            queue_losses: Arc::default(),
        };
        for (node, address) in targets {
            locked(&shared.links).insert(node, shared.new_links(node, &address));
        }
        let tasks = Mutex::new(Some(JoinSet::new()));
        let end = End { shared: Arc::new(shared), inbox, listening, runtime: Handle::current(), tasks };
        Self { end: Arc::new(end) }
    }

    /// Where this end listens, if it does.
    pub fn listening(&self) -> Option<SocketAddr> {
        self.end.listening
    }

    /// Connects to `address` (`host:port`) and returns the node that answers. That node's frames then use this address, unless it
    /// already has a link. Dial each node once: the node ends a client's earlier connection, with the requests in flight on it.
    ///
    /// # Errors
    ///
    /// The reason why the connection failed. No state is changed.
    pub async fn dial(&self, address: &str) -> Result<NodeId, Ending> {
        let shared = &self.end.shared;
        let (channel, node) = dial(address, None, shared).await?;
        let link = {
            let mut links = locked(&shared.links);
            let known = links.entry(node);
            Arc::clone(&known.or_insert_with(|| shared.new_links(node, address))[0])
        };
        self.end.start(&link, Some(channel));
        Ok(node)
    }

    /// This endpoint's statistics.
    pub fn statistics(&self) -> NetworkStatistics {
        let shared = &self.end.shared;
        let links = locked(&shared.links).iter().map(|(node, links)| (*node, link::statistics(links))).collect();
        let client_queues: Vec<_> = locked(&shared.clients).values().map(|route| route.queue.statistics()).collect();
        NetworkStatistics {
            links,
            inbound_connections: shared.inbound.load(Ordering::Relaxed),
            clients_connected: client_queues.len(),
            client_queues: client_queues.into_iter().sum(),
            endings: locked(&shared.endings).clone(),
            frames_unsent: shared.frames_unsent.load(Ordering::Relaxed),
        }
    }

    /// Closes the listener and all connections. The port is free when this returns. Queued frames and later sends are dropped.
    pub async fn close(&self) {
        let tasks = locked(&self.end.tasks).take();
        if let Some(mut tasks) = tasks {
            tasks.shutdown().await;
        }
    }
}

impl End {
    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        if let Some(tasks) = locked(&self.tasks).as_mut() {
            // Those of replaced links have ended.
            while tasks.try_join_next().is_some() {}
            tasks.spawn_on(task, &self.runtime);
        }
    }

    /// Not inlined into the caller's `async fn`, or every connection would be compiled in the program, without optimisation.
    #[inline(never)]
    fn accept(&self, listener: TcpListener) {
        self.spawn(accept(listener, Arc::clone(&self.shared)));
    }

    /// Spawns a link's task unless it is already running. `greeted` is an established connection to use first.
    fn start(&self, link: &Arc<Link>, greeted: Option<Channel>) {
        if !link.started.swap(true, Ordering::Relaxed) {
            self.spawn(Arc::clone(link).run(Arc::clone(&self.shared), greeted));
        }
    }

    fn send_to_node(&self, node: NodeId, frame: Bytes, delivery: Delivery) {
        let connection = if matches!(self.shared.identity, Peer::Node(_)) { delivery.lane.connection() } else { 0 };
        let link = locked(&self.shared.links).get(&node).map(|links| Arc::clone(&links[connection]));
        match link {
            Some(link) => {
                link.queue.push(frame, delivery);
                self.start(&link, None);
            }
            None => self.shared.lose(),
        }
    }

    fn send_to_client(&self, client: ClientId, frame: Bytes, delivery: Delivery) {
        match locked(&self.shared.clients).get(&client) {
            Some(route) => route.queue.push(frame, delivery),
            None => self.shared.lose(),
        }
    }
}

impl Network for TcpNetwork {
    fn identity(&self) -> Peer {
        self.end.shared.identity
    }

    fn know(&self, node: NodeId, address: &str) {
        let shared = &self.end.shared;
        if Peer::Node(node) != shared.identity {
            shared.link_at(&shared.links, node, address);
        }
    }

    fn partial_reads(&self, node: NodeId) -> u64 {
        self.end.shared.inbox.partial_reads(node)
    }

    fn send_at(&self, node: NodeId, address: &str, frame: Bytes) {
        let shared = &self.end.shared;
        if frame.len() > MAX_FRAME_BYTES {
            return shared.lose();
        }
        let link = shared.link_at(&shared.side_links, node, address);
        link.queue.push(frame, Delivery::default());
        self.end.start(&link, None);
    }

    fn queued_bytes(&self, to: Peer) -> usize {
        let shared = &self.end.shared;
        match to {
            Peer::Node(node) => locked(&shared.links).get(&node).map_or(0, |links| links[0].queue.backlog_bytes()),
            Peer::Client(client) => locked(&shared.clients).get(&client).map_or(0, |route| route.queue.backlog_bytes()),
        }
    }

    fn frames_dropped(&self) -> u64 {
        self.end.shared.queue_losses.load(Ordering::Relaxed)
    }

    fn send(&self, to: Peer, frame: Bytes) {
        self.send_with(to, frame, Delivery::default());
    }

    fn send_with(&self, to: Peer, frame: Bytes, delivery: Delivery) {
        let shared = &self.end.shared;
        if frame.len() > MAX_FRAME_BYTES {
            shared.lose();
            return;
        }
        match to {
            ourselves if ourselves == shared.identity => {
                if !shared.inbox.offer(ourselves, frame) {
                    shared.lose();
                }
            }
            Peer::Node(node) => self.end.send_to_node(node, frame, delivery),
            Peer::Client(client) => self.end.send_to_client(client, frame, delivery),
        }
    }

    async fn recv(&self) -> (Peer, Bytes) {
        self.end.inbox.recv().await
    }

    async fn deliver_to(&self, receiver: impl Fn(Peer, Bytes) + Send + Sync + 'static) {
        self.deliver_reserved(move |from, frame, _| receiver(from, frame)).await;
    }

    async fn deliver_reserved(&self, receiver: impl Fn(Peer, Bytes, Reservation) + Send + Sync + 'static) {
        self.end.inbox.deliver_to(Box::new(receiver)).await;
    }
}
