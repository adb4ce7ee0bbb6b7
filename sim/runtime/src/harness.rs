//! The test harness's handle to a run: it creates machines and clients, reads true time and injects faults.
//!
//! ```text
//!    Simulator ──▶ node(n1) ──▶ start, kill, power_loss, pause, clock, disk
//!              ├─▶ client(c1, near n1)
//!              ├─▶ network() ──▶ links, blocks
//!              └─▶ now_micros, sleep_until_micros, rng, trace, counters
//! ```
//!
//! The harness's own tasks run on no machine, so machine faults do not affect them.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::future::Future;
use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};

use stormglass_world::{Buggify, Rng};
use stormglass_world::{ClientId, NodeId, Peer};

use super::causes::{self, CauseLog};
use super::clock::ClockState;
use super::counters::Counters;
use super::disk::file_system::FileSystem;
use super::disk::{Auditor, DiskSettings};
use super::events::Wait;
use super::executor::{self, Owner};
use super::messages::MessageLog;
use super::network::NetworkControl;
use super::node::{ClientWorld, NodeSettings, NodeWorld, SimulatedNode};
use super::observer::{ProbeHits, ProbeTrigger, Violated};
use super::predicate::MessageClass;
use super::protocol::Protocol;
use super::state::{Audits, BUGGIFY, SeatIndex, Shared};
use super::tasks::SimulatedTask;
use super::trace::TraceHash;
use super::watch::{Mark, Watch, WatchHandle, Watched};

/// The upper bound of a machine's random uptime, which is the initial value of its `now`.
const UPTIME_NANOS: u64 = 3_600_000_000_000;

/// The parent of all the harness's random streams for `seed`. Lets a caller predict a run's random choices without running it.
pub fn simulator_rng(seed: u64) -> Rng {
    harness_stream(&Rng::from_seed(seed))
}

fn harness_stream(run: &Rng) -> Rng {
    run.fork("laboratory")
}

/// The test harness's handle to the simulation. Cheap to clone.
#[derive(Clone)]
pub struct Simulator {
    shared: Arc<Shared>,
}

impl fmt::Debug for Simulator {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Simulator")
    }
}

impl Simulator {
    pub(super) fn new(shared: Arc<Shared>) -> Self {
        Self { shared }
    }

    /// Ends every process and every task, and drops them.
    pub(super) fn close(&self) {
        // Their callbacks hold the simulator.
        let triggers = std::mem::take(&mut self.shared.lock().observations.triggers);
        drop(triggers);
        let ended: Vec<_> = {
            let mut state = self.shared.lock();
            let seats = u32::try_from(state.seats.len()).expect("task slot indexes fit in 32 bits");
            (0..seats).filter_map(|seat| state.end_process(SeatIndex(seat), &self.shared.tasks)).collect()
        };
        for process in ended {
            process.bury(&self.shared.tasks);
        }
        self.shared.tasks.end(Owner::HARNESS);
        executor::bury(&self.shared);
    }

    /// True virtual time since the run began, in microseconds.
    pub fn now_micros(&self) -> u64 {
        self.shared.lock().now_micros()
    }

    /// Waits until true virtual time has reached `micros`.
    pub fn sleep_until_micros(&self, micros: u64) -> impl Future<Output = ()> + Send + use<> {
        Wait::until(&self.shared, None, micros)
    }

    /// Does `work`, which may wake tasks in an order that differs between runs, without letting that order affect the run.
    pub fn in_any_order(&self, work: impl FnOnce()) {
        self.shared.tasks.in_any_order(work);
    }

    /// Waits for `micros` of true virtual time.
    pub fn sleep_micros(&self, micros: u64) -> impl Future<Output = ()> + Send + use<> {
        Wait::until(&self.shared, None, self.now_micros().saturating_add(micros))
    }

    /// The run's random stream for the purpose that `label` names.
    pub fn rng(&self, label: &str) -> Rng {
        harness_stream(&self.shared.lock().rng).fork(label)
    }

    /// Adds a harness event, such as a client operation or a fault, to the trace.
    pub fn trace(&self, kind: &'static str, words: &[u64]) {
        self.shared.lock().record_harness(kind, words);
    }

    /// Makes the run panic at this true time, so that one that never ends is a failure instead of a hang.
    pub fn limit_time(&self, micros: u64) {
        self.shared.lock().limit_micros = micros;
    }

    /// Makes the run panic after this many polls at one instant. Call it before the body returns its future.
    pub fn limit_polls(&self, polls: u64) {
        self.shared.lock().limit_polls = polls;
    }

    /// Tells `hook` the time and the owner of each task that is about to run. If it breaks, the run unwinds instead. Call it before the
    /// body returns its future.
    pub fn before_each_poll(&self, hook: impl FnMut(u64, Option<Peer>) -> ControlFlow<()> + Send + 'static) {
        self.shared.tasks.set_hook(Box::new(hook));
    }

    /// Says how frames are interpreted. Call it before any process starts.
    pub fn set_protocol(&self, protocol: Protocol) {
        self.shared.lock().protocol = protocol;
    }

    /// Starts logging up to `most` messages between nodes. Does not affect the run.
    pub fn keep_messages(&self, most: usize) {
        self.shared.lock().messages.keep(most);
    }

    /// Takes the message log.
    pub fn take_messages(&self) -> MessageLog {
        std::mem::take(&mut self.shared.lock().messages)
    }

    /// The hash of everything that has happened so far.
    pub fn trace_hash(&self) -> TraceHash {
        self.shared.lock().trace.hash()
    }

    /// The last events as text, oldest first; empty unless the run was asked to keep them.
    pub fn trace_tail(&self) -> Vec<String> {
        self.shared.lock().trace.tail()
    }

    /// Runs a future concurrently, on no machine.
    pub fn spawn<F>(&self, future: F) -> SimulatedTask<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        SimulatedTask::spawn(&self.shared, Owner::HARNESS, future)
    }

    /// Creates a machine with no process running. Panics if `id` already exists.
    pub fn node(&self, id: NodeId, settings: NodeSettings) -> SimulatedNode {
        let mut state = self.shared.lock();
        let zero_nanos = state.rng.fork("uptime").fork(&id.to_string()).below(UPTIME_NANOS);
        let clock = ClockState::new(zero_nanos, settings.skew_micros, settings.drift_ppm);
        let files = FileSystem::new(settings.disk, state.rng.fork("disk").fork(&id.to_string()));
        let seat = state.add_seat(Peer::Node(id), None, clock, files);
        state.seat_mut(seat).buggify = settings.buggify;
        drop(state);
        SimulatedNode::new(Arc::clone(&self.shared), seat)
    }

    /// Creates a second machine with the identity of node `id`. Only frames for its address reach it.
    pub fn twin(&self, id: NodeId, settings: NodeSettings) -> SimulatedNode {
        let original = self.shared.lock().peers.remove(&Peer::Node(id)).expect("the original exists");
        let twin = self.node(id, settings);
        let mut state = self.shared.lock();
        let seat = state.peers.insert(Peer::Node(id), original).expect("the twin was just added");
        // The number of a process selects its random streams, which must differ from the original's.
        state.seat_mut(seat).starts = 1 << 32;
        drop(state);
        twin
    }

    /// Starts a client. Traffic between it and the `near` node uses the near link. Panics if `id` was used before: a restarted
    /// client needs a new id.
    pub fn client(&self, id: ClientId, near: Option<NodeId>) -> ClientWorld {
        let mut state = self.shared.lock();
        let clock = ClockState::new(0, 0, 0);
        let files = FileSystem::new(DiskSettings::default(), state.rng.fork("disk").fork(&id.to_string()));
        let seat = state.add_seat(Peer::Client(id), near, clock, files);
        drop(state);
        NodeWorld::start(&self.shared, seat)
    }

    /// Stops a client's tasks and drops its in-flight frames. Does nothing if the client does not exist.
    pub fn end_client(&self, id: ClientId) {
        let ended = {
            let mut state = self.shared.lock();
            let seat = state.peers.get(&Peer::Client(id)).copied();
            seat.and_then(|seat| state.end_process(seat, &self.shared.tasks))
        };
        if let Some(ended) = ended {
            ended.bury(&self.shared.tasks);
        }
    }

    /// The network.
    pub fn network(&self) -> NetworkControl {
        NetworkControl::new(Arc::clone(&self.shared))
    }

    /// Sets a trigger, which counts from now on.
    pub fn watch(&self, watch: Watch) -> WatchHandle {
        let message = if let Watched::Message { message, .. } = watch.what { message } else { None };
        self.watch_for(message.map(MessageClass::Kind), watch)
    }

    /// Like [`Self::watch`], with `message` in place of the watch's own.
    pub fn watch_for(&self, message: Option<MessageClass>, watch: Watch) -> WatchHandle {
        WatchHandle::set(&self.shared, message, watch)
    }

    /// Calls back when a probe is hit. Until then, the run is the same as without the trigger.
    pub fn on_probe(&self, trigger: ProbeTrigger) {
        assert!(trigger.count >= 1, "a trigger's count is at least 1");
        self.shared.lock().observations.triggers.push(trigger);
    }

    /// Lets the seed reduce limits even if no machine has buggify.
    pub fn reduce_limits(&self) {
        self.shared.lock().observations.reduces_limits = true;
    }

    /// Whether a running node holds a slice of a frame that it received before `micros`.
    pub fn holds_frames(&self, micros: u64) -> bool {
        let state = self.shared.lock();
        let mut nodes = state.processes.iter().filter(|process| matches!(state.seat(process.seat).peer, Peer::Node(_)));
        nodes.any(|process| process.alive && process.frames.held_since(micros).is_some())
    }

    /// Reports a violation if [`Self::holds_frames`]. Such a slice keeps its whole frame in memory.
    pub fn check_frames_released(&self, micros: u64) {
        let mut state = self.shared.lock();
        let held = state.processes.iter().filter(|process| process.alive).find_map(|process| {
            let Peer::Node(node) = state.seat(process.seat).peer else { return None };
            Some((node, process.frames.held_since(micros)?))
        });
        if let Some((node, (received_micros, frame))) = held {
            let (name, age) = ((state.protocol.name)(&frame), state.now_micros() - received_micros);
            let detail = format!("a `{name}` message is still held after {} ms", age / 1_000);
            state.note_violation(
                "state that outlives a request holds no slice of a received frame",
                detail,
                Some(node),
            );
        }
    }

    /// Forgets when probes were hit so far, but not that they were.
    pub fn time_probes(&self) {
        self.shared.lock().observations.hits.values_mut().for_each(BTreeMap::clear);
    }

    /// The probes that were hit.
    pub fn probe_hits(&self) -> ProbeHits {
        self.shared.lock().observations.hits.clone()
    }

    /// Stores the first violated invariant in `slot`, which outlives a run that panics. Call it before any process starts.
    pub fn report_violation_to(&self, slot: Arc<OnceLock<Violated>>) {
        self.shared.lock().observations.violated = slot;
    }

    /// Has `auditor` examine each directory that has a ghost value, after every call that changes it. Does not affect the run.
    pub fn audit_with(&self, auditor: Auditor) {
        self.shared.lock().auditor = Some(Audits(auditor));
    }

    /// Starts logging which event caused which. Does not affect the run.
    pub fn keep_causes(&self) {
        causes::begin();
    }

    /// Ends that log and returns it.
    pub fn take_causes(&self) -> CauseLog {
        causes::take()
    }

    /// From `micros` on, latencies, losses, torn writes and the order of tasks follow other random streams, which `label` selects.
    pub fn branch_at(&self, micros: u64, label: &str) {
        self.shared.lock().branch = Some((micros, label.to_string()));
    }

    /// Reports a harness action that triggers may be waiting for.
    pub fn mark(&self, mark: Mark) {
        self.shared.lock().mark(mark);
    }

    /// Makes exactly these buggify sites active in processes that start from now on.
    pub fn list_buggify_sites(&self, sites: BTreeSet<String>) {
        self.shared.lock().buggify_sites = Some(sites);
    }

    /// Lets no buggify site fire in the processes that run now. Reduced limits stay.
    pub fn stop_buggify(&self) {
        self.shared.lock().buggified.iter().for_each(Buggify::stop);
    }

    /// Counts the heap of each process. Call it before any starts. The state of invariants that span restarts or nodes would be counted
    /// too, so the run has none.
    pub fn count_heap(&self) {
        super::heap::begin(&self.shared);
    }

    /// Like [`Self::count_heap`], and also counts each process's allocations for its meters.
    pub fn count_allocations(&self) {
        self.count_heap();
        super::heap::count_small();
    }

    /// Whether the seed picks `name` as it picks buggify sites: in one run of four.
    pub fn draws_as_site(&self, name: &'static str) -> bool {
        let run = self.shared.lock().rng.fork(BUGGIFY);
        Buggify::drawn(run.clone(), run).fires_one_in(1, name)
    }

    /// The sites of `engine::world::buggify` that were active and visited, and how often each fired, over all processes.
    pub fn buggified(&self) -> BTreeMap<&'static str, u64> {
        let state = self.shared.lock();
        let reduced = state.observations.limits.iter().filter(|(_, value)| value.is_some());
        let mut sums: BTreeMap<_, _> = reduced.map(|(name, _)| (*name, 1)).collect();
        for (site, fired) in state.buggified.iter().flat_map(Buggify::fired) {
            *sums.entry(site).or_default() += fired;
        }
        sums
    }

    /// The run's counters so far.
    pub fn counters(&self) -> Counters {
        self.shared.lock().counters
    }
}
