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
use cluster::world::{ClientId, NodeId, Peer};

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

fn kind<T>(result: Result<T, engine::world::DiskError>) -> engine::world::DiskErrorKind {
    result.map(|_value| ()).expect_err("it must fail").kind
}

/// A client that measures and probes.
fn probe(simulator: &Simulator, number: u64) -> ClientWorld {
    simulator.client(ClientId(number), None)
}
