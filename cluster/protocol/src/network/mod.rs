//! The production I/O implementation of a cluster process: the engine's real world plus framed TCP.
//!
//! The modules are `tcp`, the transport, and [`contract`], which checks the guarantees of any network.
//!
//! Of the node, only this package uses sockets and tokio's timers. Sends drop frames instead of blocking, which the protocols must tolerate
//! anyway: `rpc` retries.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this module implements the real network")]

pub mod contract;
mod tcp;

use std::collections::BTreeMap;
use std::sync::Arc;

use stormglass_world::real::{RealClock, RealDisk, RealTasks, RealWorld};
use stormglass_world::{AnyClusterWorld, AnyWorld, Buggify, ClientId, ClusterWorld, NodeId, Rng, World};

pub use self::tcp::*;

/// The world of a production node, or of a client of one.
#[derive(Clone)]
pub struct RealClusterWorld {
    world: RealWorld,
    network: TcpNetwork,
}

impl RealClusterWorld {
    /// The process's world and its end of the network.
    pub fn new(world: RealWorld, network: TcpNetwork) -> Self {
        Self { world, network }
    }

    /// A new client's world, connected without TLS to the node at `address` (`host:port`), and that node's id. It reconnects by itself.
    pub async fn connect(address: &str) -> Result<(Self, NodeId), Ending> {
        Self::connect_through(address, None).await
    }

    /// Like [`RealClusterWorld::connect`], with a guard that secures the connection.
    pub async fn connect_through(address: &str, guard: Option<Arc<dyn Guard>>) -> Result<(Self, NodeId), Ending> {
        let world = RealWorld::new();
        let identity = ClientId(world.rng("client").next_u64());
        let settings = TcpSettings::new(0, world.rng("reconnect"));
        let network = TcpNetwork::client_guarded(identity, BTreeMap::new(), settings, guard);
        let node = network.dial(address).await?;
        Ok((Self::new(world, network), node))
    }
}

impl World for RealClusterWorld {
    type Clock = RealClock;
    type Disk = RealDisk;
    type Tasks = RealTasks;

    fn clock(&self) -> &RealClock {
        self.world.clock()
    }

    fn disk(&self) -> &RealDisk {
        self.world.disk()
    }

    fn tasks(&self) -> &RealTasks {
        self.world.tasks()
    }

    fn rng(&self, label: &str) -> Rng {
        self.world.rng(label)
    }

    fn buggify(&self) -> &Buggify {
        self.world.buggify()
    }

    fn into_any_world(self) -> AnyWorld {
        self.world.into_any_world()
    }
}

impl ClusterWorld for RealClusterWorld {
    type Network = TcpNetwork;

    fn network(&self) -> &TcpNetwork {
        &self.network
    }

    fn into_any_cluster_world(self) -> AnyClusterWorld {
        AnyClusterWorld::wrap(self)
    }
}
