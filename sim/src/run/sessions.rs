//! The clients of a run: open-loop arrivals, sessions with one operation in flight each, and the recorded history.
//!
//! ```text
//!   arrivals ─▶ a node ─▶ an idle session there, or a new one ─▶ invoke ─▶ the real client code ─▶ ok │ fail │ unknown
//!                                     ▲                                                            │        ╰─▶ closed
//!                                     ╰───────────────────── idle again ◀──────────────────────────╯
//! ```
//!
//! Load never drops, in total or per node: an arrival that finds no idle session at its node opens a new one, even while the node is
//! down. Explicitly listed operations go to the sessions that they name. Values are unique (`v17`), and are stored with their length
//! (`v17:100`) and padded to it.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use cluster::client::{Client, Versioned};
use cluster::coordinator::{ConsistencyReport, Failure, Level};
use cluster::world::{ClientId, ClusterWorld, NodeId};
use engine::world::{Rng, TaskHandle as _};
use tokio::sync::mpsc;

use super::Progress;
pub(super) use super::arrivals::Order;
use super::arrivals::{ARRIVALS, Arrivals};
use super::detail::Reports;
use super::nodes::Cluster;
use super::setup::keyspace_of;
use super::{carts, cells, defaults, documents, registers, replicas, settings};
use crate::check::linearizable::Swap;
use crate::check::refusals;
use crate::check::removals::{Rewrite, Rewrites};
use crate::history::{History, OperationId, OperationKind, Outcome, Recorder};
use crate::scenario::{Plan, ReadBy, Target, near_node};
use crate::world::{ClientWorld, Laboratory, SimulatedTask};

/// The padding character, which never occurs in a value's name or length.
const PADDING: char = '.';

/// How many bytes of an unrecognized value are shown.
const VALUE_NAME_BYTES_MAX: usize = 24;

/// The network identity of a session.
pub(crate) fn client_id(session: u32) -> ClientId {
    ClientId(u64::from(session))
}

/// The name of a key.
pub(crate) fn key_name(key: u32) -> String {
    format!("k{key}")
}

/// What sessions and arrivals share.
struct Shared {
    laboratory: Laboratory,
    plan: Arc<Plan>,
    zero: u64,
    recorder: Mutex<Recorder>,
    /// Idle sessions, by near node.
    idle: Mutex<Vec<Vec<u32>>>,
    /// The encoded replica states, by operation.
    replica_states: Mutex<BTreeMap<u32, u32>>,
    /// Premature failures, with the reason (see `check::refusals`).
    refused_early: Mutex<BTreeMap<u32, String>>,
    /// The expected value of each compare-and-set.
    swaps: Mutex<BTreeMap<u32, Swap>>,
    /// The cart contents that each cart update read.
    rewrites: Mutex<Rewrites>,
    /// Coordinators' consistency reports, if requested.
    reports: Option<Reports>,
}

/// The client history, and per-operation data derived from responses.
pub(super) struct Seen {
    pub(super) history: History,
    /// The encoded replica states (see `replicas`).
    pub(super) replica_states: BTreeMap<u32, u32>,
    /// Premature failures, with the reason (see `check::refusals`).
    pub(super) refused_early: BTreeMap<u32, String>,
    /// The expected value of each compare-and-set.
    pub(super) swaps: BTreeMap<u32, Swap>,
    /// The cart contents that each cart update read.
    pub(super) rewrites: Rewrites,
    /// Violations found by the concurrent keyspace changes.
    pub(super) wrong: Vec<String>,
}

/// Sends operations until the workload's end, and waits for those in flight.
pub(super) async fn run_workload(
    laboratory: &Laboratory,
    cluster: &Cluster,
    plan: &Arc<Plan>,
    zero: u64,
    progress: &Progress,
    reports: Option<Reports>,
) -> Seen {
    let shared = Arc::new(Shared {
        laboratory: laboratory.clone(),
        plan: plan.clone(),
        zero,
        recorder: Mutex::new(Recorder::with_room_for(plan.workload.arrivals_expected())),
        idle: Mutex::new(vec![Vec::new(); cluster.nodes().count()]),
        replica_states: Mutex::default(),
        refused_early: Mutex::default(),
        swaps: Mutex::default(),
        rewrites: Mutex::default(),
        reports,
    });
    let mut sessions = Sessions::of(cluster.nodes().count() as u32);
    for _ in 0..plan.workload.client_count {
        let session = sessions.open(&shared, sessions.next());
        shared.rest(session);
    }
    let changes = begin_changes(laboratory, cluster, plan, zero);
    if plan.workload.operations.is_empty() {
        send_drawn(&shared, cluster, &mut sessions, progress).await;
    } else {
        send_listed(&shared, cluster, &sessions, progress).await;
    }
    drain(&shared).await;
    let wrong = match changes {
        Some(changes) => changes.join().await.unwrap_or_default(),
        None => Vec::new(),
    };
    for session in sessions.orders.keys() {
        laboratory.end_client(client_id(*session));
    }
    let history = std::mem::take(&mut *lock(&shared.recorder)).finish();
    let replica_states = std::mem::take(&mut *lock(&shared.replica_states));
    let refused_early = std::mem::take(&mut *lock(&shared.refused_early));
    let swaps = std::mem::take(&mut *lock(&shared.swaps));
    let rewrites = std::mem::take(&mut *lock(&shared.rewrites));
    Seen { history, replica_states, refused_early, swaps, rewrites, wrong }
}

/// Starts the concurrent keyspace changes of workloads that have them. The task returns the violations found.
fn begin_changes(
    laboratory: &Laboratory,
    cluster: &Cluster,
    plan: &Arc<Plan>,
    zero: u64,
) -> Option<SimulatedTask<Vec<String>>> {
    let (shared, plan) = ((laboratory.clone(), cluster.clone()), plan.clone());
    match plan.workload.target {
        Target::Documents => Some(laboratory.spawn(documents::change_all(shared.0, shared.1, plan, zero))),
        Target::Defaults => {
            let end = zero + plan.workload.duration_micros;
            Some(laboratory.spawn(defaults::change(shared.0, shared.1, plan, end)))
        }
        _ => None,
    }
}

/// Sends randomly generated operations, each to an idle session or a new one.
async fn send_drawn(shared: &Arc<Shared>, cluster: &Cluster, sessions: &mut Sessions, progress: &Progress) {
    let (laboratory, plan) = (&shared.laboratory, &shared.plan);
    let mut arrivals = Arrivals::new(laboratory.rng(ARRIVALS), plan);
    while let Some(at_micros) = arrivals.next_micros() {
        laboratory.sleep_until_micros(shared.zero + at_micros).await;
        progress.store(at_micros, Ordering::Relaxed);
        cluster.ledger.poll(cluster);
        let place = arrivals.place(sessions.next.len());
        let idle = arrivals.take_idle(&mut lock(&shared.idle)[place]);
        let session = idle.unwrap_or_else(|| sessions.open(shared, sessions.next[place]));
        let order = arrivals.order(|key| cluster.explain(keyspace_of(plan), key).replicas, session);
        // A session that was closed is never idle again, so its queue is never used again.
        let sent = sessions.orders[&session].send(order);
        assert!(sent.is_ok(), "session {session} is idle, so it is waiting for an operation");
    }
}

/// Sends the explicitly listed operations.
async fn send_listed(shared: &Arc<Shared>, cluster: &Cluster, sessions: &Sessions, progress: &Progress) {
    let (laboratory, workload) = (&shared.laboratory, &shared.plan.workload);
    for (operation, number) in workload.operations.iter().zip(1..) {
        laboratory.sleep_until_micros(shared.zero + operation.at_micros).await;
        progress.store(operation.at_micros, Ordering::Relaxed);
        cluster.ledger.poll(cluster);
        let order = Order::listed(&shared.plan, operation, number);
        // A closed client drops the operation; a busy one queues it.
        let _ = sessions.orders[&operation.client].send(order);
    }
    // Let the last operation start before `drain` checks for operations in flight.
    laboratory.sleep_micros(1).await;
}

/// Waits until no operation is in flight, for at most the client timeout plus a second after the workload.
async fn drain(shared: &Shared) {
    let last = shared.plan.workload.duration_micros + shared.plan.workload.client_timeout_micros + 1_000_000;
    while shared.laboratory.now_micros() < shared.zero + last {
        if !lock(&shared.recorder).is_any_in_flight() {
            return;
        }
        shared.laboratory.sleep_micros(super::nodes::LOOK_MICROS).await;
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
        let world = shared.laboratory.client(client_id(session), Some(near));
        let (sender, orders) = mpsc::unbounded_channel();
        let before = self.orders.insert(session, sender);
        assert!(before.is_none(), "session {session} is opened once");
        drop(shared.laboratory.spawn(serve_session(shared.clone(), session, world, orders)));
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
    let client = Client::new(world, NodeId(1)).in_keyspace(keyspace_of(&shared.plan));
    let client = if shared.plan.workload.remembers { client } else { client.without_session() };
    let mut client = client.with_patience(client_timeout.saturating_sub(timeout));
    let timeout = timeout.min(client_timeout);
    while let Some(order) = orders.recv().await {
        client.ask_node(order.node);
        let id = shared.invoke(session, &order);
        let now = || shared.laboratory.now_micros();
        let Asked { outcome, report, swap, rewrite } =
            ask(&mut client, &order, (session, &shared.plan), timeout, now).await;
        lock(&shared.swaps).extend(swap.map(|swap| (id.0, swap)));
        lock(&shared.rewrites).extend(rewrite.map(|rewrite| (id.0, rewrite)));
        if let Some(report) = &report {
            lock(&shared.replica_states).insert(id.0, replicas::state(report));
        }
        if let Some(reason) = refused_early(&shared.plan, &outcome, report.as_ref(), timeout) {
            lock(&shared.refused_early).insert(id.0, reason);
        }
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

/// An operation's outcome, its consistency report, and its compare-and-set or cart details.
pub(crate) struct Asked {
    pub(crate) outcome: Outcome,
    pub(crate) report: Option<ConsistencyReport>,
    pub(crate) swap: Option<Swap>,
    pub(crate) rewrite: Option<Rewrite>,
}

impl From<(Outcome, Option<ConsistencyReport>)> for Asked {
    fn from((outcome, report): (Outcome, Option<ConsistencyReport>)) -> Self {
        Self { outcome, report, swap: None, rewrite: None }
    }
}

impl From<((Outcome, Option<ConsistencyReport>), Option<Swap>)> for Asked {
    fn from(((outcome, report), swap): ((Outcome, Option<ConsistencyReport>), Option<Swap>)) -> Self {
        Self { outcome, report, swap, rewrite: None }
    }
}

/// Performs a session's operation, in a simulated or real cluster. `now_micros` may read any clock.
pub(crate) async fn ask<W: ClusterWorld>(
    client: &mut Client<W>,
    order: &Order,
    (session, plan): (u32, &Plan),
    timeout: Duration,
    now_micros: impl Fn() -> u64,
) -> Asked {
    let (level, compressible) = (plan.level(session, order.kind), plan.workload.compressible);
    let levels = (plan.level(session, OperationKind::Read), level);
    let is_left_out = plan.workload.target == Target::Defaults && level == plan.workload.consistency.of(order.kind);
    let named = (!is_left_out).then_some(level);
    match (plan.workload.target, plan.workload.read_by) {
        (Target::Settings, _) => (settings::perform(client, order, timeout, compressible).await, None).into(),
        (Target::Carts, _) => {
            // A read would repair a replica that has forgotten its own unsynced siblings, before it creates the next one.
            let adds_blindly = plan.cluster.durability != crate::scenario::Durability::Always;
            carts::perform(client, order, levels, (timeout, adds_blindly), now_micros).await
        }
        (Target::Registers, _) => registers::perform(client, order, levels, timeout).await.into(),
        (Target::Cells, _) => cells::perform(client, order, (session, level), timeout, &now_micros).await.into(),
        // Boxed, so that this large future does not inflate the sessions of other workloads.
        (Target::Documents, _) => Box::pin(documents::perform(client, order, levels, timeout, session)).await.into(),
        (_, ReadBy::Scan) if order.kind == OperationKind::Read => {
            let key = key_name(order.key);
            // Some sessions use many small pages, others a few large ones.
            let scan = if session.is_multiple_of(2) {
                Scan { from: &key[..key.len() - 1], rows_a_page: 3 }
            } else {
                Scan { from: "k", rows_a_page: 1_000 }
            };
            let total = Duration::from_micros(plan.workload.client_timeout_micros);
            (scan.find(client, &key, named, (timeout, total), now_micros).await, None).into()
        }
        _ => perform(client, order, named, timeout, compressible).await.into(),
    }
}

/// Why an operation failed prematurely, if it did (see `check::refusals`).
pub(crate) fn refused_early(
    plan: &Plan,
    outcome: &Outcome,
    report: Option<&ConsistencyReport>,
    timeout: Duration,
) -> Option<String> {
    if let Outcome::Fail { reason } = outcome
        && reason.starts_with(registers::WRONGLY)
    {
        return Some(reason.clone());
    }
    // During a rebalance, the coordinator contacts more nodes than the replication factor; skip those reports.
    let failed =
        |report: &&ConsistencyReport| !outcome.is_ok() && report.answers.len() <= usize::from(plan.cluster.replication);
    report.filter(failed).and_then(|report| refusals::too_early(report, timeout.as_micros() as u64))
}

/// Sends one operation and returns its outcome and consistency report.
pub(super) async fn perform<W: ClusterWorld>(
    client: &mut Client<W>,
    order: &Order,
    level: impl Into<Option<Level>>,
    timeout: Duration,
    compressible: bool,
) -> (Outcome, Option<ConsistencyReport>) {
    let key = Bytes::from(key_name(order.key));
    match (order.kind, order.stored(compressible)) {
        (OperationKind::Read, _) => {
            let read = client.get(key, level, timeout).await;
            let value = |read: Versioned| Outcome::Ok { value: read.value.as_deref().map(value_text) };
            (read.result.map_or_else(outcome, value), read.report)
        }
        (OperationKind::Write, Some(value)) => {
            let written = client.put(key, value, level, timeout).await;
            (written.result.map_or_else(outcome, |_| Outcome::acknowledged()), written.report)
        }
        (OperationKind::Write, None) => unreachable!("every write has a value"),
        (OperationKind::Delete, _) => {
            let deleted = client.delete(key, level, timeout).await;
            (deleted.result.map_or_else(outcome, |_| Outcome::acknowledged()), deleted.report)
        }
    }
}

/// A scan that reads one key, page by page until it has passed it.
struct Scan<'s> {
    /// The start key, at or before the wanted key.
    from: &'s str,
    rows_a_page: usize,
}

impl Scan<'_> {
    /// Each page is a request with its own `timeout`, and the whole scan ends after `total`. The scan has no end key, so a page must be
    /// correct however far it extends.
    async fn find<W: ClusterWorld>(
        self,
        client: &mut Client<W>,
        key: &str,
        level: Option<Level>,
        (timeout, total): (Duration, Duration),
        now_micros: impl Fn() -> u64,
    ) -> Outcome {
        let mut from = Bytes::copy_from_slice(self.from.as_bytes());
        let deadline = now_micros() + total.as_micros() as u64;
        loop {
            let left = Duration::from_micros(deadline.saturating_sub(now_micros())).min(timeout);
            if left.is_zero() {
                return Outcome::Fail { reason: "the scan timed out before the next page".to_string() };
            }
            let page = match client.scan(from, Bytes::new(), self.rows_a_page, level, left).await.result {
                Ok(page) => page,
                Err(failure) => return outcome(failure),
            };
            let found = page.rows.iter().find(|(found, _)| found == key.as_bytes());
            match (found, page.next) {
                (Some((_, value)), _) => return Outcome::Ok { value: Some(value_text(value)) },
                (None, Some(next)) if *next <= *key.as_bytes() => from = next,
                (None, _) => return Outcome::Ok { value: None },
            }
        }
    }
}

pub(crate) fn outcome(failure: Failure) -> Outcome {
    if failure.unknown { Outcome::Unknown { reason: failure.reason } } else { Outcome::Fail { reason: failure.reason } }
}

pub(crate) fn value_name(number: u64) -> String {
    format!("v{number}")
}

/// A value's bytes: its name, its length, and padding up to that length, so that truncation is detectable.
pub(crate) fn stored_value(number: u64, length: usize, compressible: bool) -> Bytes {
    let mut value = format!("{}:{length}", value_name(number)).into_bytes();
    assert!(value.len() <= length, "validation makes every value large enough for its name and length");
    let padding = length - value.len();
    if compressible {
        value.resize(length, PADDING as u8);
    } else {
        value.extend(noise(&value_name(number), padding));
    }
    Bytes::from(value)
}

/// Incompressible padding: one padding character, then random letters seeded by the value's name.
fn noise(name: &str, length: usize) -> Vec<u8> {
    let mut rng = Rng::from_seed(u64::from(crc32fast::hash(name.as_bytes())));
    let letters = std::iter::repeat_with(|| rng.next_u64().to_le_bytes()).flatten().map(|byte| b'a' + byte % 26);
    std::iter::once(PADDING as u8).chain(letters).take(length).collect()
}

/// The name of a stored value. Corrupt or truncated bytes yield a description instead, which matches no write.
pub(crate) fn value_text(value: &[u8]) -> String {
    if let Some(name) = value.starts_with(b"{").then(|| documents::name_in(value)).flatten() {
        return name;
    }
    let (head, padding) = value.split_at(value.iter().position(|byte| *byte == PADDING as u8).unwrap_or(value.len()));
    // No early exit, so that the compiler can vectorize the loop.
    let is_blank = padding.iter().fold(true, |is_blank, byte| is_blank & (*byte == PADDING as u8));
    let is_padded = |name: &str| is_blank || padding == noise(name, padding.len());
    match std::str::from_utf8(head).ok().and_then(|text| text.rsplit_once(':')) {
        Some((name, length)) if length.parse() == Ok(value.len()) && is_padded(name) => name.to_string(),
        _ => {
            let beginning = value[..value.len().min(VALUE_NAME_BYTES_MAX)].escape_ascii();
            format!("{beginning}... ({} bytes, crc {:08x})", value.len(), crc32fast::hash(value))
        }
    }
}

impl Shared {
    /// Marks a session idle.
    fn rest(&self, session: u32) {
        let mut idle = lock(&self.idle);
        let place = session as usize % idle.len();
        idle[place].push(session);
    }

    fn now(&self) -> u64 {
        self.laboratory.now_micros() - self.zero
    }

    fn invoke(&self, session: u32, order: &Order) -> OperationId {
        let number = order.value.map_or(0, |(number, _)| number);
        let words = [u64::from(session), order.kind as u64, u64::from(order.key), number, u64::from(order.node.0)];
        self.laboratory.trace("invoke", &words);
        lock(&self.recorder).invoke(order.invocation(&self.plan, session, self.now()))
    }

    fn complete(&self, id: OperationId, outcome: Outcome) {
        let (kind, seen) = match &outcome {
            Outcome::Ok { value: Some(value) } => (1, u64::from(crc32fast::hash(value.as_bytes()))),
            Outcome::Ok { value: None } => (2, 0),
            Outcome::Fail { reason } => (3, reason.len() as u64),
            Outcome::Unknown { reason } => (4, reason.len() as u64),
        };
        self.laboratory.trace("complete", &[u64::from(id.0), kind, seen]);
        lock(&self.recorder).complete(id, self.now(), outcome);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_its_name_only_while_it_is_whole() {
        for compressible in [true, false] {
            let value = stored_value(17, 100, compressible);
            assert_eq!(value_text(&value), "v17");
            let spoilt = [&value[..99], b"!"].concat();
            for wrong in [&value[..99], &spoilt, &value[..3], b"", b"\xff\xfe", b"v17"] {
                assert_ne!(value_text(wrong), "v17", "{} bytes were mistaken for the value", wrong.len());
            }
        }
    }
}
