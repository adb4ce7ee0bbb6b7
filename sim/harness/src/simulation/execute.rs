//! Executes one scenario in the simulator, and returns what happened. It checks no history.
//!
//! ```text
//!   start the nodes ─▶ clients and faults ─▶ all faults heal ─▶ recovery
//! ```

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use reports::facts::FaultFact;
use stormglass_runtime::escapes::{self, Escape};
use stormglass_runtime::{
    LinkSettings, Mark, MessageLog, Protocol, Recording, Sealed, Simulator, Violated, run_sealed_within,
};
use stormglass_world::{Peer, TaskHandle as _};

use super::clients::Clients;
use super::nodes::Nodes;
use super::record::Record;
use super::{exit, locked, recovery, uncovered};
use crate::declared::Declared;
use crate::fault::{Power, ResolvedFault};
use crate::host::{self, Host, RunState, Violation, ViolationKind};
use crate::inject::{FaultTasks, Injector, LinkChanges, Machines as _, latency};
use crate::isolation::Progress;
use crate::load::{Episode, Metering};
use crate::panics::PanicSlot;
use crate::scenario::{Action, Scenario};
use crate::schedule::{Occurrence, schedule};
use crate::system::{System, Workload};

/// A run ends at most this long after a violation.
const POLL_MICROS: u64 = 100_000;

/// The most messages that are logged for a timeline.
const MESSAGES_MAX: usize = 2_000_000;

/// More polls than this at one instant are an endless loop.
const POLLS_OF_AN_INSTANT_MAX: u64 = 2_000_000;

/// How a scenario is executed.
#[derive(Clone)]
pub(super) struct Execution {
    pub(super) is_detailed: bool,
    pub(super) progress: Progress,
    /// The poll that killed an earlier process. The run ends before it, with this violation.
    pub(super) stop: Option<(u64, Violation)>,
}

pub(super) struct Executed {
    pub(super) record: Record,
    pub(super) violation: Option<Violation>,
    /// Empty after a panic.
    pub(super) sealed: Sealed<MessageLog>,
}

impl Executed {
    pub(super) fn only(violation: Violation) -> Self {
        let sealed = Sealed { virtual_micros: violation.at_micros, ..Sealed::of(MessageLog::default()) };
        Self { record: Record::default(), violation: Some(violation), sealed }
    }
}

/// What a run fills in, and what survives its panic.
#[derive(Clone, Default)]
struct Outputs {
    record: Arc<Mutex<Record>>,
    violation: Arc<OnceLock<Violation>>,
    invariant: Arc<OnceLock<Violated>>,
    panic: PanicSlot,
}

pub(super) fn execute<S: System, W: Workload<S>>(
    scenario: &Scenario,
    execution: Execution,
    recording: Recording,
) -> Executed {
    let outputs = Outputs::default();
    let shared = (scenario.clone(), execution.clone(), outputs.clone());
    let body = move |simulator: Simulator| {
        let (scenario, execution, outputs) = shared;
        watch(&simulator, &execution, &outputs);
        simulate::<S, W>(simulator, scenario, execution, outputs)
    };
    execution.progress.set_exempt(false);
    let sealed = catch_unwind(AssertUnwindSafe(|| run_sealed_within(around::<S>, recording, scenario.seed, body)));
    execution.progress.set_exempt(true);
    let invariant = outputs.invariant.get().map(|violated| Violation {
        at_micros: violated.at_micros,
        kind: ViolationKind::Invariant,
        sentence: violated.to_string(),
    });
    let first =
        outputs.violation.get().cloned().into_iter().chain(invariant).min_by_key(|violation| violation.at_micros);
    let mut violation = first.or(execution.stop.map(|(_, violation)| violation));
    let sealed = sealed.unwrap_or_else(|panic| {
        let at_micros = execution.progress.micros();
        let mut panic = Violation::of_panic(outputs.panic.take(&*panic), at_micros);
        if let Some(advice) = (S::EXECUTOR.explain_panic)(&panic.sentence) {
            panic.sentence = format!("{advice} ({})", panic.sentence);
        }
        violation.get_or_insert(panic);
        Sealed { virtual_micros: at_micros, ..Sealed::of(MessageLog::default()) }
    });
    Executed { record: std::mem::take(&mut *locked(&outputs.record)), violation, sealed }
}

/// Follows the run's polls, panics and escapes.
fn watch(simulator: &Simulator, execution: &Execution, outputs: &Outputs) {
    outputs.panic.clone().watch_with(execution.progress.clone(), execution.is_detailed);
    simulator.report_violation_to(outputs.invariant.clone());

    let Execution { progress, stop, .. } = execution.clone();
    let violation = outputs.violation.clone();
    let mut polls_of_instant = 0;
    simulator.before_each_poll(move |at_micros, peer| {
        polls_of_instant = if at_micros == progress.micros() { polls_of_instant + 1 } else { 0 };
        let polls = progress.advance(at_micros, if let Some(Peer::Node(node)) = peer { Some(node) } else { None });
        if let Some(peer) = peer.filter(|_| polls_of_instant > POLLS_OF_AN_INSTANT_MAX) {
            let sentence = format!("the tasks of {peer} keep waking each other, so no time passes");
            violation.get_or_init(|| Violation { at_micros, kind: ViolationKind::EndlessLoop, sentence });
            return ControlFlow::Break(());
        }
        if stop.as_ref().is_some_and(|(fatal, _)| polls >= *fatal) {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    });

    let progress = execution.progress.clone();
    let Outputs { record, violation, .. } = outputs.clone();
    // The harness holds the record while it formats a user's request, or allocates.
    escapes::listen(Some(Box::new(move |escape| match (escape, record.try_lock()) {
        (Escape::Refused { rule, call }, _) => {
            let caller = Host::current().map_or("the workload".to_string(), |host| host.id().to_string());
            let sentence = format!("{rule} ({caller} called `{call}`)");
            violation.get_or_init(|| Violation {
                at_micros: progress.micros(),
                kind: ViolationKind::NotSimulated { rule },
                sentence,
            });
        }
        (Escape::Uncovered(phrase), Some(mut record)) if record.escapes.len() < uncovered::LISTED_MAX => {
            record.escapes.insert(phrase.to_string());
        }
        (Escape::WallClock, Some(mut record)) => record.has_read_wall_clock = true,
        _ => {}
    })));
}

async fn simulate<S: System, W: Workload<S>>(
    simulator: Simulator,
    scenario: Scenario,
    execution: Execution,
    outputs: Outputs,
) -> MessageLog {
    let Outputs { record, violation, invariant, .. } = outputs;
    let is_detailed = execution.is_detailed;
    simulator.reduce_limits();
    Metering::prepare(&simulator, &scenario.expect);
    simulator.keep_messages(if is_detailed { MESSAGES_MAX } else { 0 });
    set_up_network::<S>(&simulator, &scenario);
    let settings = scenario.all_settings(&Declared::of::<S, W>());
    let run = Arc::new(RunState { simulator: simulator.clone(), nodes: scenario.node_ids(), settings, violation });
    host::enter(&run);
    // The process that died has printed the log already.
    let _log = (S::EXECUTOR.start_log)(is_detailed && execution.stop.is_none());
    let nodes = Nodes::<S>::new(run.clone(), &scenario, record.clone(), is_detailed);
    let workload = Arc::new(W::default());
    locked(&record).model = workload.custom_model();
    let clients = Arc::new(Clients { workload, nodes, run, scenario, record, seen: Mutex::default() });
    let is_violated = async {
        while clients.run.violation.get().is_none() && invariant.get().is_none() {
            simulator.sleep_micros(POLL_MICROS).await;
        }
    };
    tokio::select! {
        biased;
        () = is_violated => {}
        () = drive(&clients) => {}
    }
    locked(&clients.record).probes = simulator.probe_hits();
    // Tasks are dropped while `Host::current` still works.
    for node in clients.nodes.nodes() {
        clients.nodes.strike(Power::Kept, node);
        clients.nodes.machine(node).gone().await;
    }
    simulator.take_messages()
}

fn around<S: System>(seed: u64, run: &mut dyn FnMut()) {
    let _exit = (!S::ISOLATED).then(|| exit::Forbidden::in_run_of(seed));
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
            let result = nodes.act(node, name).await;
            *locked(&record).actions.entry(name.to_string()).or_default() |= result.is_ok();
            match result {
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
        let attempts = locked(record).attempts();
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
    recovery::check(clients).await;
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
    let target = match fault.injection {
        ResolvedFault::Pause { node }
        | ResolvedFault::Freeze { node }
        | ResolvedFault::SlowNode { node, .. }
        | ResolvedFault::ClockStep { node, .. }
        | ResolvedFault::ClockSkew { node, .. }
        | ResolvedFault::ClockDrift { node, .. }
        | ResolvedFault::ClockStrobe { node, .. } => Some(node),
        _ => None,
    };
    let calls = record.calls.iter().rev().take_while(|call| call.invoked_micros >= at_micros);
    let met = met + calls.filter(|call| Some(call.node) == target).count() as u64;
    let fact = &mut record.faults[place].1;
    (fact.met, fact.until_micros) = (met, until_micros.map(|_| injector.now()));
}
