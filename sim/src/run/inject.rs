//! Fault injection. Each fault is a task that waits for its time or trigger, injects the fault and heals it.
//!
//! ```text
//!   at: 5s               wait ─────────────▶ inject ── until its end ──▶ heal ─▶ hit count
//!   when: a sync ...     watch ─▶ fired ───▶ inject at the same instant
//!                              ╰▶ never fires before the workload ends: the run is vacuous
//! ```
//!
//! A fault still active when the workload ends is healed then. Each reports how many messages or operations it affected, because a fault
//! with no hits proves nothing. Each fault has its own random stream.

mod disks;
mod machines;
mod metadata;
mod network;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use cluster::world::NodeId;
use engine::world::{Rng, TaskHandle as _};

use super::activity::Disturbance;
use super::links::LinkChanges;
use super::nodes::Cluster;
use super::setup::peer;
use super::{Injected, liveness};
use crate::scenario::{Damage, Event, Happening, Injection, Plan, ScheduledFault, Trigger, damage, note};
use crate::world::{DiskCopy, Laboratory, Mark, SimulatedTask, Watch, Watched};

/// The running fault tasks of a run.
pub(super) struct Injections {
    tasks: Vec<SimulatedTask<()>>,
    done: Arc<Mutex<Vec<Injected>>>,
}

impl Injections {
    /// Waits until every fault has healed and returns their records.
    pub(super) async fn finish(self) -> Vec<Injected> {
        for task in self.tasks {
            task.join().await.expect("fault tasks are not cancelled");
        }
        let mut done = std::mem::take(&mut *self.done.lock().unwrap_or_else(PoisonError::into_inner));
        done.sort_by_key(|injected| (injected.at_micros, injected.fault));
        done
    }
}

/// Spawns a task for each scheduled fault.
pub(super) fn begin(
    laboratory: &Laboratory,
    cluster: &Cluster,
    plan: &Arc<Plan>,
    scheduled: Vec<ScheduledFault>,
    zero: u64,
) -> Injections {
    let done: Arc<Mutex<Vec<Injected>>> = Arc::default();
    let links = LinkChanges::new(laboratory, plan);
    let tasks = scheduled.into_iter().enumerate().map(|(place, fault)| {
        let rng = laboratory.rng(&format!("injection {place}"));
        let (laboratory_of_fault, links) = (laboratory.clone(), links.clone());
        let mut injector =
            Injector { laboratory: laboratory_of_fault, cluster: cluster.clone(), links, zero, rng, copy: None };
        let (done, plan) = (done.clone(), plan.clone());
        laboratory.spawn(async move {
            injector.take_copy(&fault.injection).await;
            let duration = plan.workload.duration_micros;
            let Some(at_micros) = injector.begins(&fault, duration).await else { return };
            let end = match fault.when {
                None => fault.until_micros.unwrap_or(duration),
                Some(_) => fault.lasts_micros.map_or(duration, |lasts| duration.min(at_micros + lasts)),
            };
            let met = injector.inject(&fault.injection, end).await;
            let (damaged, now) = (damaged(&plan, &fault), injector.laboratory.now_micros());
            // A clock step counts its hits until the end.
            let is_moment = matches!(fault.injection, Injection::ClockStep { .. });
            injector.cluster.activity.note_fault(Disturbance {
                key: plan.faults[fault.fault].action.declaration().key,
                during: zero + at_micros..if is_moment { zero + at_micros } else { now },
                reach: liveness::reach(&fault.injection),
                damages: !damaged.is_empty(),
                has_hit: met > 0,
            });
            if fault.injection.is_of_the_network() {
                injector.laboratory.mark(Mark::Heal);
            }
            let (name, targets) = fault.injection.told();
            done.lock().unwrap_or_else(PoisonError::into_inner).push(Injected {
                fault: fault.fault,
                name,
                targets,
                at_micros,
                until_micros: (!fault.injection.is_instant()).then_some(end),
                met,
                damaged,
            });
        })
    });
    Injections { tasks: tasks.collect(), done }
}

/// The nodes whose data a fault damages, and how.
pub(super) fn damaged(plan: &Plan, fault: &ScheduledFault) -> BTreeMap<NodeId, Damage> {
    let mut nodes = BTreeMap::new();
    let Some(damage) = damage(plan, &plan.faults[fault.fault].action) else { return nodes };
    fault.injection.nodes().into_iter().for_each(|node| note(&mut nodes, node, damage));
    nodes
}

struct Injector {
    laboratory: Laboratory,
    cluster: Cluster,
    links: LinkChanges,
    zero: u64,
    rng: Rng,
    /// The disk snapshot that this fault restores, and the node's incarnation when it was taken.
    copy: Option<(DiskCopy, u64)>,
}

impl Injector {
    /// Waits until `micros` of the workload have passed.
    async fn wait_until(&self, micros: u64) {
        self.laboratory.sleep_until_micros(self.zero + micros).await;
    }

    /// Microseconds since the workload started.
    fn now(&self) -> u64 {
        self.laboratory.now_micros() - self.zero
    }

    fn micros_until(&self, micros: u64) -> u64 {
        micros.saturating_sub(self.now())
    }

    /// If the fault restores a snapshot, waits for the snapshot time and takes it.
    async fn take_copy(&mut self, injection: &Injection) {
        if let Injection::ReplaceDisk { node, taken_micros: Some(taken), .. } = injection {
            self.wait_until(*taken).await;
            let machine = &self.cluster.member(*node).machine;
            self.copy = Some((machine.disk().copy(), machine.starts()));
        }
    }

    /// Waits for a fault's start and returns the time; `None` if its trigger never fires.
    async fn begins(&self, fault: &ScheduledFault, duration: u64) -> Option<u64> {
        let Some(trigger) = fault.when else {
            self.wait_until(fault.at_micros).await;
            return Some(fault.at_micros);
        };
        if fault.at_micros > self.now() {
            self.wait_until(fault.at_micros).await;
        }
        let watch = self.laboratory.watch(watch(&trigger));
        tokio::select! {
            biased;
            micros = watch.fired() => Some(micros - self.zero),
            () = self.wait_until(duration) => None,
        }
    }

    /// Injects a fault, heals it at `end`, and returns its hit count.
    async fn inject(&self, injection: &Injection, end: u64) -> u64 {
        self.cluster.ledger.before_fault(&self.cluster, injection);
        if let Some(met) = self.inject_network(injection, end).await {
            return met;
        }
        if let Some(met) = self.inject_disk(injection, end).await {
            return met;
        }
        if let Injection::Metadata(fault) = injection {
            return self.inject_metadata(*fault, end).await;
        }
        self.inject_machine(injection, end)
            .await
            .expect("unhandled fault: add a match arm for it in sim/src/run/inject/")
    }
}

/// Converts a scenario trigger to a simulator watch.
fn watch(trigger: &Trigger) -> Watch {
    let mark = |event| match event {
        Event::Heal => Mark::Heal,
        Event::Restart { node } => Mark::Restart(node),
    };
    let what = match trigger.what {
        Happening::Operation { node, operation, file } => Watched::Operation { node, operation, file },
        Happening::Message { message, from, to } => {
            Watched::Message { message, from: from.as_ref().map(peer), to: to.as_ref().map(peer) }
        }
        Happening::Event(event) => Watched::Mark(mark(event)),
    };
    Watch { what, count: trigger.count, after: trigger.after.map(mark) }
}
