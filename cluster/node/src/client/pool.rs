//! A pipelined connection to a whole cluster, which many clients share.
//! Routing and failover are in [`stormglass_client`].

use std::marker::PhantomData;

use stormglass_client::requester;
use stormglass_world::AnyClusterWorld;

use super::Client;
use crate::world::{ClusterWorld, NodeId};

/// Connections to the nodes of a cluster. Clones share them.
///
/// Each [`Client`] of a pool is a cheap session with one request in flight. The pool sends it to a replica of its key, and avoids nodes
/// that do not answer. `cluster/docs/rust-client.md` is a guide.
///
/// ```no_run
/// # use stormglass_node as cluster;
/// use std::time::Duration;
///
/// use cluster::client::Pool;
/// use cluster::world::real::RealClusterWorld;
///
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// let (world, node) = RealClusterWorld::connect("127.0.0.1:7101").await?;
/// let pool = Pool::new(world, node, &[]);
/// let mut client = pool.client().in_keyspace("people");
/// client.put("ada".into(), "{}".into(), None, Duration::from_secs(5)).await.result?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Pool<W: ClusterWorld> {
    pool: requester::Pool,
    world: PhantomData<fn() -> W>,
}

impl<W: ClusterWorld> Pool<W> {
    /// A pool that starts with `seed` and `other_seeds`, which the world's network must know, and then finds the other nodes of their data
    /// centres. It receives all frames of that network, so no other client may use it.
    pub fn new(world: W, seed: NodeId, other_seeds: &[NodeId]) -> Self {
        Self {
            pool: requester::Pool::new(AnyClusterWorld::new(world), seed, other_seeds, requester::Routing::ByKey),
            world: PhantomData,
        }
    }

    /// A new session. [`Client::ask_node`] has no effect on it, and requests about one node, such as its status, go to any.
    pub fn client(&self) -> Client<W> {
        Client::of(self.pool.requester())
    }
}
