//! Executes one run: takes a scenario and a seed, and returns report data and an operation history.
//!
//! ```text
//!   inside the simulator                                                afterwards
//!   nodes start ─▶ workload + faults ─▶ heal all ─▶ final reads ─▶ rows │ verdict (checks) ─▶ facts (report)
//!                  └── safety ───────┘  └─────── liveness ────────────┘ │
//! ```
//!
//! The simulation is a pure function of scenario and seed. The checks run afterwards, on plain values.

mod access;
mod activity;
mod addresses;
mod agreement;
pub mod application;
pub mod arrivals;
mod audit;
mod backups;
mod budget;
mod calm;
mod checks;
mod cold;
mod components;
mod credentials;
mod detail;
mod disasters;
mod errors;
pub mod external;
mod facts;
mod handover;
mod inject;
mod judge;
mod ledger;
mod liveness;
mod load;
mod machine;
mod measured;
mod members;
mod membership;
mod memory;
mod models;
mod monitoring;
mod nodes;
mod operators;
mod phases;
mod preload;
mod races;
mod reopening;
mod repair;
mod replicas;
pub mod sessions;
mod settle;
mod setup;
mod study;
pub mod system;
mod transfers;
mod upgrades;
mod verdict;
pub mod workloads;
mod workstation;

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use cluster::replica::expect_durable_votes;
use cluster::world::NodeId;
use engine::world::TaskHandle as _;
use reports::facts::ExpectationFact;
use reports::load::LoadFacts;
use reports::{RunDetail, RunFacts};
use stormglass_harness::load::{Episode, LoadRecord, Metering};

pub use self::activity::{Feature, Overlaps};
pub use self::addresses::{CLONE, SWAP};
use self::agreement::Agreement;
use self::backups::Restored;
use self::detail::Reports;
pub use self::detail::{Choice, MESSAGES_DRAWN_MAX};
pub use self::judge::KnockOut;
pub(crate) use self::judge::is_disruptive;
pub use self::measured::Measured;
use self::memory::Memory;
use self::monitoring::Answers;
use self::nodes::EngineWrites;
pub use self::study::{Branch, Studied, Study};
use stormglass_harness::panics::PanicSlot;

use crate::check::Phase;
use crate::check::convergence::KeyAtRest;
use crate::check::ledger::Versions;
use crate::check::linearizable::{Swap, with_what_swaps_saw};
use crate::check::lost_writes::FinalValues;
use crate::check::removals::Rewrites;
use crate::check::soundness::NodeAtRest;
use crate::history::{ErrorCodes, History};
use crate::scenario::{Damage, Occurrence, Recoveries, Scenario, damage};
use crate::world::{
    CauseLog, Counters, MessageLog, ProbeHits, Recording, Sealed, Simulator, TraceHash, Violated, run_sealed_recording,
    simulator_rng, thread_cpu_micros,
};

/// A run that outlasts its workload by this much never ends, and fails.
const OVERTIME_MICROS: u64 = 24 * 3_600_000_000;
const GENERATED_OVERTIME_MICROS: u64 = 2 * 3_600_000_000;

/// A received frame that is held for this long is suspect. It is watched for the longest timeout of a node's own requests, which is
/// that of a step of background work.
const FRAME_MICROS: u64 = 3_000_000;
const FRAME_POLL_MICROS: u64 = 5_000_000;
const OWN_REQUEST_MICROS: u64 = 60_000_000;

/// A run's virtual time so far, for progress displays.
pub type Progress = Arc<AtomicU64>;

/// A finished run.
#[derive(Debug, Clone)]
pub struct Run {
    /// What a report shows.
    pub facts: RunFacts,
    /// What the clients saw.
    pub history: History,
    /// Per operation, the number of replicas in each state, encoded so that it is comparable across runs.
    pub replica_states: BTreeMap<u32, u32>,
    /// The hash of everything that happened.
    pub trace: TraceHash,
    /// The last events as text, if requested.
    pub trace_tail: Vec<String>,
    /// CPU time of the run and its checks. Not deterministic.
    pub cpu_micros: u64,
}

/// A run's observations, for callers that apply their own checks.
#[derive(Debug, Clone)]
pub struct Observations {
    /// What the clients saw.
    pub history: History,
    /// The cart contents that each cart update read.
    pub rewrites: Rewrites,
    /// The final value of each key that could be read.
    pub final_values: FinalValues,
    /// When the final reads were done.
    pub settled_micros: u64,
    /// Convergence failures and remaining node errors; empty if the cluster is healthy.
    pub unsettled: Vec<String>,
    /// The hash of everything that happened.
    pub trace: TraceHash,
}

/// An injected fault and its hit count.
#[derive(Debug, Clone)]
struct Injected {
    /// Its index in `plan.faults`.
    fault: usize,
    name: String,
    targets: String,
    at_micros: u64,
    until_micros: Option<u64>,
    met: u64,
    episode: Option<Episode>,
    /// The nodes whose data it damaged.
    damaged: BTreeMap<NodeId, Damage>,
}

/// An error that a node still returns at the end, at startup or for a key.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Refusal {
    node: NodeId,
    reason: String,
}

/// The raw observations of a run, before checking. Times count from the workload's start.
#[derive(Debug, Clone, Default)]
struct Observed {
    history: History,
    replica_states: BTreeMap<u32, u32>,
    /// Operations that failed prematurely, with the reason.
    refused_early: BTreeMap<u32, String>,
    /// The expected value of each compare-and-set.
    swaps: BTreeMap<u32, Swap>,
    errors: errors::Errors,
    /// The cart contents that each cart update read.
    rewrites: Rewrites,
    versions: Versions,
    injected: Vec<Injected>,
    at_rest: BTreeMap<String, KeyAtRest>,
    /// When the final reads were done.
    settled_micros: u64,
    /// Why the cluster did not converge; empty if it did.
    unsettled: Vec<String>,
    /// Errors that individual nodes still return.
    refusals: Vec<Refusal>,
    counters: Counters,
    /// Counters of the nodes themselves, summed.
    node_counters: Vec<(&'static str, u64)>,
    /// How often each buggify site fired.
    buggified: BTreeMap<&'static str, u64>,
    recoveries: Recoveries,
    writes: EngineWrites,
    /// Observations of the metadata Raft group.
    agreement: Agreement,
    /// Keys whose replicas differed after anti-entropy repair, before any final read.
    unhealed: u64,
    /// Peak node memory; measured only if the scenario has a `memory` expectation.
    memory: Memory,
    /// The readings of the meters, and the rows of the checks on them.
    load: LoadRecord,
    load_rows: Vec<ExpectationFact>,
    /// The disks after quiescence.
    disks: Vec<NodeAtRest>,
    /// The writes to cold keyspaces, and what was read back.
    cold: Vec<cold::Written>,
    /// What the comparisons with reference models found.
    models: models::Findings,
    /// Only a generated run has a judge. It also has a calm phase, unless a disk stays corrupt.
    ruling: Option<judge::Ruling>,
    calm: Option<models::Findings>,
    calm_successes: u64,
    /// What the tests of single components found.
    components: components::Outcome,
    /// Disk snapshots and clock errors, for the durability ledger.
    evidence: ledger::Evidence,
    stores: ledger::Stores,
    /// Results of the monitoring queries, if any were made.
    answers: Answers,
    /// Changes to a principal and the requests made with its tokens, if nodes enforce access control.
    access: Option<access::Record>,
    /// The result of restoring a backup, if one was made.
    restored: Restored,
    /// What the disasters after the workload showed, if the scenario has any.
    disasters: Option<disasters::Outcome>,
    /// The final cluster version; read only if the scenario names a version.
    cluster_version: Option<u32>,
    /// When faults and features were active, and which nodes ran.
    timeline: activity::Timeline,
    /// Readiness checks; made only if the scenario expects `recovers_within`.
    probes: Vec<liveness::Probe>,
    /// Empty unless requested. Times count from the start of the run.
    messages: MessageLog,
    /// When the workload started, since the run began.
    zero_micros: u64,
    probe_hits: ProbeHits,
    /// The first invariant that a node violated.
    violated: Option<Violated>,
    /// Empty unless requested.
    causes: CauseLog,
}

impl Scenario {
    /// Runs it with `seed` in a new simulation, and checks the result.
    pub fn run(&self, seed: u64) -> Run {
        self.run_recording(seed, &Progress::default(), Recording::last(0))
    }

    /// Like [`Self::run`], but updates `progress` (virtual microseconds of the workload) and records events.
    pub fn run_recording(&self, seed: u64, progress: &Progress, recording: Recording) -> Run {
        let watch = StopWatch::start();
        judged(self, seed, watch, sealed(self, seed, progress, recording, Default::default()))
    }

    /// Like [`Self::run_recording`], but also returns report details for every operation and for the messages that `choice` selects.
    pub fn run_in_detail(
        &self,
        seed: u64,
        progress: &Progress,
        recording: Recording,
        choice: Choice,
    ) -> (Run, RunDetail) {
        let (run, detail, ..) = self.run_with_codes(seed, progress, recording, choice);
        (run, detail)
    }

    /// Like [`Self::run_in_detail`], with the error codes of the history, and the load.
    pub fn run_with_codes(
        &self,
        seed: u64,
        progress: &Progress,
        recording: Recording,
        choice: Choice,
    ) -> (Run, RunDetail, ErrorCodes, LoadFacts) {
        let watch = StopWatch::start();
        let reports = Reports::default();
        let mut sealed = sealed(self, seed, progress, recording, (Some(reports.clone()), Study::default()));
        let messages = std::mem::take(&mut sealed.value.messages);
        let zero = sealed.value.zero_micros;
        let codes = sealed.value.errors.iter().map(|(id, error)| (*id, error.code.as_str())).collect();
        let load = sealed.value.load.facts();
        let run = judged(self, seed, watch, sealed);
        let detail = detail::detail(self, &run, &reports, &messages, zero, choice);
        (run, detail, codes, load)
    }

    /// Runs it with `seed` in a new simulation, without checking the result.
    pub fn observe(&self, seed: u64) -> Observations {
        observations(sealed(self, seed, &Progress::default(), Recording::last(0), Default::default()))
    }

    /// The fault schedule of its run with `seed`.
    pub fn fault_schedule(&self, seed: u64) -> Vec<Occurrence> {
        self.schedule(&simulator_rng(seed).fork(FAULTS))
    }

    /// A node's engine options in runs of this scenario, for models that predict its behaviour.
    pub fn engine_options(&self, node: NodeId) -> engine::Options {
        setup::config(self, node).engine_options()
    }
}

fn observations(sealed: Sealed<Observed>) -> Observations {
    let final_values = verdict::final_values(&sealed.value);
    let Observed { history, swaps, rewrites, settled_micros, mut unsettled, refusals, .. } = sealed.value;
    // A compare-and-set whose condition failed still observed a value.
    let history = with_what_swaps_saw(&history, &swaps);
    unsettled
        .extend(refusals.into_iter().map(|refusal| format!("{} is unavailable: {}", refusal.node, refusal.reason)));
    Observations { history, rewrites, final_values, settled_micros, unsettled, trace: sealed.trace }
}

/// Runs the simulation. If `reports` is given, collects consistency reports there and logs messages.
fn sealed(
    plan: &Scenario,
    seed: u64,
    progress: &Progress,
    recording: Recording,
    (reports, study): (Option<Reports>, Study),
) -> Sealed<Observed> {
    let (inside, watched) = (plan.clone(), progress.clone());
    let panic_slot = PanicSlot::default();
    let slot = panic_slot.clone();
    let violated = Arc::<OnceLock<Violated>>::default();
    let violation_slot = violated.clone();
    let run = move || {
        run_sealed_recording(recording, seed, move |simulator| {
            slot.watch();
            let overtime_micros = if inside.is_generated { GENERATED_OVERTIME_MICROS } else { OVERTIME_MICROS };
            simulator.limit_time(inside.workload.duration_micros + overtime_micros);
            simulator.limit_polls(if inside.is_generated { 1_000_000 } else { 10_000_000 });
            simulator.report_violation_to(violation_slot);
            if study.keeps_causes {
                simulator.keep_causes();
            }
            async move {
                let observed = observe(simulator.clone(), inside, watched, (reports, study)).await;
                Observed { probe_hits: simulator.probe_hits(), causes: simulator.take_causes(), ..observed }
            }
        })
    };
    let mut sealed = match catch_unwind(AssertUnwindSafe(run)) {
        Ok(sealed) => sealed,
        // A panic in the code under test is a failure like any other, and must not end a campaign.
        Err(panic) => {
            Sealed::of(Observed { unsettled: vec![panic_slot.take(&*panic).to_string()], ..Observed::default() })
        }
    };
    sealed.value.violated = violated.get().cloned();
    sealed
}

/// Wall-clock and CPU time at the start of a run.
struct StopWatch {
    started: Instant,
    cpu_micros_before: u64,
}

impl StopWatch {
    fn start() -> Self {
        Self { started: Instant::now(), cpu_micros_before: thread_cpu_micros() }
    }
}

fn judged(plan: &Scenario, seed: u64, watch: StopWatch, mut sealed: Sealed<Observed>) -> Run {
    let (rows, twin_micros) = load::judge(plan, seed, &sealed.value);
    sealed.value.load_rows = rows;
    sealed.cpu_micros += twin_micros;
    let phases = phases::of(plan, &sealed.value.injected);
    let judged = verdict::judge(plan, &sealed.value);
    let wall = watch.started.elapsed();
    let facts = facts::facts(plan, seed, &sealed, &phases, judged, wall);
    let cpu_micros = sealed.cpu_micros + thread_cpu_micros() - watch.cpu_micros_before;
    let Observed { history, replica_states, .. } = sealed.value;
    Run { facts, history, replica_states, trace: sealed.trace, trace_tail: sealed.trace_tail, cpu_micros }
}

/// The label of the fault schedule's random stream.
pub const FAULTS: &str = "faults";

/// Reports a frame that a node still holds after every request that may be using it has ended.
async fn check_frames(simulator: &Simulator) {
    let long_ago = simulator.now_micros().saturating_sub(FRAME_MICROS);
    let deadline = simulator.now_micros() + OWN_REQUEST_MICROS;
    while simulator.holds_frames(long_ago) && simulator.now_micros() < deadline {
        simulator.sleep_micros(FRAME_POLL_MICROS).await;
    }
    simulator.check_frames_released(long_ago);
}

async fn observe(
    simulator: Simulator,
    plan: Scenario,
    progress: Progress,
    (reports, Study { branch, knock_out, is_twin, preload_bytes, .. }): (Option<Reports>, Study),
) -> Observed {
    Metering::prepare(&simulator, &plan.load_checks());
    audit::begin(&simulator, &plan);
    expect_durable_votes(plan.faults.iter().all(|fault| damage(&plan, &fault.action).is_none()));
    let plan = Arc::new(plan);
    if reports.is_some() {
        simulator.keep_messages(detail::MESSAGES_KEPT_MAX);
    }
    let (cluster, failures) = nodes::Cluster::start(&simulator, &plan, knock_out).await;
    if let Some(ballast_bytes) = preload_bytes.filter(|_| failures.is_empty()) {
        preload::run(&simulator, &plan, ballast_bytes).await;
    }
    let zero = simulator.now_micros();
    if !failures.is_empty() {
        return Observed { unsettled: failures, ..Observed::default() };
    }
    simulator.time_probes();
    let metering = load::begin(&simulator, &cluster, &plan);
    branch.iter().for_each(|branch| simulator.branch_at(zero + branch.at_micros, &branch.label()));
    let stores = ledger::StoreWatch::begin(&simulator, &plan, zero);
    let watch = agreement::watch(&simulator, &cluster);
    let memory = memory::watch(&simulator, &cluster, &plan);
    let scheduled = plan.schedule(&simulator.rng(FAULTS));
    let operators = operators::begin(&simulator, &cluster, &plan, zero);
    let restarts_nodes = operators.are_at_work() || plan.operator.swaps_addresses;
    let asking = monitoring::begin(&simulator, &cluster, &plan, (&scheduled, restarts_nodes), zero);
    let keeping = backups::begin(&simulator, &cluster, &plan, zero);
    let writers = cold::begin(&simulator, &cluster, &plan, zero);
    let drivers = models::begin(&simulator, &cluster, &plan, zero);
    let components = components::begin(&simulator, &cluster, &plan, zero);
    activity::begin(&simulator, &cluster, &plan, zero);
    let probes = liveness::begin(&simulator, &cluster, &plan, zero);
    let administration = access::begin(&simulator, &cluster, &plan, zero);
    let restarter = reopening::begin(&simulator, &cluster, &plan);
    let mistakes = addresses::begin(&simulator, &cluster, &plan, zero);
    let mover = restarts_nodes.then(|| addresses::confirm_moves(&simulator, &cluster));
    let upgrades = upgrades::begin(&simulator, &cluster, &plan, zero);
    let injections = inject::begin(&simulator, &cluster, &plan, scheduled, (zero, branch));
    let clients = sessions::run_workload(&simulator, &cluster, &plan, zero, &progress, reports).await;
    let injected = injections.finish().await;
    let load = load::finish(metering, &cluster, zero, &clients, &injected).await;
    if is_twin {
        return Observed { load, ..Observed::default() };
    }
    let sessions::ClientObservations {
        history,
        errors,
        replica_states,
        refused_early,
        swaps,
        rewrites,
        versions,
        wrong,
        retries: _,
    } = clients;
    for mistake in mistakes {
        mistake.join().await.expect("these tasks are not cancelled");
    }
    // Operators need a metadata quorum to finish their work.
    cluster.reopen_what_stopped();
    let wrongly_moved = operators.finish().await;
    cluster.reopen_what_stopped();
    let cluster_version = match upgrades {
        Some(upgrades) => upgrades.finish().await,
        None => None,
    };
    let mut rest = settle::settle(&simulator, &cluster, &plan, zero).await;
    // A node may notice only now that its disk failed during the workload.
    restarter.into_iter().chain(mover).for_each(|task| task.cancel());
    let is_undamaged = injected.iter().all(|fault| fault.damaged.is_empty());
    let (cold, unreadable) = writers.finish(&simulator, &cluster, !rest.keys.is_empty()).await;
    rest.failures.extend(wrong.into_iter().chain(wrongly_moved).chain(unreadable.filter(|_| is_undamaged)));
    progress.store(plan.workload.duration_micros, Ordering::Relaxed);
    let rests = rest.failures.is_empty() && rest.refusals.is_empty();
    let is_whole = rests && is_undamaged;
    let models = drivers.finish(rests && !rest.keys.is_empty()).await;
    let components = components.finish(&simulator, is_whole).await;
    let answers = monitoring::finish(asking, is_whole, &load).await;
    let access = access::finish(administration, is_whole).await;
    if is_whole {
        check_frames(&simulator).await;
    }
    let mut observed = Observed {
        access,
        load,
        history,
        replica_states,
        refused_early,
        swaps,
        errors,
        rewrites,
        versions,
        injected,
        at_rest: rest.keys,
        settled_micros: simulator.now_micros() - zero,
        unsettled: rest.failures,
        unhealed: rest.unhealed,
        refusals: rest.refusals,
        cold,
        models,
        components,
        evidence: cluster.ledger.finish(&cluster, zero),
        stores: stores.finish(),
        counters: simulator.counters(),
        buggified: simulator.buggified(),
        agreement: watch.take(),
        memory: memory.take(),
        recoveries: cluster.recoveries(),
        disks: cluster.disks(),
        answers,
        cluster_version,
        timeline: cluster.activity.take(),
        probes: probes.take(),
        messages: simulator.take_messages(),
        zero_micros: zero,
        ..Observed::default()
    };
    let is_corrupt = observed.injected.iter().any(|fault| fault.damaged.values().any(|damage| *damage != Damage::Gone));
    if plan.is_generated && rests && !observed.at_rest.is_empty() && !(is_corrupt && cluster.may_lose_disks) {
        let has_drills = keeping.is_none() && !plan.operator.disasters;
        observed.calm = Some(Box::pin(calm::run(&simulator, &cluster, &plan, zero, has_drills)).await);
    }
    observed.node_counters = cluster.take_counters();
    observed.writes = cluster.writes();
    // These must come last, because they stop all nodes. A scenario has only one of them.
    observed.calm_successes = cluster.judge.calm_successes();
    if plan.operator.disasters || keeping.is_some() {
        cluster.judge.begin(judge::Episode::Disaster);
    }
    expect_durable_votes(false);
    observed.disasters = disasters::run(&simulator, &cluster, &plan, is_whole).await;
    observed.restored = backups::restore(keeping, rests, &observed).await;
    if plan.is_generated {
        let log = cluster.judge.take();
        observed.ruling = Some(judge::rule(&log, &plan, &observed));
    }
    observed
}

/// A phase covering all of the workload.
fn whole(plan: &Scenario) -> Phase {
    Phase { name: "workload".to_string(), from_micros: 0, until_micros: plan.workload.duration_micros }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}
