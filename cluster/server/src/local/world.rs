//! The world of a node that has no peers: real clocks and tasks, no network, and files on disk or in memory.
//! Its clients are all in its process.

use bytes::Bytes;
use engine::world::real::{RealClock, RealTasks, RealWorld};
use stormglass_world::{AnyClusterWorld, Buggify, ClusterWorld, Disk, Network, NodeId, Peer, Rng, Tasks, World};

use super::disk::MemoryDisk;

pub(super) fn on_disk(node: NodeId) -> AnyClusterWorld {
    let real = RealWorld::new();
    AnyClusterWorld::new(LocalWorld {
        disk: real.disk().clone(),
        tasks: real.tasks().clone(),
        network: NoNetwork(node),
        real,
    })
}

pub(super) fn in_memory(node: NodeId) -> AnyClusterWorld {
    let real = RealWorld::new();
    let tasks = MemoryTasks(real.tasks().clone());
    AnyClusterWorld::new(LocalWorld { disk: MemoryDisk::default(), tasks, network: NoNetwork(node), real })
}

#[derive(Clone)]
struct LocalWorld<D, T> {
    real: RealWorld,
    disk: D,
    tasks: T,
    network: NoNetwork,
}

impl<D: Disk, T: Tasks> World for LocalWorld<D, T> {
    type Clock = RealClock;
    type Disk = D;
    type Tasks = T;

    fn clock(&self) -> &RealClock {
        self.real.clock()
    }

    fn disk(&self) -> &D {
        &self.disk
    }

    fn tasks(&self) -> &T {
        &self.tasks
    }

    fn rng(&self, label: &str) -> Rng {
        self.real.rng(label)
    }

    fn buggify(&self) -> &Buggify {
        self.real.buggify()
    }
}

impl<D: Disk, T: Tasks> ClusterWorld for LocalWorld<D, T> {
    type Network = NoNetwork;

    fn network(&self) -> &NoNetwork {
        &self.network
    }
}

#[derive(Clone)]
struct NoNetwork(NodeId);

impl Network for NoNetwork {
    fn identity(&self) -> Peer {
        Peer::Node(self.0)
    }

    fn know(&self, _: NodeId, _: &str) {}

    fn send(&self, _: Peer, _: Bytes) {}

    async fn recv(&self) -> (Peer, Bytes) {
        std::future::pending().await
    }
}

/// Real tasks without I/O threads, because a file in memory never blocks.
#[derive(Clone)]
struct MemoryTasks(RealTasks);

impl Tasks for MemoryTasks {
    type Handle<T: Send + 'static> = <RealTasks as Tasks>::Handle<T>;

    fn spawn<F>(&self, name: &'static str, future: F) -> Self::Handle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        self.0.spawn(name, future)
    }

    fn spawn_eager(&self, name: &'static str, future: impl Future<Output = ()> + Send + 'static) {
        self.0.spawn_eager(name, future);
    }

    fn spawn_background<F>(&self, name: &'static str, future: F) -> Self::Handle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        self.0.spawn_background(name, future)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_world_in_memory_keeps_the_contract_of_all_worlds() {
        stormglass_world::contract::conforms(&in_memory(NodeId(1)), "/".as_ref()).await;
    }
}
