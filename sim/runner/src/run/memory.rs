//! Samples peak node memory during a run, if the scenario has a `memory` expectation.
//!
//! ```text
//!   every 10 ms   n1: 9 MiB   n2: 41 MiB   n3: 9 MiB   ─▶ peak: 41 MiB, n2, at 6.3 s
//! ```
//!
//! Only memory that the node accounts for counts (see `Node::memory_bytes`), not the simulator's disks and histories.

use std::sync::Arc;

use cluster::world::NodeId;
use parking_lot::Mutex;

use super::nodes::{Cluster, LOOK_MICROS};
use crate::scenario::{Metric, Scenario};
use crate::world::Simulator;

/// The sampling results.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Memory {
    /// The number of samples.
    pub(super) looks: u64,
    pub(super) most_bytes: u64,
    /// The node and time of the peak.
    pub(super) most_of: Option<(NodeId, u64)>,
}

/// Samples the nodes until the run ends.
#[derive(Clone, Default)]
pub(super) struct Watch(Arc<Mutex<Memory>>);

impl Watch {
    pub(super) fn take(&self) -> Memory {
        *self.0.lock()
    }
}

/// Starts sampling, if the scenario has a `memory` expectation.
pub(super) fn watch(simulator: &Simulator, cluster: &Cluster, plan: &Scenario) -> Watch {
    let watch = Watch::default();
    if !plan.bounds(Metric::Memory) {
        return watch;
    }
    let zero = simulator.now_micros();
    let (own, world, nodes) = (watch.clone(), simulator.clone(), cluster.clone());
    drop(simulator.spawn(async move {
        loop {
            let now = world.now_micros() - zero;
            for node in nodes.nodes() {
                let Some(bytes) = nodes.member(node).serving().map(|serving| serving.memory_bytes()) else { continue };
                let mut seen = own.0.lock();
                seen.looks += 1;
                if bytes > seen.most_bytes {
                    (seen.most_bytes, seen.most_of) = (bytes, Some((node, now)));
                }
            }
            world.sleep_micros(LOOK_MICROS).await;
        }
    }));
    watch
}
