//! Turns addresses into the seeds of a pool, over TCP.
//!
//! ```text
//!   identify all at once ─▶ the first that answers starts the pool ─▶ the others join it when they answer, if they are of its cluster
//! ```
//!
//! Each address is identified under a client id of its own. Two may lead to one node, which keeps one connection for each client.

#![allow(clippy::disallowed_methods, reason = "the real world is wired here")]

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use stormglass_metadata::{Answer, Request};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_protocol::network::{Ending, EventHook, Guard, NetworkEvent, RealClusterWorld, TcpNetwork, TcpSettings};
use stormglass_world::real::RealWorld;
use stormglass_world::{AnyClusterWorld, ClientId, NodeId, Peer, World};
use tokio::task::JoinSet;

use crate::requester::{Pool, Requester, Routing, WeakPool};

/// The pause before an address that has never answered is tried again.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The pause before a node that is starting is asked for its cluster again.
const BOOTSTRAP_POLL: Duration = Duration::from_millis(20);

/// One or more addresses of nodes, each `HOST:PORT`. A string may have several, separated by commas.
pub trait Addresses {
    /// The single addresses.
    fn to_addresses(&self) -> Vec<String>;
}

impl Addresses for str {
    fn to_addresses(&self) -> Vec<String> {
        self.split(',').map(|address| address.trim().to_string()).collect()
    }
}

impl Addresses for String {
    fn to_addresses(&self) -> Vec<String> {
        self.as_str().to_addresses()
    }
}

impl Addresses for SocketAddr {
    fn to_addresses(&self) -> Vec<String> {
        vec![self.to_string()]
    }
}

impl<A: Addresses> Addresses for [A] {
    fn to_addresses(&self) -> Vec<String> {
        self.iter().flat_map(A::to_addresses).collect()
    }
}

impl<A: Addresses, const N: usize> Addresses for [A; N] {
    fn to_addresses(&self) -> Vec<String> {
        self.as_slice().to_addresses()
    }
}

impl<A: Addresses> Addresses for Vec<A> {
    fn to_addresses(&self) -> Vec<String> {
        self.as_slice().to_addresses()
    }
}

impl<A: Addresses + ?Sized> Addresses for &A {
    fn to_addresses(&self) -> Vec<String> {
        A::to_addresses(self)
    }
}

/// The node that answers at an address.
struct Identity {
    node: NodeId,
    /// `None` if it has no metadata group, or if that does not matter.
    cluster: Option<u64>,
}

/// The addresses that are being identified.
type Attempts = JoinSet<(String, Result<Identity, Error>)>;

/// Opens connections.
#[derive(Clone)]
pub(crate) struct Dialler {
    guard: Option<Arc<dyn Guard>>,
    timeout: Duration,
    routing: Routing,
}

impl Dialler {
    pub(crate) fn new(guard: Option<Arc<dyn Guard>>, timeout: Duration, routing: Routing) -> Self {
        // The network adds timeouts up, which must not overflow.
        Self { guard, timeout: timeout.min(Duration::MAX / 4), routing }
    }

    pub(crate) async fn connect(self, addresses: Vec<String>) -> Result<Pool, Error> {
        check(&addresses)?;
        if let [only] = &addresses[..] {
            return self.start_pool(only).await;
        }
        let mut attempts = Attempts::new();
        for address in addresses {
            self.attempt(&mut attempts, address, Duration::ZERO);
        }
        let mut failed = BTreeMap::new();
        while let Some(Ok((address, identity))) = attempts.join_next().await {
            let started = match identity {
                Ok(identity) => self.start_pool(&address).await.map(|pool| (pool, identity.cluster)),
                Err(error) => Err(error),
            };
            match started {
                Ok((pool, _)) if self.routing == Routing::Pinned => return Ok(pool),
                Ok((pool, cluster)) => {
                    failed.into_keys().for_each(|address| self.attempt(&mut attempts, address, RETRY_PAUSE));
                    tokio::spawn(self.add_seeds(attempts, pool.downgrade(), cluster));
                    return Ok(pool);
                }
                Err(error) => failed.insert(address, error),
            };
        }
        let denial = failed.values().map(|error| error.code).find(|code| code.is_denial());
        let reasons: Vec<String> = failed.into_values().map(|error| error.message).collect();
        Err(Error::not_applied(denial.unwrap_or(ErrorCode::Unavailable), reasons.join("; ")))
    }

    /// Runs until every address has answered, or the pool is dropped.
    async fn add_seeds(self, mut attempts: Attempts, pool: WeakPool, cluster: Option<u64>) {
        while let Some(Ok((address, identity))) = attempts.join_next().await {
            let Some(pool) = pool.upgrade() else { return };
            match identity {
                Ok(identity) if identity.cluster == cluster => pool.add_seed(identity.node, &address),
                _ => self.attempt(&mut attempts, address, RETRY_PAUSE),
            }
        }
    }

    fn attempt(&self, attempts: &mut Attempts, address: String, pause: Duration) {
        let dialler = self.clone();
        attempts.spawn(async move {
            tokio::time::sleep(pause).await;
            let identity = dialler.identify(&address).await;
            (address, identity)
        });
    }

    /// A node that has no cluster yet could join any, so a routed client waits until it has one.
    async fn identify(&self, address: &str) -> Result<Identity, Error> {
        let (world, node) = self.dial(address, None).await?;
        let mut requester = Requester::new(world, node);
        let mut time_left = self.timeout;
        let cluster = loop {
            match requester.administer(Request::Status, self.timeout).await {
                Ok(Answer::Status(status)) if status.cluster != 0 => break Some(status.cluster),
                Ok(Answer::Status(_)) if self.routing != Routing::Pinned => {}
                Err(error) if !error.code.is_caller_error() => {
                    return Err(not_connected(address, error.code, &error.message));
                }
                _ => break None,
            }
            let no_cluster = || not_connected(address, ErrorCode::NoCluster, "it is not a member of a cluster yet");
            time_left = time_left.checked_sub(BOOTSTRAP_POLL).ok_or_else(no_cluster)?;
            tokio::time::sleep(BOOTSTRAP_POLL).await;
        };
        Ok(Identity { node, cluster })
    }

    /// The pool learns of every lost connection, and so avoids a dead node before a write is sent to it.
    async fn start_pool(&self, address: &str) -> Result<Pool, Error> {
        let started = Arc::new(OnceLock::<WeakPool>::new());
        let listener = started.clone();
        let on_event = move |event: &NetworkEvent| {
            if let Some(Peer::Node(node)) = event.peer
                && let Some(pool) = listener.get().and_then(WeakPool::upgrade)
            {
                pool.mark_down(node);
            }
        };
        let (world, node) = self.dial(address, Some(Arc::new(on_event))).await?;
        let pool = Pool::new(world, node, &[], self.routing);
        started.get_or_init(|| pool.downgrade());
        Ok(pool)
    }

    async fn dial(&self, address: &str, on_event: Option<EventHook>) -> Result<(AnyClusterWorld, NodeId), Error> {
        let world = RealWorld::new();
        let identity = ClientId(world.rng("client").next_u64());
        let settings =
            TcpSettings { handshake_timeout: self.timeout, on_event, ..TcpSettings::new(0, world.rng("reconnect")) };
        let network = TcpNetwork::client_guarded(identity, BTreeMap::new(), settings, self.guard.clone());
        let node = network.dial(address).await.map_err(|ending: Ending| match ending.refusal() {
            Some(refusal) => not_connected(address, refusal.code, &refusal.message),
            None => not_connected(address, ErrorCode::Unavailable, &ending.to_string()),
        })?;
        Ok((AnyClusterWorld::new(RealClusterWorld::new(world, network)), node))
    }
}

fn not_connected(address: &str, code: ErrorCode, reason: &str) -> Error {
    Error::not_applied(code, format!("cannot connect to a node at {address}: {reason}"))
}

fn check(addresses: &[String]) -> Result<(), Error> {
    const EXPECTED: &str = "expected HOST:PORT, such as 127.0.0.1:7101";
    if addresses.is_empty() {
        return Err(Error::invalid_request(format!("no node address: {EXPECTED}")));
    }
    for address in addresses {
        let (host, port) = address.rsplit_once(':').unwrap_or_default();
        if host.is_empty() || host.contains('/') || port.parse::<u16>().is_err() {
            return Err(Error::invalid_request(format!("invalid node address `{address}`: {EXPECTED}")));
        }
    }
    Ok(())
}
