//! Operator mistakes with addresses. In these runs a node's frames go to the address that it knows for the receiver.
//!
//! ```text
//!   clone           a snapshot of n2's disk runs at another address, next to n2 ─▶ it is stopped; nothing may have changed
//!   swap_addresses  n1 and n3 stop ─▶ each starts at the other's address ─▶ the cluster must find both
//! ```

use std::collections::BTreeSet;

use cluster::metadata::Command;
use cluster::world::NodeId;
use engine::world::Rng;

use super::activity::{Disturbance, Reach};
use super::members::Operator;
use super::nodes::{Cluster, LOOK_MICROS};
use super::setup::settings;
use crate::scenario::Scenario;
use crate::world::{SimulatedTask, Simulator};

/// Their keys under `operator`, which are also their names in a campaign's matrix.
pub const CLONE: &str = "clone";
pub const SWAP: &str = "swap_addresses";

/// How long the others may take to find two nodes that have moved at once.
const SEARCH_MICROS: u64 = 8_000_000;

/// Starts the mistakes that the plan asks for. Each begins in the first quarter of the workload.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Vec<SimulatedTask<()>> {
    let (operator, duration) = (plan.operator, plan.workload.duration_micros);
    let wanted = [(operator.clone, CLONE), (operator.swaps_addresses, SWAP)];
    let spawn = |(_, key): (bool, &'static str)| {
        let (own, cluster, plan, mut rng) = (simulator.clone(), cluster.clone(), plan.clone(), simulator.rng(key));
        simulator.spawn(async move {
            own.sleep_until_micros(zero + rng.below(duration / 4 + 1)).await;
            let (began, mut nodes) = (own.now_micros(), Vec::from_iter(plan.cluster.nodes()));
            rng.shuffle(&mut nodes);
            let (until, affected) = match key {
                CLONE => (run_clone(&own, &cluster, &plan, nodes[0], (zero + duration, &mut rng)).await, &[][..]),
                _ => (swap(&own, &cluster, [nodes[0], nodes[1]], &mut rng).await, &nodes[..2]),
            };
            let reach = Reach::Nodes(BTreeSet::from_iter(affected.iter().copied()));
            cluster.activity.note_fault(Disturbance {
                key,
                during: began..until,
                reach,
                damages: false,
                has_hit: true,
            });
        })
    };
    wanted.into_iter().filter(|(is_wanted, _)| *is_wanted).map(spawn).collect()
}

/// Runs `cluster move` for every node that asks for it, or has also lost its disk. These nodes
/// have restarted at a new address, and have no original.
pub(super) fn confirm_moves(simulator: &Simulator, cluster: &Cluster) -> SimulatedTask<()> {
    let own = simulator.clone();
    let cluster = cluster.clone();
    simulator.spawn(async move {
        loop {
            own.sleep_micros(20 * LOOK_MICROS).await;
            for (node, machine) in cluster.machines() {
                let Some(serving) = machine.serving().filter(|_| !machine.lock().is_outside) else { continue };
                let group = serving.group();
                if group.awaited_move().is_none() && group.view().status.cluster != 0 {
                    continue;
                }
                // The node's own metadata may be outdated.
                let operator = Operator { simulator: &own, cluster: &cluster };
                let name = format!("member/{node}");
                let recorded = operator.read(&name, own.now_micros() + 1).await.remove(&name);
                let Some(instead_of) = recorded.and_then(|member| Some(member["address"].as_str()?.to_string())) else {
                    continue;
                };
                let address = machine.address();
                if address != instead_of || group.awaited_move().is_some() {
                    operator.ask(Command::MoveNode { node: *node, address, instead_of }, own.now_micros() + 1).await;
                }
            }
        }
    })
}

/// Runs a copy of a node until `end`, or for as long as the original runs: a copy of a silent node replaces it by design.
async fn run_clone(
    simulator: &Simulator,
    cluster: &Cluster,
    plan: &Scenario,
    node: NodeId,
    (end, rng): (u64, &mut Rng),
) -> u64 {
    let original = cluster.member(node);
    let snapshot = original.machine.disk().copy();
    simulator.sleep_micros(rng.below(1_000_000)).await;
    let clone = original.twin(simulator.twin(node, settings(plan, node)), format!("clone-of-{node}:7101"));
    clone.machine.disk().replace(Some(&snapshot));
    clone.start();
    while simulator.now_micros() < end && original.serving().is_some() {
        simulator.sleep_micros(LOOK_MICROS).await;
    }
    clone.forget();
    clone.machine.kill();
    simulator.now_micros()
}

/// Returns the time by which both nodes must be found.
async fn swap(simulator: &Simulator, cluster: &Cluster, nodes: [NodeId; 2], rng: &mut Rng) -> u64 {
    for (place, node) in nodes.into_iter().enumerate() {
        while !cluster.leaves(node) {
            // A node that was removed may never be released.
            if cluster.member(node).lock().is_outside {
                for stopped in &nodes[..place] {
                    cluster.member(*stopped).start();
                    cluster.is_back(*stopped);
                }
                return simulator.now_micros();
            }
            simulator.sleep_micros(LOOK_MICROS).await;
        }
        cluster.shut_down(node).await;
    }
    let addresses = nodes.map(|node| cluster.member(node).address());
    for (node, address) in nodes.into_iter().rev().zip(addresses) {
        simulator.sleep_micros(rng.below(500_000)).await;
        cluster.member(node).lock().address = Some(address);
        cluster.member(node).start();
        cluster.is_back(node);
    }
    simulator.now_micros() + SEARCH_MICROS
}
