//! What a fault that injects itself can reach: the simulator, the machines and its own end.
//!
//! The simulator gives it the network and random streams.

use stormglass_runtime::{SimulatedNode, Simulator};
use stormglass_world::NodeId;

/// The run in which one occurrence of a fault is injected.
pub(crate) struct Site<'s> {
    pub(crate) simulator: &'s Simulator,
    pub(crate) machines: &'s (dyn Fn(NodeId) -> SimulatedNode + Sync),
    /// When the fault must be healed, in the simulator's time.
    pub(crate) end_micros: u64,
}

impl Site<'_> {
    pub(super) fn machine(&self, node: NodeId) -> SimulatedNode {
        (self.machines)(node)
    }

    pub(super) fn micros_left(&self) -> u64 {
        self.end_micros.saturating_sub(self.simulator.now_micros())
    }

    pub(super) async fn until_end(&self) {
        self.simulator.sleep_until_micros(self.end_micros).await;
    }
}
