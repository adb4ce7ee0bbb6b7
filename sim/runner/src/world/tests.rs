//! Tests of the deterministic simulator's guarantees.
//!
//! Time and tasks, network, disk, processes and determinism each have a file. Properties that must not depend on chance
//! are tested over many seeds.

#![allow(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod conformance;
mod determinism;
mod disk;
mod disk_faults;
mod disk_rules;
mod network;
mod network_rules;
mod parity;
mod processes;
mod time;
mod watches;

use std::path::Path;

use bytes::Bytes;
use cluster::wire::ReplicaPut;
use cluster::world::{ClientId, ClusterWorld, Network, NodeId, Peer};
use engine::world::{Access, Disk, DiskErrorKind, File, TaskHandle, World};
use stormglass_protocol::message::{Header, Message, ReplicaRequest};

use super::*;

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const N3: NodeId = NodeId(3);
const STEADY: LinkSettings = LinkSettings::reliable(Latency::fixed(100));

fn peer(node: NodeId) -> Peer {
    Peer::Node(node)
}

fn frame(text: &'static str) -> Bytes {
    Bytes::from_static(text.as_bytes())
}

fn path(text: &str) -> &Path {
    Path::new(text)
}

fn kind<T>(result: Result<T, engine::world::DiskError>) -> DiskErrorKind {
    result.map(|_value| ()).expect_err("it must fail").kind
}

/// A `replica_put` if `origin` is 1, and a `write_back` if it is 2.
fn put(origin: u32) -> Bytes {
    let put = ReplicaPut { key: Bytes::new(), row: Bytes::new(), origin };
    Message::Replica(ReplicaRequest::Put(put)).encode(Header::new(1, (0, 1)))
}

/// A disk whose every call takes a microsecond.
fn quick() -> DiskSettings {
    let fixed = Latency::fixed(1);
    DiskSettings { read: fixed, append: fixed, sync: fixed, metadata: fixed, ..DiskSettings::default() }
}

/// Runs `body` with the node n1, which has this disk, and with the world of its first process.
fn on_a_node<T: Send + 'static>(
    seed: u64,
    disk: DiskSettings,
    body: impl AsyncFnOnce(Simulator, SimulatedNode, NodeWorld) -> T + Send + 'static,
) -> T {
    let run = run_sealed(seed, async move |simulator: Simulator| {
        let node = simulator.node(N1, NodeSettings { disk, ..NodeSettings::default() });
        let world = node.start(|world| async { world }).join().await.unwrap();
        body(simulator, node, world).await
    });
    run.value
}

/// Creates a file with this text, and syncs nothing.
async fn file(world: &NodeWorld, name: &str, text: &'static str) -> SimulatedFile {
    let file = world.disk().create(path(name)).await.unwrap();
    file.append(vec![frame(text)]).await.unwrap();
    file
}

/// Returns every frame to its sender.
async fn echo(world: NodeWorld) {
    loop {
        let (from, frame) = world.network().recv().await;
        world.network().send(from, frame);
    }
}

/// A client that measures and probes.
fn probe(simulator: &Simulator, number: u64) -> ClientWorld {
    simulator.client(ClientId(number), None)
}
