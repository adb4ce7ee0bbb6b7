//! Changes members' weights and zones during the workload.
//!
//! ```text
//!   n3 gets weight 250% ─▶ partitions move to it
//!   n3 is drained ─▶ its zone becomes us/b ─▶ it is resumed and receives partitions according to its new zone
//! ```
//!
//! Weights and zones may differ from the plan at the end, so a key's replicas must always be looked up from the nodes.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::coordinator::{FailureKind, Level};
use cluster::metadata::{Answer, Balance, Command, Request};
use cluster::world::NodeId;

use super::nodes::{Cluster, LOOK_MICROS};
use crate::scenario::Scenario;
use crate::world::Simulator;

const TIMEOUT: Duration = Duration::from_millis(500);

/// The timeout for draining a node.
const EMPTY_MICROS: u64 = 5_000_000;

/// The timeout for resuming a drained node.
const LATE_MICROS: u64 = 30_000_000;

const ZONES: [&str; 4] = ["eu/a", "eu/b", "us/a", ""];

/// In half of the runs, changes members until the workload ends.
pub(super) async fn change(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, end: u64) {
    let mut rng = simulator.rng("members");
    if rng.chance(1, 2) {
        return;
    }
    let (operator, nodes) = (Operator { simulator, cluster }, cluster.nodes().collect::<Vec<_>>());
    // The guarantees of `local_quorum` depend on the nodes' zones.
    let may_move = plan.workload.consistency.read != Level::LocalQuorum;
    loop {
        simulator.sleep_micros(rng.within(200_000..3_000_000)).await;
        if simulator.now_micros() >= end {
            return;
        }
        let node = *rng.pick(&nodes).expect("a cluster has nodes");
        if may_move && rng.chance(1, 3) {
            operator.rezone(node, rng.pick(&ZONES).expect("there are zones"), end).await;
        } else {
            operator.ask(Command::Weigh { node, percent: rng.within(1..400) as u32 }, end).await;
        }
        operator.ask(Command::Balance(Balance { evenly: true, is_paused: false }), end).await;
    }
}

/// Submits requests to the metadata Raft group.
pub(super) struct Operator<'l> {
    pub(super) simulator: &'l Simulator,
    pub(super) cluster: &'l Cluster,
}

impl Operator<'_> {
    /// Retries until the command is applied. Returns `false` if it is rejected or the deadline passes.
    pub(super) async fn ask(&self, command: Command, deadline: u64) -> bool {
        self.send(Request::Change(command), deadline).await
    }

    pub(super) async fn send(&self, request: Request, deadline: u64) -> bool {
        while self.simulator.now_micros() < deadline {
            match self.cluster.operate(request.clone(), TIMEOUT).await {
                Some(Ok(_)) => return true,
                Some(Err(failure)) if !failure.is_unknown() && failure.kind == FailureKind::Refused => return false,
                _ => self.simulator.sleep_micros(LOOK_MICROS).await,
            }
        }
        false
    }

    /// Reads the metadata documents with a name prefix. Empty if the deadline passes.
    pub(super) async fn read(&self, prefix: &str, deadline: u64) -> BTreeMap<String, serde_json::Value> {
        let read = Request::Read { prefix: prefix.to_string(), after: String::new(), stale: false };
        while self.simulator.now_micros() < deadline {
            if let Some(Ok(Answer::Documents { documents, .. })) = self.cluster.operate(read.clone(), TIMEOUT).await {
                return documents;
            }
            self.simulator.sleep_micros(LOOK_MICROS).await;
        }
        BTreeMap::new()
    }

    /// Drains a node, changes its zone, and resumes it.
    async fn rezone(&self, node: NodeId, zone: &str, end: u64) {
        // Rejected if too few nodes would remain, or if an earlier attempt succeeded and its response was lost.
        let empty = match self.ask(Command::DrainNode { node }, end).await {
            true => end.min(self.simulator.now_micros() + EMPTY_MICROS),
            false => 0,
        };
        let set = Command::SetZone { node, zone: zone.to_string() };
        while !self.ask(set.clone(), empty).await && self.simulator.now_micros() < empty {
            self.simulator.sleep_micros(10 * LOOK_MICROS).await;
        }
        self.ask(Command::ResumeNode { node }, self.simulator.now_micros() + LATE_MICROS).await;
    }
}
