//! The settings of a client, and the ways to create one.
//! A client runs on TCP, or in any other world, such as the simulator's.

use std::sync::Arc;
use std::time::Duration;

use stormglass_model::outcome::Error;
use stormglass_protocol::network::Guard;
use stormglass_world::any::BoxFuture;
use stormglass_world::{ClusterWorld, NodeId};

use crate::client::{Client, TIMEOUT_DEFAULT};
use crate::requester::{Pool, Routing};
use crate::seeds::{Addresses, Dialler};

/// The settings of a new [`Client`].
#[derive(Clone)]
#[must_use]
pub struct Builder {
    timeout: Duration,
    connect_timeout: Duration,
    routing: Routing,
    has_session: bool,
    guard: Option<Arc<dyn Guard>>,
}

impl Client {
    /// Connects to a cluster through one or more of its nodes, and returns as soon as one answers. The other addresses are tried until
    /// they answer too.
    ///
    /// ```no_run
    /// # async fn example() -> Result<(), stormglass_client::Error> {
    /// let client = stormglass_client::Client::connect("127.0.0.1:7101").await?;
    /// # Ok(()) }
    /// ```
    ///
    /// # Errors
    ///
    /// An address is malformed, no node answers, or the nodes refuse the credential.
    pub fn connect(addresses: impl Addresses) -> BoxFuture<'static, Result<Self, Error>> {
        Self::builder().connect(addresses)
    }

    /// The default settings, to change before connecting.
    ///
    /// ```no_run
    /// # use {std::time::Duration, stormglass_client::{Client, Error}};
    /// # async fn example() -> Result<(), Error> {
    /// let client = Client::builder().timeout(Duration::from_secs(1)).connect("127.0.0.1:7101").await?;
    /// # Ok(()) }
    /// ```
    pub fn builder() -> Builder {
        Builder {
            timeout: TIMEOUT_DEFAULT,
            connect_timeout: TIMEOUT_DEFAULT,
            routing: Routing::ByKey,
            has_session: true,
            guard: None,
        }
    }
}

impl Builder {
    /// The timeout of calls that set none. Default: 5 s.
    pub fn timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// The timeout for opening a connection, and again for its handshake. Default: 5 s.
    pub fn connect_timeout(self, connect_timeout: Duration) -> Self {
        Self { connect_timeout, ..self }
    }

    /// Lets the first node that answers coordinate every request. Nothing is routed or sent twice.
    pub fn pinned(self) -> Self {
        Self { routing: Routing::Pinned, ..self }
    }

    /// Disables the session: a read below quorum may return an older version than the client has already seen.
    pub fn without_session(self) -> Self {
        Self { has_session: false, ..self }
    }

    /// Secures every connection, for example with TLS and a token (`ClientSecurity`).
    pub fn security(self, guard: impl Guard) -> Self {
        Self { guard: Some(Arc::new(guard)), ..self }
    }

    /// Like [`Client::connect`], with these settings.
    pub fn connect(self, addresses: impl Addresses) -> BoxFuture<'static, Result<Client, Error>> {
        self.connect_to(addresses.to_addresses())
    }

    #[inline(never)]
    fn connect_to(self, addresses: Vec<String>) -> BoxFuture<'static, Result<Client, Error>> {
        Box::pin(async move {
            let pool = Dialler::new(self.guard, self.connect_timeout, self.routing).connect(addresses).await?;
            Ok(Client::new(pool, self.timeout, self.has_session))
        })
    }

    /// A client in another world, whose network knows the seeds and serves no other client. That network makes the connections, so
    /// [`Builder::security`] and [`Builder::connect_timeout`] do not apply. A pinned client uses only `seed`.
    ///
    /// ```no_run
    /// # use stormglass_client::{Client, NodeId};
    /// # fn example(world: impl stormglass_world::ClusterWorld) {
    /// let client = Client::builder().in_world(world, NodeId(1), &[NodeId(2)]);
    /// # }
    /// ```
    pub fn in_world(self, world: impl ClusterWorld, seed: NodeId, other_seeds: &[NodeId]) -> Client {
        let pool = Pool::new(world, seed, other_seeds, self.routing);
        Client::new(pool, self.timeout, self.has_session)
    }
}
