//! The clients of a run: open-loop arrivals, sessions with one operation in flight each, and the recorded history.
//!
//! ```text
//!   arrivals ─▶ a node ─▶ an idle session there, or a new one ─▶ invoke ─▶ the real client code ─▶ ok │ fail │ unknown
//!                                     ▲                                                            │        ╰─▶ closed
//!                                     ╰───────────────────── idle again ◀──────────────────────────╯
//! ```
//!
//! Load never drops, in total or per node: an arrival that finds no idle session at its node opens a new one, even while the node is
//! down. Explicitly listed operations go to the sessions that they name.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::coordinator::ConsistencyReport;
use cluster::world::{ClientId, NodeId};
use parking_lot::Mutex;
use tokio::sync::mpsc;

use super::arrivals::{ARRIVALS, Arrivals, Order};
use super::detail::Reports;
use super::errors::{Errors, RecordedError};
use super::liveness::is_answered;
use super::nodes::Cluster;
use super::races::Racer;
use super::workloads::{self, Asked, Context};
use super::{Progress, replicas};
use crate::check::ledger::Versions;
use crate::check::linearizable::Swap;
use crate::check::refusals;
use crate::check::removals::Rewrites;
use crate::history::{History, OperationId, Outcome, Recorder};
use crate::scenario::{Scenario, near_node};
use crate::world::{ClientWorld, Simulator};

/// The network identity of a session.
pub fn client_id(session: u32) -> ClientId {
    ClientId(u64::from(session))
}

/// What sessions and arrivals share.
struct Shared {
    simulator: Simulator,
    plan: Arc<Scenario>,
    zero: u64,
    recorder: Mutex<Recorder>,
    /// The last two microseconds in which an operation began, the later one last.
    invoked: Mutex<[u64; 2]>,
    /// Idle sessions, by near node.
    idle: Mutex<Vec<Vec<u32>>>,
    observations: Mutex<ClientObservations>,
    /// Coordinators' consistency reports, if requested.
    reports: Option<Reports>,
    /// Takes the operations besides the steady ones: a retry, or `None` for one of a spike.
    extra: mpsc::UnboundedSender<Option<Order>>,
}

/// The client history, and per-operation data derived from responses.
#[derive(Default)]
pub(super) struct ClientObservations {
    pub(super) history: History,
    pub(super) errors: Errors,
    /// The encoded replica states (see `replicas`).
    pub(super) replica_states: BTreeMap<u32, u32>,
    /// Premature failures, with the reason (see `check::refusals`).
    pub(super) refused_early: BTreeMap<u32, String>,
    /// The expected value of each compare-and-set.
    pub(super) swaps: BTreeMap<u32, Swap>,
    /// The cart contents that each cart update read.
    pub(super) rewrites: Rewrites,
    pub(super) versions: Versions,
    /// The operations that repeat a failed one.
    pub(super) retries: BTreeSet<u32>,
    /// Violations found by the concurrent keyspace changes.
    pub(super) wrong: Vec<String>,
}

/// Sends operations until the workload's end, and waits for those in flight.
pub(super) async fn run_workload(
    simulator: &Simulator,
    cluster: &Cluster,
    plan: &Arc<Scenario>,
    zero: u64,
    progress: &Progress,
    reports: Option<Reports>,
) -> ClientObservations {
    let (extra, extras) = mpsc::unbounded_channel();
    let shared = Arc::new(Shared {
        extra,
        simulator: simulator.clone(),
        plan: plan.clone(),
        zero,
        recorder: Mutex::new(Recorder::with_room_for(plan.workload.arrivals_expected())),
        idle: Mutex::new(vec![Vec::new(); cluster.nodes().count()]),
        invoked: Mutex::default(),
        observations: Mutex::default(),
        reports,
    });
    let mut sessions = Sessions::of(cluster.nodes().count() as u32);
    for _ in 0..plan.workload.client_count {
        let session = sessions.open(&shared, sessions.next());
        shared.rest(session);
    }
    let racer = Racer::begin(simulator, plan);
    let sending = async {
        if plan.workload.operations.is_empty() {
            send_drawn(&shared, cluster, &mut sessions, racer, extras, progress).await;
        } else {
            send_listed(&shared, cluster, &sessions, racer, progress).await;
        }
        drain(&shared).await;
    };
    let ((), wrong) = tokio::join!(biased; sending, workloads::of(plan).change(simulator, cluster, plan, zero));
    for session in sessions.orders.keys() {
        simulator.end_client(client_id(*session));
    }
    let history = std::mem::take(&mut *lock(&shared.recorder)).finish();
    ClientObservations { history, wrong, ..std::mem::take(&mut *lock(&shared.observations)) }
}

/// Sends randomly generated operations, each to an idle session or a new one.
async fn send_drawn(
    shared: &Arc<Shared>,
    cluster: &Cluster,
    sessions: &mut Sessions,
    mut racer: Racer,
    mut extras: mpsc::UnboundedReceiver<Option<Order>>,
    progress: &Progress,
) {
    let simulator = &shared.simulator;
    let mut arrivals = Arrivals::new(simulator.rng(ARRIVALS), &shared.plan);
    let extra_rng = &mut simulator.rng("extra arrivals");
    for micros in shared.plan.load.spike_arrivals(extra_rng) {
        shared.send_extra(micros, None);
    }
    while let Some(at_micros) = arrivals.next_micros() {
        let mut due = pin!(simulator.sleep_until_micros(shared.zero + at_micros));
        loop {
            let raced = tokio::select! {
                biased;
                () = &mut due => None,
                Some(key) = racer.next_key() => Some(key),
                Some(extra) = extras.recv() => {
                    arrivals.aside(extra_rng, |arrivals| send_one(shared, cluster, sessions, arrivals, None, extra));
                    continue;
                }
            };
            progress.store(at_micros, Ordering::Relaxed);
            cluster.ledger.poll(cluster);
            let key = send_one(shared, cluster, sessions, &mut arrivals, raced, None);
            racer.note_request(key, simulator.now_micros());
            if raced.is_none() {
                break;
            }
        }
    }
}

/// Sends the next operation, a change of the key that is `raced`, or one that has `failed`. Returns its key.
fn send_one(
    shared: &Arc<Shared>,
    cluster: &Cluster,
    sessions: &mut Sessions,
    arrivals: &mut Arrivals,
    raced: Option<u32>,
    failed: Option<Order>,
) -> u32 {
    let place = failed.as_ref().map_or_else(
        || arrivals.place(sessions.next.len()),
        |order| usize::from(order.node.0 - 1) % sessions.next.len(),
    );
    let idle = arrivals.take_idle(&mut lock(&shared.idle)[place]);
    let session = idle.unwrap_or_else(|| sessions.open(shared, sessions.next[place]));
    let owners = |key: &str| cluster.explain(workloads::of(&shared.plan).keyspace(), key).replicas;
    let order = match (raced, failed) {
        (_, Some(failed)) => arrivals.retry(failed),
        (Some(key), None) => arrivals.change(key, owners, session),
        (None, None) => arrivals.order(owners, session),
    };
    let key = order.key;
    // A session that was closed is never idle again, so its queue is never used again.
    let sent = sessions.orders[&session].send(order);
    assert!(sent.is_ok(), "session {session} is idle, so it is waiting for an operation");
    key
}

/// Sends the explicitly listed operations. Races hold back writes, but add no operation.
async fn send_listed(shared: &Arc<Shared>, cluster: &Cluster, sessions: &Sessions, racer: Racer, progress: &Progress) {
    let (simulator, workload) = (&shared.simulator, &shared.plan.workload);
    for (operation, number) in workload.operations.iter().zip(1..) {
        simulator.sleep_until_micros(shared.zero + operation.at_micros).await;
        progress.store(operation.at_micros, Ordering::Relaxed);
        cluster.ledger.poll(cluster);
        let order = Order::listed(&shared.plan, operation, number);
        racer.note_request(order.key, simulator.now_micros());
        // A closed client drops the operation; a busy one queues it.
        let _ = sessions.orders[&operation.client].send(order);
    }
    // Let the last operation start before `drain` checks for operations in flight.
    simulator.sleep_micros(1).await;
}

/// Waits until no operation is in flight, for at most the client timeout plus a second after the workload.
async fn drain(shared: &Shared) {
    let last = shared.plan.workload.duration_micros + shared.plan.workload.client_timeout_micros + 1_000_000;
    while shared.simulator.now_micros() < shared.zero + last {
        if !lock(&shared.recorder).is_any_in_flight() {
            return;
        }
        shared.simulator.sleep_micros(super::nodes::LOOK_MICROS).await;
    }
}

/// The queues of all sessions that were ever opened. Session *n* is near node `n mod nodes`, so that numbers of one node are
/// `nodes` apart.
struct Sessions {
    orders: BTreeMap<u32, mpsc::UnboundedSender<Order>>,
    /// For each node the number of its next session.
    next: Vec<u32>,
}

impl Sessions {
    fn of(node_count: u32) -> Self {
        Self { orders: BTreeMap::new(), next: (0..node_count).collect() }
    }

    /// The next session number of the node with the fewest sessions.
    fn next(&self) -> u32 {
        *self.next.iter().min().expect("a cluster has a node")
    }

    /// Opens the session of this number, which is the next one of its node.
    fn open(&mut self, shared: &Arc<Shared>, session: u32) -> u32 {
        let node_count = self.next.len();
        let near = near_node(session, node_count as u16);
        self.next[session as usize % node_count] += node_count as u32;
        let world = shared.simulator.client(client_id(session), Some(near));
        let (sender, orders) = mpsc::unbounded_channel();
        let before = self.orders.insert(session, sender);
        assert!(before.is_none(), "session {session} is opened once");
        drop(shared.simulator.spawn(serve_session(shared.clone(), session, world, orders)));
        session
    }
}

async fn serve_session(
    shared: Arc<Shared>,
    session: u32,
    world: ClientWorld,
    mut orders: mpsc::UnboundedReceiver<Order>,
) {
    let timeout = Duration::from_micros(shared.plan.cluster.coordinator_timeout_micros);
    let client_timeout = Duration::from_micros(shared.plan.workload.client_timeout_micros);
    let client = Requester::new(world, NodeId(1)).in_keyspace(workloads::of(&shared.plan).keyspace());
    let client = if shared.plan.workload.remembers { client } else { client.without_session() };
    let mut client = client.with_patience(client_timeout.saturating_sub(timeout));
    let timeout = timeout.min(client_timeout);
    let operations = workloads::operations(&shared.plan);
    while let Some(order) = orders.recv().await {
        client.ask_node(order.node);
        let id = shared.invoke(session, &order);
        if order.retries > 0 {
            lock(&shared.observations).retries.insert(id.0);
        }
        let now = || shared.simulator.now_micros();
        let follows_another = shared.note_invocation();
        let context = Context { plan: &shared.plan, session, timeout, now_micros: &now, follows_another };
        let asked = operations.perform(&mut client, &order, context).await;
        let premature = refused_early(&shared.plan, &asked, timeout);
        let Asked { outcome, report, swap, rewrite, version, .. } = asked;
        if shared.plan.load.retries > 0
            && !is_answered(&outcome, swap.as_ref())
            && let Some(micros) =
                shared.plan.load.backoff_micros(order.retries, &mut shared.simulator.rng(&format!("retry {}", id.0)))
        {
            shared.send_extra(shared.now() + micros, Some(order));
        }
        let mut seen = lock(&shared.observations);
        seen.errors.extend(RecordedError::of(&outcome, client.take_last_error()).map(|error| (id.0, error)));
        seen.versions.extend(version.map(|version| (id.0, version)));
        seen.swaps.extend(swap.map(|swap| (id.0, swap)));
        seen.rewrites.extend(rewrite.map(|rewrite| (id.0, rewrite)));
        seen.replica_states.extend(report.as_ref().map(|report| (id.0, replicas::state(report))));
        seen.refused_early.extend(premature.map(|reason| (id.0, reason)));
        if let (Some(reports), Some(report)) = (&shared.reports, report) {
            lock(reports).insert(id.0, report);
        }
        let unknown = matches!(outcome, Outcome::Unknown { .. });
        shared.complete(id, outcome);
        if unknown {
            return;
        }
        shared.rest(session);
    }
}

/// Why an operation failed prematurely, if it did (see `check::refusals`).
pub fn refused_early(plan: &Scenario, asked: &Asked, timeout: Duration) -> Option<String> {
    let Asked { outcome, report, is_wrongly_rejected, .. } = asked;
    if let Outcome::Fail { reason } = outcome
        && *is_wrongly_rejected
    {
        return Some(reason.clone());
    }
    // During a rebalance, the coordinator contacts more nodes than the replication factor; skip those reports.
    let failed =
        |report: &&ConsistencyReport| !outcome.is_ok() && report.answers.len() <= usize::from(plan.cluster.replication);
    report.as_ref().filter(failed).and_then(|report| refusals::too_early(report, timeout.as_micros() as u64))
}

impl Shared {
    /// After the workload's end, nothing is sent.
    fn send_extra(&self, at_micros: u64, order: Option<Order>) {
        let due = self.simulator.sleep_until_micros(self.zero + at_micros);
        let extra = self.extra.clone();
        drop(self.simulator.spawn(async move {
            due.await;
            extra.send(order).is_ok()
        }));
    }

    /// Marks a session idle.
    fn rest(&self, session: u32) {
        let mut idle = lock(&self.idle);
        let place = session as usize % idle.len();
        idle[place].push(session);
    }

    /// Returns whether another operation began a microsecond earlier.
    fn note_invocation(&self) -> bool {
        let now = self.simulator.now_micros();
        let mut invoked = lock(&self.invoked);
        if invoked[1] != now {
            *invoked = [invoked[1], now];
        }
        invoked[0] + 1 == now
    }

    fn now(&self) -> u64 {
        self.simulator.now_micros() - self.zero
    }

    fn invoke(&self, session: u32, order: &Order) -> OperationId {
        let number = order.value.map_or(0, |(number, _)| number);
        let words = [u64::from(session), order.kind as u64, u64::from(order.key), number, u64::from(order.node.0)];
        self.simulator.trace("invoke", &words);
        lock(&self.recorder).invoke(order.invocation(&self.plan, session, self.now()))
    }

    fn complete(&self, id: OperationId, outcome: Outcome) {
        let (kind, seen) = match &outcome {
            Outcome::Ok { value: Some(value) } => (1, u64::from(crc32fast::hash(value.as_bytes()))),
            Outcome::Ok { value: None } => (2, 0),
            Outcome::Fail { reason } => (3, reason.len() as u64),
            Outcome::Unknown { reason } => (4, reason.len() as u64),
        };
        self.simulator.trace("complete", &[u64::from(id.0), kind, seen]);
        lock(&self.recorder).complete(id, self.now(), outcome);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> parking_lot::MutexGuard<'_, T> {
    mutex.lock()
}
