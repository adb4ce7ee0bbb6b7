//! Recovery from disk failures without an operator, as in `stormglass serve`.
//!
//! ```text
//!   in the process   probe the disk ─▶ a failure ─▶ wait until the data would open ─▶ release it
//!   outside          start a new process, again and again while the disk keeps it from starting
//! ```

use std::time::Duration;

use cluster::node::Node;
use engine::world::{Clock, World};

use super::nodes::Cluster;
use crate::scenario::Scenario;
use crate::world::{NodeWorld, SimulatedTask, Simulator};

const POLL: Duration = Duration::from_millis(500);

/// Completes once the node has failed, its disk works again, and it has released its data.
pub(super) async fn until_released(world: &NodeWorld, node: &Node) {
    while !node.needs_reopening() || node.check_reopening().await.is_err() {
        world.clock().sleep_until(world.clock().now() + POLL).await;
        node.probe_disk().await;
    }
    node.release().await;
}

/// Restarts the nodes that have released their data or met a disk error at startup, until the task is cancelled.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario) -> Option<SimulatedTask<()>> {
    let (own, cluster) = (simulator.clone(), cluster.clone());
    plan.operator.reopens.then(|| {
        simulator.spawn(async move {
            loop {
                for node in Vec::from_iter(cluster.nodes()) {
                    let member = cluster.member(node);
                    if member.lock().waits_for_restart() && cluster.leaves(node) {
                        cluster.kill(node);
                        member.start();
                        cluster.is_back(node);
                    }
                }
                own.sleep_micros(POLL.as_micros() as u64 / 2).await;
            }
        })
    })
}
