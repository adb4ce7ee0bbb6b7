//! Runs the workload over real sockets, with the same arrivals and operations as in the simulator.
//!
//! ```text
//!   arrivals ─▶ a node ─▶ an idle session there, or a new one ─▶ its own connections ─▶ ok │ fail │ unknown ─▶ closed
//! ```
//!
//! All times come from one monotonic clock, read before a request is sent and after its response is received.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use cluster::ring::Placement;
use cluster::world::NodeId;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::clock::WorkloadClock;
use super::nodes::{LOOK, Nodes};
use crate::history::{OperationId, Outcome, Recorder};
use crate::run::Progress;
use crate::run::arrivals::{ARRIVALS, Arrivals, Order};
use crate::run::external::ExternalObservations;
use crate::run::sessions::{client_id, refused_early};
use crate::run::workloads::{self, Asked, Context};
use crate::scenario::{Scenario, near_node};
use crate::world::simulator_rng;

/// What sessions and arrivals share.
struct Shared {
    plan: Arc<Scenario>,
    nodes: Arc<Nodes>,
    clock: WorkloadClock,
    recorder: Mutex<Recorder>,
    seen: Mutex<ExternalObservations>,
    /// Idle sessions, by their nearest node.
    idle: Mutex<Vec<Vec<u32>>>,
}

/// Sends operations until the workload's end, and waits for those in flight.
pub(super) async fn run_workload(
    nodes: &Arc<Nodes>,
    plan: &Arc<Scenario>,
    seed: u64,
    clock: WorkloadClock,
    progress: &Progress,
) -> ExternalObservations {
    let node_count = usize::from(plan.cluster.node_count);
    let shared = Arc::new(Shared {
        plan: plan.clone(),
        nodes: nodes.clone(),
        clock,
        recorder: Mutex::default(),
        seen: Mutex::default(),
        idle: Mutex::new(vec![Vec::new(); node_count]),
    });
    let mut sessions =
        Sessions { queues: BTreeMap::new(), next: (0..node_count as u32).collect(), tasks: JoinSet::new() };
    for session in 0..plan.workload.client_count {
        sessions.open(&shared, session);
        shared.rest(session);
    }
    if plan.workload.operations.is_empty() {
        send_drawn(&shared, &mut sessions, seed, progress).await;
    } else {
        for (operation, number) in plan.workload.operations.iter().zip(1..) {
            clock.sleep_until(operation.at_micros).await;
            progress.store(operation.at_micros, Ordering::Relaxed);
            // A closed client drops the operation; a busy one queues it.
            let _ = sessions.queues[&operation.client].send(Order::listed(plan, operation, number));
        }
    }
    clock.sleep_until(plan.workload.duration_micros).await;
    let last = plan.workload.duration_micros + plan.workload.client_timeout_micros + 1_000_000;
    while lock(&shared.recorder).is_any_in_flight() && clock.now_micros() < last {
        tokio::time::sleep(LOOK).await;
    }
    // Closing its queue ends a session. Any that still await a response are past their timeout and are aborted.
    sessions.queues.clear();
    sessions.tasks.abort_all();
    while let Some(ended) = sessions.tasks.join_next().await {
        if let Some(panic) = ended.err().filter(tokio::task::JoinError::is_panic) {
            std::panic::resume_unwind(panic.into_panic());
        }
    }
    let history = std::mem::take(&mut *lock(&shared.recorder)).finish();
    ExternalObservations { history, ..std::mem::take(&mut *lock(&shared.seen)) }
}

/// Sends the seed's generated operations, each on an idle or new session.
async fn send_drawn(shared: &Arc<Shared>, sessions: &mut Sessions, seed: u64, progress: &Progress) {
    let plan = &shared.plan;
    let members: Vec<NodeId> = plan.cluster.nodes().collect();
    let placement = Placement::new(1, &members, usize::from(plan.cluster.replication), plan.cluster.partition_count)
        .and_then(|placement| placement.in_zones(plan.zones.clone()))
        .expect("validation rejects impossible placements");
    let mut arrivals = Arrivals::new(simulator_rng(seed).fork(ARRIVALS), plan);
    while let Some(at_micros) = arrivals.next_micros() {
        shared.clock.sleep_until(at_micros).await;
        progress.store(at_micros, Ordering::Relaxed);
        let place = arrivals.place(sessions.next.len());
        let idle = arrivals.take_idle(&mut lock(&shared.idle)[place]);
        let session = match idle {
            Some(session) => session,
            None => sessions.open(shared, sessions.next[place]),
        };
        let order = arrivals.order(|key| placement.explain(key.as_bytes()).replicas, session);
        // The send fails if the session panicked. The panic is propagated at the end.
        let _ = sessions.queues[&session].send(order);
    }
}

/// All sessions that were ever opened. Session *n* is near node `n mod nodes`.
struct Sessions {
    queues: BTreeMap<u32, mpsc::UnboundedSender<Order>>,
    /// For each node the number of its next session.
    next: Vec<u32>,
    tasks: JoinSet<()>,
}

impl Sessions {
    fn open(&mut self, shared: &Arc<Shared>, session: u32) -> u32 {
        let place = session as usize % self.next.len();
        self.next[place] = session + self.next.len() as u32;
        let (sender, orders) = mpsc::unbounded_channel();
        self.queues.insert(session, sender);
        self.tasks.spawn(serve_session(shared.clone(), session, orders));
        session
    }
}

async fn serve_session(shared: Arc<Shared>, session: u32, mut orders: mpsc::UnboundedReceiver<Order>) {
    let plan = &shared.plan;
    let timeout = Duration::from_micros(plan.cluster.coordinator_timeout_micros);
    let client_timeout = Duration::from_micros(plan.workload.client_timeout_micros);
    let (client, world) = shared.nodes.client(client_id(session), near_node(session, plan.cluster.node_count));
    let client = client.in_keyspace(workloads::of(plan).keyspace());
    let client = if plan.workload.remembers { client } else { client.without_session() };
    let mut client = client.with_patience(client_timeout.saturating_sub(timeout));
    let timeout = timeout.min(client_timeout);
    while let Some(order) = orders.recv().await {
        client.ask_node(order.node);
        let id = shared.invoke(session, &order);
        let now = || shared.clock.now_micros();
        let context = Context { plan, session, timeout, now_micros: &now, follows_another: false };
        let asked = workloads::operations(plan).perform(&mut client, &order, context).await;
        let early = refused_early(plan, &asked, timeout);
        let Asked { outcome, report, swap, rewrite, version, .. } = asked;
        let completed_micros = now();
        let is_unknown = matches!(outcome, Outcome::Unknown { .. });
        let mut seen = lock(&shared.seen);
        seen.swaps.extend(swap.map(|swap| (id.0, swap)));
        seen.rewrites.extend(rewrite.map(|rewrite| (id.0, rewrite)));
        seen.versions.extend(version.map(|version| (id.0, version)));
        seen.refused_early.extend(early.map(|reason| (id.0, reason)));
        seen.reports.extend(report.map(|report| (id.0, report)));
        lock(&shared.recorder).complete(id, completed_micros, outcome);
        drop(seen);
        if is_unknown {
            break;
        }
        shared.rest(session);
    }
    cluster::world::ClusterWorld::network(&world).close().await;
}

impl Shared {
    /// Marks a session as idle.
    fn rest(&self, session: u32) {
        let mut idle = lock(&self.idle);
        let place = session as usize % idle.len();
        idle[place].push(session);
    }

    fn invoke(&self, session: u32, order: &Order) -> OperationId {
        lock(&self.recorder).invoke(order.invocation(&self.plan, session, self.clock.now_micros()))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}
