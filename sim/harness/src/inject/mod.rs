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
mod links;
mod machines;
mod network;
mod tasks;

use stormglass_runtime::{DiskCopy, Latency, Mark, SeatCounters, SimulatedNode, Simulator, Watch, Watched};
use stormglass_world::{ClientId, NodeId, Peer, Rng};

pub use self::links::LinkChanges;
pub use self::tasks::FaultTasks;
use crate::fault::{Condition, Cue, Event, Injected, Power, ResolvedFault, Site};
use crate::schedule::Occurrence;
use crate::yaml::{self, Member};

/// The machines of a run, and how the system under test is started and stopped on them.
pub trait Machines: Send + Sync {
    /// The nodes that faults may hit.
    fn nodes(&self) -> Vec<NodeId>;
    /// The node that leads now, for `node: leader`.
    fn leader(&self) -> Option<NodeId>;
    /// A node's machine.
    fn machine(&self, node: NodeId) -> &SimulatedNode;
    /// Claims a node for a fault, which must restart and release it. False if it is already claimed.
    fn claim(&self, node: NodeId) -> bool;
    /// Ends a claim.
    fn release(&self, node: NodeId);
    /// Starts a node's process.
    fn start(&self, node: NodeId);
    /// Crashes a node, and returns how much that hit.
    fn strike(&self, power: Power, node: NodeId) -> u64;
    /// Whether a rolling restart may shut nodes down instead of killing them.
    fn may_shut_down(&self) -> bool;
    /// Shuts a node down gracefully, and returns how much that hit.
    fn shut_down(&self, node: NodeId) -> impl Future<Output = u64> + Send;
    /// Cuts a node's power and replaces its disk. Returns the old disk and the number of files removed or changed.
    fn swap_disk(&self, node: NodeId, new: Option<&DiskCopy>, loss: Loss) -> (DiskCopy, u64);
}

/// Whether a system can notice that a disk was replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Loss {
    /// It is empty, or from an earlier start of the node.
    Detectable,
    /// It is a snapshot of the process that was running.
    Silent,
}

/// Injects one fault.
pub struct Injector<M> {
    /// The run.
    pub simulator: Simulator,
    /// Its machines.
    pub machines: M,
    /// The fault's random stream.
    pub rng: Rng,
    links: LinkChanges,
    zero: u64,
    /// The disk snapshot that this fault restores, and the node's incarnation when it was taken.
    copy: Option<(DiskCopy, u64)>,
}

impl<M: Machines> Injector<M> {
    /// An injector for the fault at this place in a schedule. The workload began at `zero_micros`.
    pub fn new(simulator: &Simulator, machines: M, links: &LinkChanges, place: usize, zero_micros: u64) -> Self {
        let (rng, links) = (simulator.rng(&format!("injection {place}")), links.clone());
        Self { simulator: simulator.clone(), machines, links, zero: zero_micros, rng, copy: None }
    }

    /// Waits for a fault's start. Returns that time and the time to heal it; `None` if its trigger never fires.
    pub async fn wait_for(&mut self, fault: &Occurrence, duration: u64) -> Option<(u64, u64)> {
        self.take_copy(&fault.injection).await;
        let at_micros = self.begins(fault, duration).await?;
        let end = match fault.when {
            None => fault.until_micros.unwrap_or(duration),
            Some(_) => fault.lasts_micros.map_or(duration, |lasts| duration.min(at_micros + lasts)),
        };
        Some((at_micros, end))
    }

    /// Waits for a leader, and aims the fault at it. `None` if there is none before `end`.
    pub async fn aim_at_leader(&self, injection: &mut ResolvedFault, end: u64) -> Option<()> {
        while self.machines.leader().is_none() && self.now() < end {
            self.simulator.sleep_micros(10_000).await;
        }
        self.machines.leader().map(|leader| injection.redirect(leader))
    }

    /// Waits until `micros` of the workload have passed.
    pub async fn wait_until(&self, micros: u64) {
        self.simulator.sleep_until_micros(self.zero + micros).await;
    }

    /// Waits until `end`, and returns how much one of a node's counters has grown meanwhile.
    async fn count_until(&self, node: NodeId, end: u64, counter: fn(SeatCounters) -> u64) -> u64 {
        let machine = self.machines.machine(node);
        let before = counter(machine.counters());
        self.wait_until(end).await;
        counter(machine.counters()) - before
    }

    /// Microseconds since the workload started.
    pub fn now(&self) -> u64 {
        self.simulator.now_micros() - self.zero
    }

    /// Microseconds until this time of the workload.
    pub fn micros_until(&self, micros: u64) -> u64 {
        micros.saturating_sub(self.now())
    }

    /// If the fault restores a snapshot, waits for the snapshot time and takes it.
    async fn take_copy(&mut self, injection: &ResolvedFault) {
        if let ResolvedFault::ReplaceDisk { node, taken_micros: Some(taken), .. } = injection {
            self.wait_until(*taken).await;
            let machine = self.machines.machine(*node);
            self.copy = Some((machine.disk().copy(), machine.starts()));
        }
    }

    /// Waits for a fault's start and returns the time; `None` if its trigger never fires.
    async fn begins(&self, fault: &Occurrence, duration: u64) -> Option<u64> {
        let Some(trigger) = fault.when else {
            self.wait_until(fault.at_micros).await;
            return Some(fault.at_micros);
        };
        let Some(watch) = watch(&trigger) else {
            // The task of a fault at a probe starts when the probe is hit.
            return self.after_delay(self.now(), trigger.delay_micros, duration).await;
        };
        if fault.at_micros > self.now() {
            self.wait_until(fault.at_micros).await;
        }
        let message = if let Cue::Message { message, .. } = trigger.what { message } else { None };
        let watch = self.simulator.watch_for(message, watch);
        let fired = tokio::select! {
                    biased;
                    micros = watch.fired() => Some(micros - self.zero),
                    () = self.wait_until(duration) => None,
        };
        drop(watch);
        self.after_delay(fired?, trigger.delay_micros, duration).await
    }

    async fn after_delay(&self, fired_micros: u64, delay_micros: u64, duration: u64) -> Option<u64> {
        let begins = fired_micros + delay_micros;
        if delay_micros > 0 {
            self.wait_until(begins.min(duration)).await;
        }
        (begins < duration).then_some(begins)
    }

    /// Injects a fault, heals it at `end`, and returns its hit count; `None` for a fault that only the system itself can inject.
    pub async fn inject(&self, injection: &ResolvedFault, end: u64) -> Option<u64> {
        match injection.declaration().injected() {
            Injected::ByHarness => {}
            Injected::ByDatabase => return None,
            Injected::By(inject) => {
                let machines = &|node| self.machines.machine(node).clone();
                let site = Site { simulator: &self.simulator, machines, end_micros: self.zero + end };
                return Some(inject(injection, site).await);
            }
        }
        if let Some(met) = self.inject_network(injection, end).await {
            return Some(met);
        }
        if let Some(met) = self.inject_disk(injection, end).await {
            return Some(met);
        }
        self.inject_machine(injection, end).await
    }
}

/// Converts a scenario trigger to a simulator watch.
fn watch(trigger: &Condition) -> Option<Watch> {
    let mark = |event| match event {
        Event::Heal => Mark::Heal,
        Event::Restart { node } => Mark::Restart(node),
    };
    let what = match trigger.what {
        Cue::Operation { node, operation, file } => Watched::Operation { node, operation, file },
        Cue::Message { from, to, .. } => {
            Watched::Message { message: None, from: from.as_ref().map(peer), to: to.as_ref().map(peer) }
        }
        Cue::Event(event) => Watched::Mark(mark(event)),
        Cue::Probe { .. } => return None,
    };
    Some(Watch { what, count: trigger.count, after: trigger.after.map(mark) })
}

/// The network identity of a plan's node or client.
pub fn peer(member: &Member) -> Peer {
    match member {
        Member::Node(node) => Peer::Node(*node),
        Member::Client(number) => Peer::Client(ClientId(u64::from(*number))),
    }
}

/// The distribution that a scenario describes.
pub fn latency(latency: yaml::Latency) -> Latency {
    if latency.median_micros == latency.p99_micros {
        Latency::fixed(latency.median_micros)
    } else {
        Latency::quantiles(latency.median_micros, latency.p99_micros)
    }
}
