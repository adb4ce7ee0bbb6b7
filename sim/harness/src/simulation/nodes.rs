//! The machines of a run, and the user's system on them.
//!
//! A start during which the disk fails is tried again. A node that has had disk errors is restarted once all faults have healed.
//! A node whose files have rotted may refuse to start.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use stormglass_runtime::{DiskCopy, DiskSettings, NodeSettings, SimulatedNode, Survival};
use stormglass_world::{NodeId, probe};
use tokio::sync::Notify;

use super::record::Record;
use super::{locked, losses};
use crate::executor::Process;
use crate::fault::Power;
use crate::host::{Host, RunState, ViolationKind};
use crate::inject::{Loss, Machines, latency};
use crate::scenario::Scenario;
use crate::system::{Error, System};

const RETRY: Duration = Duration::from_millis(500);

/// How long a clean shutdown may take.
const STOP_MICROS: u64 = 30_000_000;

/// A started node.
pub(super) struct Serving<S: System> {
    pub(super) host: Host,
    process: Process,
    node: Arc<S::Node>,
    stop: Arc<Stop>,
}

#[derive(Default)]
struct Stop {
    asked: Notify,
    done: Notify,
}

impl<S: System> Clone for Serving<S> {
    fn clone(&self) -> Self {
        Self {
            host: self.host.clone(),
            process: self.process.clone(),
            node: self.node.clone(),
            stop: self.stop.clone(),
        }
    }
}

impl<S: System> Serving<S> {
    /// Runs `work` as a task of the node.
    pub(super) async fn call<T: Send + 'static, F: Future<Output = Result<T, Error>> + Send + 'static>(
        self,
        work: impl FnOnce(Arc<S::Node>) -> F,
    ) -> Result<T, Error> {
        let Self { host, process, node, .. } = self;
        let (id, work) = (host.id(), work(node));
        let task = async move {
            // A process that is blocked in I/O takes no request.
            host.unblocked().await;
            let result = work.await;
            host.unblocked().await;
            result
        };
        process.run(task).await.unwrap_or_else(|| Err(format!("{id} crashed").into()))
    }
}

/// Clones share everything.
pub(super) struct Nodes<S: System>(Arc<Inner<S>>);

struct Inner<S: System> {
    system: S,
    run: Arc<RunState>,
    machines: BTreeMap<NodeId, SimulatedNode>,
    serving: Mutex<BTreeMap<NodeId, Serving<S>>>,
    claimed: Mutex<BTreeSet<NodeId>>,
    rotted: Mutex<BTreeSet<NodeId>>,
    record: Arc<Mutex<Record>>,
    /// Whether notes are taken.
    is_detailed: bool,
}

impl<S: System> Clone for Nodes<S> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<S: System> Nodes<S> {
    pub(super) fn new(run: Arc<RunState>, scenario: &Scenario, record: Arc<Mutex<Record>>, is_detailed: bool) -> Self {
        let disk = DiskSettings { sync: latency(scenario.sync_latency), ..DiskSettings::default() };
        let machine = |node: &NodeId| (*node, run.simulator.node(*node, NodeSettings { disk, ..Default::default() }));
        let (machines, system) = (run.nodes.iter().map(machine).collect(), S::default());
        let (serving, claimed, rotted) = Default::default();
        Self(Arc::new(Inner { system, run, machines, serving, claimed, rotted, record, is_detailed }))
    }

    pub(super) fn note(&self, text: impl FnOnce() -> String) {
        if self.0.is_detailed {
            locked(&self.0.record).notes.push((self.0.run.simulator.now_micros(), text()));
        }
    }

    fn cut_power(&self, node: NodeId) {
        let machine = self.machine(node);
        let before = self.0.is_detailed.then(|| machine.disk().contents());
        machine.power_loss(Survival::Random);
        for loss in before.map(|before| losses::describe(&before, &machine.disk().contents())).unwrap_or_default() {
            self.note(|| format!("the power loss of {node} {loss}"));
        }
    }

    pub(super) fn serving(&self, node: NodeId) -> Option<Serving<S>> {
        locked(&self.0.serving).get(&node).cloned()
    }

    pub(super) fn disk_errors(&self, node: NodeId) -> u64 {
        self.machine(node).counters().disk.faults_injected
    }

    pub(super) fn note_rot(&self, node: NodeId) {
        locked(&self.0.rotted).insert(node);
    }

    pub(super) fn rotted(&self) -> BTreeSet<NodeId> {
        locked(&self.0.rotted).clone()
    }

    /// Performs a maintenance action.
    pub(super) async fn act(&self, node: NodeId, action: &'static str) -> Result<(), Error> {
        let (serving, nodes) = (self.serving(node).ok_or("the node is down")?, self.clone());
        serving
            .call(async move |node| {
                // Its plain name may be in `System::SOMETIMES`, for its success.
                probe(format!("{action} starts").leak());
                nodes.0.system.act(&node, action).await
            })
            .await
    }

    async fn serve(self, host: Host, process: Process) {
        // The node is dropped with this task, so that its destructors run as its own process.
        let node = loop {
            let errors = self.disk_errors(host.id());
            match self.0.system.start(host.clone()).await {
                Ok(node) => break Arc::new(node),
                Err(_) if self.disk_errors(host.id()) > errors => host.sleep(RETRY).await,
                Err(_) if self.rotted().contains(&host.id()) => return,
                Err(error) => {
                    host.unblocked().await;
                    return self
                        .0
                        .run
                        .fail(ViolationKind::Start, format!("{} failed to start: {}", host.id(), error.message));
                }
            }
        };
        let stop = Arc::<Stop>::default();
        let serving = Serving { host: host.clone(), process, node: node.clone(), stop: stop.clone() };
        locked(&self.0.serving).insert(host.id(), serving);
        stop.asked.notified().await;
        self.0.system.stop(&node).await;
        while Arc::strong_count(&node) > 1 {
            host.sleep(Duration::from_millis(10)).await;
        }
        drop(node);
        host.unblocked().await;
        stop.done.notify_one();
    }
}

impl<S: System> Machines for Nodes<S> {
    fn nodes(&self) -> Vec<NodeId> {
        self.0.run.nodes.clone()
    }

    fn machine(&self, node: NodeId) -> &SimulatedNode {
        &self.0.machines[&node]
    }

    fn leader(&self) -> Option<NodeId> {
        locked(&self.0.serving)
            .iter()
            .find(|(_, serving)| self.0.system.is_leader(&serving.node))
            .map(|(node, _)| *node)
    }

    fn claim(&self, node: NodeId) -> bool {
        locked(&self.0.claimed).insert(node)
    }

    fn release(&self, node: NodeId) {
        locked(&self.0.claimed).remove(&node);
    }

    fn start(&self, node: NodeId) {
        let nodes = self.clone();
        self.machine(node).start(async move |world| {
            let process = S::EXECUTOR.start(&nodes.0.run.simulator, &world);
            let host = Host::new(node, world, nodes.0.run.clone());
            process.run(nodes.serve(host, process.clone())).await
        });
    }

    fn strike(&self, power: Power, node: NodeId) -> u64 {
        match power {
            Power::Lost => self.cut_power(node),
            Power::Kept => _ = self.machine(node).kill(),
        }
        locked(&self.0.serving).remove(&node);
        let record = &mut *locked(&self.0.record);
        record.crashes.push((record.lines.len(), node));
        1
    }

    fn may_shut_down(&self) -> bool {
        true
    }

    async fn shut_down(&self, node: NodeId) -> u64 {
        let stop = locked(&self.0.serving).remove(&node).map(|serving| serving.stop);
        if let Some(stop) = stop {
            stop.asked.notify_one();
            tokio::select! {
                biased;
                () = stop.done.notified() => {}
                () = self.0.run.simulator.sleep_micros(STOP_MICROS) => self.note(|| format!("{node} is killed, because its shutdown takes too long")),
            }
        }
        self.strike(Power::Kept, node)
    }

    fn swap_disk(&self, node: NodeId, new: Option<&DiskCopy>, _: Loss) -> (DiskCopy, u64) {
        self.strike(Power::Lost, node);
        let disk = self.machine(node).disk();
        (disk.copy(), disk.replace(new))
    }
}
