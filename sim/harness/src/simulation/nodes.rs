//! The machines of a run, and the user's system on them.
//!
//! A start during which the disk fails is tried again. A node that has had disk errors is restarted once all faults have healed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use stormglass_runtime::{DiskCopy, DiskSettings, NodeSettings, SimulatedNode, Survival};
use stormglass_world::NodeId;

use super::locked;
use crate::fault::Power;
use crate::host::{Host, Setting, ViolationKind};
use crate::inject::{Loss, Machines, latency};
use crate::scenario::Scenario;
use crate::system::System;

const RETRY: Duration = Duration::from_millis(500);

/// A started node.
pub(super) type Serving<S> = (Host, Arc<<S as System>::Node>);

/// Clones share everything.
pub(super) struct Nodes<S: System>(Arc<Inner<S>>);

struct Inner<S: System> {
    system: S,
    setting: Arc<Setting>,
    machines: BTreeMap<NodeId, SimulatedNode>,
    serving: Mutex<BTreeMap<NodeId, Serving<S>>>,
    claimed: Mutex<BTreeSet<NodeId>>,
}

impl<S: System> Clone for Nodes<S> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<S: System> Nodes<S> {
    pub(super) fn new(setting: Arc<Setting>, scenario: &Scenario) -> Self {
        let disk = DiskSettings { sync: latency(scenario.sync_latency), ..DiskSettings::default() };
        let machine =
            |node: &NodeId| (*node, setting.simulator.node(*node, NodeSettings { disk, ..Default::default() }));
        let (machines, system) = (setting.nodes.iter().map(machine).collect(), S::default());
        Self(Arc::new(Inner { system, setting, machines, serving: Mutex::default(), claimed: Mutex::default() }))
    }

    pub(super) fn serving(&self, node: NodeId) -> Option<Serving<S>> {
        locked(&self.0.serving).get(&node).cloned()
    }

    pub(super) fn disk_errors(&self, node: NodeId) -> u64 {
        self.machine(node).counters().disk.faults_injected
    }

    async fn run(self, host: Host) {
        // The node is dropped with this task, so that its destructors run as its own process.
        let node = loop {
            let errors = self.disk_errors(host.id());
            match self.0.system.start(host.clone()).await {
                Ok(node) => break Arc::new(node),
                Err(_) if self.disk_errors(host.id()) > errors => host.sleep(RETRY).await,
                Err(error) => {
                    host.unblocked().await;
                    return self
                        .0
                        .setting
                        .fail(ViolationKind::Start, format!("{} failed to start: {}", host.id(), error.message));
                }
            }
        };
        locked(&self.0.serving).insert(host.id(), (host.clone(), node.clone()));
        std::future::pending::<()>().await;
    }
}

impl<S: System> Machines for Nodes<S> {
    fn nodes(&self) -> Vec<NodeId> {
        self.0.setting.nodes.clone()
    }

    fn machine(&self, node: NodeId) -> &SimulatedNode {
        &self.0.machines[&node]
    }

    fn claim(&self, node: NodeId) -> bool {
        locked(&self.0.claimed).insert(node)
    }

    fn release(&self, node: NodeId) {
        locked(&self.0.claimed).remove(&node);
    }

    fn start(&self, node: NodeId) {
        let nodes = self.clone();
        self.machine(node).start(move |world| {
            let host = Host::new(node, world, nodes.0.setting.clone());
            nodes.run(host)
        });
    }

    fn strike(&self, power: Power, node: NodeId) -> u64 {
        match power {
            Power::Lost => _ = self.machine(node).power_loss(Survival::Random),
            Power::Kept => _ = self.machine(node).kill(),
        }
        locked(&self.0.serving).remove(&node);
        1
    }

    fn may_shut_down(&self) -> bool {
        false
    }

    async fn shut_down(&self, node: NodeId) -> u64 {
        self.strike(Power::Kept, node)
    }

    fn swap_disk(&self, node: NodeId, new: Option<&DiskCopy>, _: Loss) -> (DiskCopy, u64) {
        self.strike(Power::Lost, node);
        let disk = self.machine(node).disk();
        (disk.copy(), disk.replace(new))
    }
}
