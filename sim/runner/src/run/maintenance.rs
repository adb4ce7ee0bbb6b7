//! An operator who compacts or scrubs a node during the workload, as `stormglass compact` and `stormglass scrub` do.
//!
//! A third of the runs with buggify have one. The invariants and the other checks watch what it does to the data.

use std::time::Duration;

use cluster::client::Client;
use cluster::maintenance::MaintenanceTask;
use cluster::metadata::command::{Command, Request};
use cluster::world::{ClientId, NodeId};

use super::nodes::Cluster;
use crate::fault::dice::one_of;
use crate::scenario::Scenario;
use crate::world::Simulator;

const CLIENT: ClientId = ClientId(3 << 43);
const TIMEOUT: Duration = Duration::from_millis(400);

pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario) {
    let mut rng = simulator.rng("maintenance");
    if !plan.cluster.buggify || !rng.chance(1, 3) {
        return;
    }
    let node = one_of(&mut rng, &cluster.nodes().collect::<Vec<NodeId>>());
    let task = one_of(&mut rng, &[MaintenanceTask::Compact, MaintenanceTask::Scrub]);
    let after_micros = rng.below(plan.workload.duration_micros);
    let mut client = Client::new(simulator.client(CLIENT, Some(node)), node).without_session();
    // A gate usually opens with the first keyspace that needs it.
    let gate = rng.chance(1, 4).then(|| one_of(&mut rng, &["siblings", "linearizable"]));
    let timer = simulator.clone();
    drop(simulator.spawn(async move {
        timer.sleep_micros(after_micros).await;
        if let Some(name) = gate {
            _ = client.administer(Request::Change(Command::OpenGate { name: name.to_string() }), TIMEOUT).await;
        }
        _ = client.maintain(task, TIMEOUT).await;
    }));
}
