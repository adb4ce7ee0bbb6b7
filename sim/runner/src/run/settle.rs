//! The liveness phase: after all faults heal, the cluster must converge within a virtual deadline.
//!
//! ```text
//!   all nodes serve, rebuilds finish ─▶ each node answers a write ─▶ anti-entropy repair (repair.rs)
//!     ─▶ are the replicas of every key equal? ──────────────── yes ─▶ read through two nodes
//!        ▲                 │ no
//!        ╰── read at `all` ╯   which triggers read repair, until the deadline
//! ```
//!
//! The write uses a key outside the checked workload. It may be rejected but must not time out. It precedes the reads because a peer
//! that mistakes a restarted node's requests for duplicates stops doing so after enough requests.
//!
//! The reads at `all` fix what repair could not compare because of node errors, and writes too recent for repair.
//!
//! A node that fails to start, or a replica that cannot read a key, is recorded instead of awaited, and the key is read from the
//! remaining replicas. The verdict decides whether the error is acceptable.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::{FailureKind, Level};
use cluster::world::{ClientId, NodeId};

use super::nodes::Cluster;
use super::transfers::{self, Blocked};
use super::workloads::values::key_name;
use super::workloads::{self, AtRest, Operations, Read, Versions, Workload};
use super::{Refusal, repair};
use crate::check::convergence::{FinalRead, KeyAtRest};
use crate::scenario::{Check, Scenario};
use crate::world::Simulator;

/// Within this much virtual time after the workload's end the cluster must serve every key at `all`.
const REST_MICROS: u64 = 60_000_000;

/// How much longer a member of the metadata group may take, while it keeps applying entries. Buggify can make each cost a sync.
const CATCH_UP_MICROS: u64 = 5 * REST_MICROS;

/// How long background repair after a round of reads may take, before replicas are compared.
const REPAIR_MICROS: u64 = 500_000;

/// How long a final read may take.
const READ_TIMEOUT: Duration = Duration::from_secs(2);

/// The minimum number of attempts per read, even after the deadline, because a few lost frames prove nothing.
const READS_LEAST: u32 = 6;

/// The same until one read has failed for good. At `all` on six replicas, one attempt in three may meet a lost frame or an injected refusal.
const READS_LEAST_AT_FIRST: u32 = 24;

/// The virtual time within which a node must answer a write, including retries.
const WRITE_MICROS: u64 = 30_000_000;

/// The first client id of the test harness's own clients.
const FIRST_CLIENT: u64 = 1 << 40;

/// The cluster's state after quiescence.
#[derive(Default)]
pub(super) struct Rest {
    /// Every key of the workload.
    pub(super) keys: BTreeMap<String, KeyAtRest>,
    /// Why it did not converge; empty if it did.
    pub(super) failures: Vec<String>,
    /// Keys whose replicas differed after anti-entropy repair.
    pub(super) unhealed: u64,
    /// Errors that individual nodes still return.
    pub(super) refusals: Vec<Refusal>,
}

/// Waits for convergence and reads the final state.
pub(super) async fn settle(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Rest {
    // Operators may have worked long past the end of the workload.
    let deadline = (zero + plan.workload.duration_micros + REST_MICROS).max(simulator.now_micros() + REST_MICROS / 2);
    let (mut failures, mut refused) = cluster.wait_until_started(simulator, deadline).await;
    // A call that failed before the faults ended may be reported only now.
    if refused.keys().any(|node| cluster.member(*node).has_start_met_a_fault()) {
        cluster.reopen_what_stopped();
        (failures, refused) = cluster.wait_until_started(simulator, deadline).await;
    }
    let does_not_start = |(node, reason)| Refusal { node, reason: format!("does not start: {reason}") };
    let mut refusals: Vec<Refusal> = refused.into_iter().map(does_not_start).collect();
    if !failures.is_empty() || refusals.len() == cluster.nodes().count() {
        return Rest { failures, refusals, ..Rest::default() };
    }
    match transfers::finish(simulator, cluster, deadline).await {
        Ok(rebuilt) => refusals.retain(|refusal| !rebuilt.contains(&refusal.node)),
        // The ledger still checks what is on the disks.
        Err(Blocked::GroupLost) => return Rest { refusals, ..Rest::default() },
        Err(Blocked::Stuck(failure)) => return Rest { failures: vec![failure], refusals, ..Rest::default() },
    }
    // A rebuild over a slow network may have used up much of the time.
    let deadline = deadline.max(simulator.now_micros() + REST_MICROS / 2);
    let (simulator, cluster) = (simulator.clone(), cluster.clone());
    let (workload, is_in_keyspace) = (workloads::operations(plan), plan.workload.target.kind().is_some());
    let (clients, reads_least) = (BTreeMap::new(), READS_LEAST_AT_FIRST);
    let mut readers = Readers { simulator, cluster, workload, is_in_keyspace, clients, deadline, reads_least };
    for (number, node) in (FIRST_CLIENT..).zip(readers.cluster.nodes()) {
        if refusals.iter().all(|refusal| refusal.node != node) {
            let client = Requester::new(readers.simulator.client(ClientId(number), Some(node)), node);
            let client = client.in_keyspace(workload.keyspace()).without_session();
            readers.clients.insert(node, client);
        }
    }
    // With a node missing, a write may legitimately time out.
    if refusals.is_empty() {
        refusals.extend(readers.write_through_each().await);
    }
    let rows_of = (workload.keyspace(), plan.workload.key_count);
    if let Some(expiry_micros) = workload.expiry_micros() {
        // Values expire first, so that none does between the reads of two replicas.
        readers.simulator.sleep_micros(expiry_micros).await;
    }
    let repair::Compared { mut false_claims, unhealed } = match is_in_keyspace {
        false => repair::Compared::default(),
        true => repair::compare(&readers.simulator, &readers.cluster, &mut readers.clients, rows_of).await,
    };
    let mut keys = BTreeMap::new();
    let mut restless: Vec<u32> = (0..plan.workload.key_count).collect();
    // Repair does not cover the metadata group.
    let mut must_be_read = !is_in_keyspace;
    let (mut lacks_quorum, mut repair_rounds) = (false, 0);
    let mut applied = applied_indexes(&readers.cluster);
    let mut catch_up_deadline = 0;
    while !restless.is_empty() {
        if must_be_read {
            for key in &restless {
                // This read only triggers read repair; values are checked after convergence.
                readers.read(*key, *key as usize).await;
            }
            readers.simulator.sleep_micros(REPAIR_MICROS).await;
            repair_rounds += 1;
        }
        must_be_read = true;
        // Read repair is best effort, and the final reads of the other keys may have used up the time.
        let now_micros = readers.simulator.now_micros();
        let applied_before = std::mem::replace(&mut applied, applied_indexes(&readers.cluster));
        let is_catching_up = applied.first() > applied_before.first() && applied.first() < applied_before.last();
        if !is_in_keyspace && is_catching_up {
            catch_up_deadline = (now_micros + REST_MICROS).min(deadline + CATCH_UP_MICROS);
        }
        let late = repair_rounds >= READS_LEAST && now_micros >= deadline.max(catch_up_deadline);
        let mut still = Vec::new();
        for key in restless {
            let (rows, unreadable) = rows(&readers.cluster, workload, key).await;
            // Unless a disk was damaged, a block that was quarantined after a failed read must become readable again.
            let may_refuse =
                is_in_keyspace && readers.cluster.may_lose_disks && !plan.expect.contains(&Check::Converged);
            let all_answer = may_refuse || unreadable.is_empty();
            let rests = all_answer && rows.values().all(|row| Some(row) == rows.values().next());
            if rests || late {
                // Consensus needs a majority of the replicas, whatever the level.
                let needs_majority = is_in_keyspace && plan.workload.target.uses_consensus();
                let is_readable = rows.len() > if needs_majority { unreadable.len() } else { 0 };
                lacks_quorum |= !is_readable;
                let reads = if is_readable { readers.read_twice(key).await } else { BTreeMap::new() };
                keys.insert(key_name(key), KeyAtRest { rows, reads });
                refusals.extend(unreadable);
            } else {
                still.push(key);
            }
        }
        restless = still;
    }
    let (Readers { simulator, cluster, .. }, is_healthy) = (&readers, refusals.is_empty());
    let at_rest = AtRest { simulator, cluster, plan, is_healthy, is_readable: !lacks_quorum };
    false_claims.extend(workload.check_at_rest(at_rest).await);
    Rest { keys, failures: false_claims, unhealed, refusals: one_a_node(refusals) }
}

/// How far the members of the metadata group have applied its log.
fn applied_indexes(cluster: &Cluster) -> BTreeSet<u64> {
    cluster.nodes().filter_map(|node| Some(cluster.member(node).serving()?.group().view().status.applied)).collect()
}

/// The first error of each node, annotated with the number of further errors.
fn one_a_node(refusals: Vec<Refusal>) -> Vec<Refusal> {
    let nodes: BTreeSet<NodeId> = refusals.iter().map(|refusal| refusal.node).collect();
    let told = |node| {
        let mut of_node = refusals.iter().filter(|refusal| refusal.node == node);
        let mut first = of_node.next()?.clone();
        let more = of_node.count();
        if more > 0 {
            first.reason = format!("{} (and {more} more)", first.reason);
        }
        Some(first)
    };
    nodes.into_iter().filter_map(told).collect()
}

/// The test harness's own clients, one near each serving node.
struct Readers {
    simulator: Simulator,
    cluster: Cluster,
    workload: &'static dyn Operations,
    /// False if its keys are in the metadata group, where levels do not apply.
    is_in_keyspace: bool,
    clients: BTreeMap<NodeId, Requester>,
    deadline: u64,
    reads_least: u32,
}

impl Readers {
    async fn read(&mut self, key: u32, place: usize) -> (NodeId, FinalRead) {
        let (node, read) = self.read_with_retries(key, place).await;
        if matches!(read, FinalRead::Failed(_)) {
            self.reads_least = READS_LEAST;
        }
        (node, read)
    }

    /// Reads a key at `all` through node `place` (modulo the node count), retrying until the deadline because a lossy network also affects
    /// a healthy cluster. If some replicas return errors, lowers the level to the number of readable replicas.
    async fn read_with_retries(&mut self, key: u32, place: usize) -> (NodeId, FinalRead) {
        let count = self.clients.len();
        let (node, client) = self.clients.iter_mut().nth(place % count).expect("a cluster that serves has nodes");
        // A node that is not serving will never respond.
        let is_node_missing = count < self.cluster.nodes().count();
        let mut level = if is_node_missing { answering(&self.cluster, self.workload, key).await } else { Level::All };
        let mut reads = 0;
        // The level fits this key's replicas only, and a scan needs it in every partition.
        let mut way = if is_node_missing { 0 } else { key };
        loop {
            reads += 1;
            if level == Level::Number(0) && self.is_in_keyspace {
                return (*node, FinalRead::Failed("every replica is unavailable".to_string()));
            }
            let now_micros = &|| self.simulator.now_micros();
            let read = Read { key: &key_name(key), way, level, timeout: READ_TIMEOUT, now_micros };
            match self.workload.read(client, read).await {
                Ok(value) => return (*node, value.map_or(FinalRead::Absent, FinalRead::Value)),
                Err(failure) if reads >= self.reads_least && self.simulator.now_micros() >= self.deadline => {
                    return (*node, FinalRead::Failed(failure.to_reason()));
                }
                Err(failure) if failure.kind == FailureKind::Refused || self.workload.expiry_micros().is_some() => {
                    level = answering(&self.cluster, self.workload, key).await;
                    // Even the scan of one row reads the entry after it, whose block may be corrupt.
                    if failure.kind == FailureKind::Refused && self.cluster.may_lose_disks {
                        way = 0;
                    }
                }
                Err(_) => {}
            }
            self.simulator.sleep_micros(super::nodes::LOOK_MICROS).await;
        }
    }

    /// Writes through every node, and returns those that never answered.
    async fn write_through_each(&mut self) -> Vec<Refusal> {
        let mut silent = Vec::new();
        for (node, client) in &mut self.clients {
            let (key, value) = self.workload.probe(Bytes::from(format!("written at rest through {node}")));
            let deadline = self.simulator.now_micros() + WRITE_MICROS;
            loop {
                let written = client.put(key.clone(), value.clone(), Some(Level::Quorum), READ_TIMEOUT).await;
                match written.result {
                    Err(failure) if failure.is_unknown() && failure.kind == FailureKind::Timeout => {
                        if self.simulator.now_micros() >= deadline {
                            let reason = format!("accepts no writes after healing: {}", failure.to_reason());
                            silent.push(Refusal { node: *node, reason });
                            break;
                        }
                    }
                    _ => break,
                }
            }
        }
        silent
    }

    /// Reads a key through two different nodes, where there are two.
    ///
    /// If a value may change between them, the reads are repeated until they agree.
    async fn read_twice(&mut self, key: u32) -> BTreeMap<String, FinalRead> {
        loop {
            let mut reads = BTreeMap::new();
            for place in [key as usize, key as usize + 1] {
                let (node, read) = self.read(key, place).await;
                reads.insert(node.to_string(), read);
            }
            let agree = reads.values().all(|read| Some(read) == reads.values().next());
            if agree || !self.workload.may_change_at_rest() || self.simulator.now_micros() >= self.deadline {
                return reads;
            }
        }
    }
}

/// The level that matches the number of readable replicas of a key; `all` if every replica is readable.
async fn answering(cluster: &Cluster, workload: &dyn Workload, key: u32) -> Level {
    let (rows, unreadable) = rows(cluster, workload, key).await;
    if unreadable.is_empty() { Level::All } else { Level::Number(u8::try_from(rows.len()).unwrap_or(u8::MAX)) }
}

/// A fingerprint of each replica's local value, and the errors of the replicas that cannot read it.
async fn rows(cluster: &Cluster, workload: &dyn Workload, key: u32) -> (Versions, Vec<Refusal>) {
    let (mut rows, mut unreadable) = (Versions::new(), Vec::new());
    for (node, held) in workload.replicas(cluster, &key_name(key)).await {
        match held {
            Ok(value) => drop(rows.insert(node.to_string(), value)),
            Err(reason) => unreadable.push(Refusal { node, reason }),
        }
    }
    (rows, unreadable)
}
