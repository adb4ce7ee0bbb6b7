//! Injects a plan's faults into the database, and records what each did.
//!
//! The harness's injector does the work. This module tells it how nodes start and stop, and adds the faults of the metadata group.

mod metadata;

use std::collections::BTreeMap;
use std::sync::Arc;

use cluster::world::NodeId;
use parking_lot::Mutex;
use stormglass_harness::inject::{FaultTasks, Injector, LinkChanges, Loss, Machines};
use stormglass_harness::load::Episode;

use self::metadata::MetadataInjector;
use super::activity::Disturbance;
use super::nodes::Cluster;
use super::setup::plan_links;
use super::study::Branch;
use super::{Injected, liveness};
use crate::check::ledger::Cause;
use crate::scenario::{Damage, Occurrence, Power, ResolvedFault, Scenario, damage, note};
use crate::world::{DiskCopy, Mark, SimulatedNode, Simulator};

/// The running fault tasks of a run.
pub(super) struct Injections {
    tasks: FaultTasks,
    done: Arc<Mutex<Vec<Injected>>>,
}

impl Injections {
    /// Waits until every fault has healed and returns their records.
    pub(super) async fn finish(self) -> Vec<Injected> {
        self.tasks.finish().await;
        let mut done = std::mem::take(&mut *self.done.lock());
        done.sort_by_key(|injected| (injected.at_micros, injected.fault));
        done
    }
}

/// Spawns a task for each scheduled fault.
pub(super) fn begin(
    simulator: &Simulator,
    cluster: &Cluster,
    plan: &Arc<Scenario>,
    scheduled: Vec<Occurrence>,
    (zero, branch): (u64, Option<Branch>),
) -> Injections {
    let done: Arc<Mutex<Vec<Injected>>> = Arc::default();
    let links = LinkChanges::new(simulator, plan_links(plan, simulator.network().default_link()));
    let tasks = FaultTasks::default();
    for (place, mut fault) in scheduled.into_iter().enumerate() {
        let mut injector = Injector::new(simulator, cluster.clone(), &links, place, zero);
        let (done, plan) = (done.clone(), plan.clone());
        tasks.start(simulator, &fault.clone(), zero, async move {
            let Some((at_micros, end)) = injector.wait_for(&fault, plan.workload.duration_micros).await else { return };
            if branch.is_some_and(|branch| branch.omits(place, at_micros)) {
                return;
            }
            if plan.faults[fault.fault].is_on_leader
                && injector.aim_at_leader(&mut fault.injection, end).await.is_none()
            {
                return;
            }
            let met = inject(&injector, &fault.injection, end).await;
            let (damaged, now) = (damaged(&plan, &fault), injector.simulator.now_micros());
            let until = match fault.injection {
                // A call that began on a slowed disk stays slow.
                ResolvedFault::SlowDisk { node, .. } | ResolvedFault::SlowNode { node, .. } => {
                    now.max(injector.machines.member(node).machine.disk().slowed_until_micros())
                }
                // A clock step counts its hits until the end.
                ResolvedFault::ClockStep { .. } => zero + at_micros,
                _ => now,
            };
            injector.machines.activity.note_fault(Disturbance {
                key: plan.faults[fault.fault].action.declaration().key,
                during: zero + at_micros..until,
                reach: liveness::reach(&fault.injection),
                damages: !damaged.is_empty(),
                has_hit: met > 0,
            });
            if fault.injection.is_of_the_network() {
                injector.simulator.mark(Mark::Heal);
            }
            let (name, targets) = fault.injection.label();
            done.lock().push(Injected {
                fault: fault.fault,
                name,
                targets,
                at_micros,
                until_micros: (!fault.injection.is_instant()).then_some(end),
                met,
                episode: Some(Episode::new(
                    fault.fault,
                    at_micros..if fault.injection.is_instant() { at_micros } else { end },
                    &fault.injection,
                )),
                damaged,
            });
        });
    }
    Injections { tasks, done }
}

/// The nodes whose data a fault damages, and how.
pub(super) fn damaged(plan: &Scenario, fault: &Occurrence) -> BTreeMap<NodeId, Damage> {
    let mut nodes = BTreeMap::new();
    let Some(damage) = damage(plan, &plan.faults[fault.fault].action) else { return nodes };
    fault.injection.nodes().into_iter().for_each(|node| note(&mut nodes, node, damage));
    nodes
}

impl Machines for Cluster {
    fn nodes(&self) -> Vec<NodeId> {
        Cluster::nodes(self).collect()
    }

    fn machine(&self, node: NodeId) -> &SimulatedNode {
        &self.member(node).machine
    }

    fn leader(&self) -> Option<NodeId> {
        self.metadata_leader()
    }

    fn claim(&self, node: NodeId) -> bool {
        self.leaves(node)
    }

    fn release(&self, node: NodeId) {
        self.is_back(node);
    }

    fn start(&self, node: NodeId) {
        self.member(node).start();
    }

    fn strike(&self, power: Power, node: NodeId) -> u64 {
        let hits = match power {
            Power::Lost => self.ledger.power_loss(self, node),
            Power::Kept => self.kill(node),
        };
        self.ledger.after_crash(self, node);
        hits
    }

    fn may_shut_down(&self) -> bool {
        self.is_buggified
    }

    fn shut_down(&self, node: NodeId) -> impl Future<Output = u64> + Send {
        Cluster::shut_down(self, node)
    }

    fn swap_disk(&self, node: NodeId, new: Option<&DiskCopy>, loss: Loss) -> (DiskCopy, u64) {
        let cause = if loss == Loss::Silent { Cause::Silent } else { Cause::Detectable };
        self.ledger.destroy(self, node, cause, || {
            self.power_loss(node);
            let disk = self.member(node).machine.disk();
            let replaced = (disk.copy(), disk.replace(new));
            if new.is_some() && self.restores_files {
                disk.copy_files();
            }
            replaced
        })
    }
}

/// Injects a fault, heals it at `end`, and returns its hit count.
async fn inject(injector: &Injector<Cluster>, injection: &ResolvedFault, end: u64) -> u64 {
    injector.machines.ledger.before_fault(&injector.machines, injection);
    let hits = match injection {
        ResolvedFault::Metadata(fault) => MetadataInjector(injector).inject_metadata(*fault, end).await,
        other => injector.inject(other, end).await.expect("the harness injects every other fault"),
    };
    injector.machines.ledger.after_fault(&injector.machines, injection);
    hits
}
