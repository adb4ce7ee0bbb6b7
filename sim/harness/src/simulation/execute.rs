//! Executes one scenario in the simulator, and returns what happened. It checks no history.
//!
//! ```text
//!   start the nodes ─▶ clients and faults ─▶ all faults heal ─▶ every key is read ─▶ the states converge
//! ```

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Mutex, OnceLock};

use reports::facts::FaultFact;
use stormglass_runtime::{
    LinkSettings, Mark, MessageLog, Protocol, Recording, Sealed, Simulator, Violated, run_sealed_within,
};
use stormglass_world::TaskHandle as _;

use super::clients::{Clients, RECOVERY_MICROS};
use super::nodes::Nodes;
use super::record::{Call, Record};
use super::{convergence, exit, locked};
use crate::declared::Declared;
use crate::fault::{Power, ResolvedFault};
use crate::host::{self, RunState, Violation, ViolationKind};
use crate::inject::{FaultTasks, Injector, LinkChanges, Machines as _, latency};
use crate::load::{Episode, Metering};
use crate::panics::PanicSlot;
use crate::scenario::{Action, Scenario};
use crate::schedule::{Occurrence, schedule};
use crate::system::{System, Workload};

/// A run ends at most this long after a violation.
const POLL_MICROS: u64 = 100_000;

/// The most messages that are logged for a timeline.
const MESSAGES_MAX: usize = 2_000_000;

pub(super) struct Executed {
    pub(super) record: Record,
    pub(super) violation: Option<Violation>,
    /// Empty after a panic.
    pub(super) sealed: Sealed<MessageLog>,
}

pub(super) fn execute<S: System, W: Workload<S>>(
    scenario: &Scenario,
    is_detailed: bool,
    recording: Recording,
) -> Executed {
    let (record, violation, slot) = (Arc::<Mutex<Record>>::default(), Arc::new(OnceLock::new()), PanicSlot::default());
    let shared = (scenario.clone(), record.clone(), violation.clone(), slot.clone());
    let body = async move |simulator: Simulator| {
        let (scenario, record, violation, slot) = shared;
        slot.watch();
        let violated = Arc::<OnceLock<Violated>>::default();
        simulator.report_violation_to(violated.clone());
        simulator.reduce_limits();
        Metering::prepare(&simulator, &scenario.expect);
        simulator.keep_messages(if is_detailed { MESSAGES_MAX } else { 0 });
        set_up_network::<S>(&simulator, &scenario);
        let settings = scenario.all_settings(&Declared::of::<S, W>());
        let run = Arc::new(RunState { simulator: simulator.clone(), nodes: scenario.node_ids(), settings, violation });
        host::enter(&run);
        let nodes = Nodes::<S>::new(run.clone(), &scenario, is_detailed.then(|| record.clone()));
        let workload = Arc::new(W::default());
        let clients = Arc::new(Clients { workload, nodes, run, scenario, record, seen: Mutex::default() });
        let is_violated = async {
            while clients.run.violation.get().is_none() && violated.get().is_none() {
                simulator.sleep_micros(POLL_MICROS).await;
            }
        };
        tokio::select! {
            biased;
            () = is_violated => {}
            () = drive(&clients) => {}
        }
        if let Some(violated) = violated.get() {
            let (at_micros, sentence) = (violated.at_micros, violated.to_string());
            clients.run.violation.get_or_init(|| Violation { at_micros, kind: ViolationKind::Invariant, sentence });
        }
        locked(&clients.record).probes = simulator.probe_hits();
        // Tasks are dropped while `Host::current` still works.
        for node in clients.nodes.nodes() {
            clients.nodes.strike(Power::Kept, node);
            clients.nodes.machine(node).gone().await;
        }
        simulator.take_messages()
    };
    let sealed = catch_unwind(AssertUnwindSafe(|| run_sealed_within(around::<S>, recording, scenario.seed, body)));
    let record = std::mem::take(&mut *locked(&record));
    let sealed = sealed.unwrap_or_else(|panic| {
        let at_micros = record.calls.last().map_or(0, |call| call.invoked_micros);
        let panic = slot.take(&*panic);
        let mut sentence = panic.to_string();
        if let Some(advice) = (S::EXECUTOR.explain_panic)(&sentence) {
            sentence = format!("{advice} ({sentence})");
        }
        violation.get_or_init(|| Violation {
            at_micros,
            kind: ViolationKind::Panic { location: panic.location },
            sentence,
        });
        Sealed { virtual_micros: at_micros, ..Sealed::of(MessageLog::default()) }
    });
    Executed { record, violation: violation.get().cloned(), sealed }
}

fn around<S: System>(seed: u64, run: &mut dyn FnMut()) {
    let _exit = exit::Forbidden::in_run_of(seed);
    S::around(seed, run);
}

fn set_up_network<S: System>(simulator: &Simulator, scenario: &Scenario) {
    let mut protocol = Protocol::default();
    protocol.name = S::name_message;
    simulator.set_protocol(protocol);
    let Scenario { loss_ppm, duplicate_ppm, .. } = *scenario;
    simulator.network().set_default_link(LinkSettings { latency: latency(scenario.latency), loss_ppm, duplicate_ppm });
}

async fn drive<S: System, W: Workload<S>>(clients: &Arc<Clients<S, W>>) {
    let Clients { nodes, run, scenario, record, .. } = &**clients;
    let simulator = &run.simulator;
    let links = LinkChanges::new(simulator, BTreeMap::new());
    let scheduled = schedule(&scenario.faults, &run.nodes, scenario.duration_micros, &simulator.rng("schedule"));
    let faults = FaultTasks::default();
    let mut tasks = Vec::new();
    let machines = run.nodes.iter().map(|node| (*node, nodes.machine(*node).clone())).collect();
    let metering = Metering::begin(simulator, machines, &scenario.load, &scenario.expect, scenario.duration_micros);
    run.nodes.iter().for_each(|node| nodes.start(*node));
    for (place, fault) in scheduled.into_iter().enumerate() {
        let injector = Injector::new(simulator, nodes.clone(), &links, place, 0);
        faults.start(
            simulator,
            &fault,
            0,
            inject(
                injector,
                fault.clone(),
                scenario.faults[fault.fault].is_on_leader,
                scenario.duration_micros,
                record.clone(),
            ),
        );
    }
    for Action { at_micros, node, name } in scenario.actions.iter().copied() {
        let (nodes, record, due) = (nodes.clone(), record.clone(), simulator.sleep_until_micros(at_micros));
        // Nothing waits for it: an action may never end, for example on a node that has lost its leadership.
        drop(simulator.spawn(async move {
            due.await;
            match nodes.act(node, name).await {
                Ok(()) => locked(&record).actions_done += 1,
                Err(error) => {
                    locked(&record).actions_failed += 1;
                    nodes.note(|| format!("the action `{name}` fails on {node}: {}", error.message));
                }
            }
        }));
    }
    if metering.is_some() {
        tasks.push(simulator.spawn(clients.clone().work_in_open_loop()));
    } else {
        for client in 0..scenario.clients {
            let clients = clients.clone();
            tasks.push(simulator.spawn(async move { clients.work(client).await }));
        }
    }
    for task in tasks {
        task.join().await.expect("the harness's tasks are not cancelled");
    }
    // An idle period may last until the end.
    simulator.sleep_until_micros(scenario.duration_micros).await;
    // Not earlier, because a probe may start a fault until now.
    faults.finish().await;
    if let Some(metering) = metering {
        let attempts = locked(record).calls.iter().filter_map(Call::attempt).collect();
        let episodes = locked(record).episodes.clone();
        let load = metering.finish(attempts, episodes).await;
        locked(record).load = load;
    }
    for node in run.nodes.iter().filter(|node| nodes.disk_errors(**node) > 0) {
        nodes.strike(Power::Kept, *node);
        nodes.start(*node);
    }
    // Blocking calls that a fault has slowed down are still part of it.
    for host in run.nodes.iter().filter_map(|node| Some(nodes.serving(*node)?.host)) {
        host.unblocked().await;
    }
    clients.read_everything().await;
    let deadline = simulator.now_micros() + RECOVERY_MICROS;
    let rotted = nodes.rotted();
    while let Some(node) = run.nodes.iter().find(|node| nodes.serving(**node).is_none() && !rotted.contains(node)) {
        if simulator.now_micros() >= deadline {
            return run.fail(ViolationKind::Start, format!("{node} is still starting although all faults have healed"));
        }
        simulator.sleep_micros(POLL_MICROS).await;
    }
    if run.nodes.iter().all(|node| nodes.serving(*node).is_some()) {
        convergence::check(clients).await;
    }
}

async fn inject<S: System>(
    mut injector: Injector<Nodes<S>>,
    mut fault: Occurrence,
    is_on_leader: bool,
    duration_micros: u64,
    record: Arc<Mutex<Record>>,
) {
    let Some((at_micros, end)) = injector.wait_for(&fault, duration_micros).await else { return };
    if is_on_leader && injector.aim_at_leader(&mut fault.injection, end).await.is_none() {
        return;
    }
    let ((name, targets), until_micros) = (fault.injection.label(), (!fault.injection.is_instant()).then_some(end));
    // It is recorded first, because the run may end before it heals.
    let place = {
        let faults = &mut locked(&record).faults;
        faults.push((fault.fault, FaultFact { name, targets, at_micros, until_micros, met: 0 }));
        faults.len() - 1
    };
    let met = injector.inject(&fault.injection, end).await.expect("a scenario has no other faults");
    if let ResolvedFault::BitRot { node, .. } = fault.injection
        && met > 0
    {
        injector.machines.note_rot(node);
    }
    if fault.injection.is_of_the_network() {
        injector.simulator.mark(Mark::Heal);
    }
    let mut record = locked(&record);
    record.episodes.push(Episode::new(fault.fault, at_micros..until_micros.unwrap_or(at_micros), &fault.injection));
    // Only remote clients are on the network, so the injector may not see what these faults do to them.
    let slowed = match fault.injection {
        ResolvedFault::Pause { node } | ResolvedFault::Freeze { node } | ResolvedFault::SlowNode { node, .. } => {
            Some(node)
        }
        _ => None,
    };
    let calls = record.calls.iter().rev().take_while(|call| call.invoked_micros >= at_micros);
    let met = met + calls.filter(|call| Some(call.node) == slowed).count() as u64;
    let fact = &mut record.faults[place].1;
    (fact.met, fact.until_micros) = (met, until_micros.map(|_| injector.now()));
}
