//! The expectation `recovers_within`: while enough nodes work, requests succeed and nodes report that they are ready.
//!
//! ```text
//!   a node works      it has run without a restart, with an accurate clock and untouched by faults, for `recovers_within`
//!   a request is due  its coordinator works, and so do enough of its key's replicas, of the members and of the voters
//!   a violation       due requests keep failing: through one node, or in one partition
//!   vacuous           no request was due, none after an outage, or the workload ends in one
//! ```
//!
//! Faults on other nodes may stay. Single failures are tolerated, because frames are lost and writers conflict in a healthy cluster too.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use cluster::coordinator::{Level, majority};
use cluster::outcome::{Cause, ErrorCode};
use cluster::ring::{PartitionId, Placement};
use cluster::world::NodeId;
use parking_lot::Mutex;
use reports::facts::{AnomalyFact, ExpectationFact, Held};
use stormglass_harness::load::LoadCheck;

use super::activity::{Reach, Sample, Timeline};
use super::checks::requests::{FAILED_REQUEST, anomaly};
use super::errors::RecordedError;
use super::nodes::Cluster;
use super::{Observed, workloads};
use crate::check::linearizable::Swap;
use crate::history::{Operation, OperationKind, Outcome};
use crate::scenario::{Member, MetadataFault, ReadBy, ResolvedFault, Scenario, WorkloadKind, time_text};
use crate::world::Simulator;

/// A violation takes this many failures in a row, over at least this time.
const FAILURES_LEAST: usize = 8;
const OUTAGE_MICROS: u64 = 2_000_000;

const PROBE_INTERVAL_MICROS: u64 = 250_000;

/// A timeout must allow for this many of the slowest round trips and disk calls.
const SLACK: u64 = 8;

/// With smaller WAL segments, most commits also seal one segment and begin the next, which takes this many syncs in a row.
const SEGMENT_BYTES_SMALL: u64 = 4 << 10;
const SYNCS_OF_A_NEW_SEGMENT: u64 = 4;

/// One readiness check. Times count from the start of the run.
#[derive(Debug, Clone)]
pub(super) struct Probe {
    node: NodeId,
    during: Range<u64>,
    failure: Option<String>,
}

/// The readiness checks so far.
#[derive(Default)]
pub(super) struct Probes(Arc<Mutex<Vec<Probe>>>);

impl Probes {
    pub(super) fn take(self) -> Vec<Probe> {
        std::mem::take(&mut self.0.lock())
    }
}

/// Checks the readiness of one node throughout the workload, as a load balancer would.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Probes {
    let probes = Probes::default();
    if plan.recovers_within_micros().is_none() {
        return probes;
    }
    let node = NodeId(1 + simulator.rng("readiness").below(plan.cluster.node_count.into()) as u16);
    let (end, timeout) = (zero + plan.workload.duration_micros, plan.cluster.coordinator_timeout_micros);
    let (own, cluster, found) = (simulator.clone(), cluster.clone(), probes.0.clone());
    drop(simulator.spawn(async move {
        while own.now_micros() < end {
            let (began, timeout) = (own.now_micros(), Duration::from_micros(timeout));
            if let Some(serving) = cluster.member(node).serving() {
                let ready = cluster.unless_it_dies(serving.check_ready(timeout), timeout).await;
                let failure = ready.unwrap_or_else(|| Err("no response".to_string())).err();
                let probe = Probe { node, during: began..own.now_micros(), failure };
                found.lock().push(probe);
            }
            own.sleep_micros(PROBE_INTERVAL_MICROS).await;
        }
    }));
    probes
}

/// The nodes that a fault may keep from working. Crashes show in the samples instead.
pub(super) fn reach(injection: &ResolvedFault) -> Reach {
    let nodes = |members: &[&Member]| {
        let node = |member: &&Member| if let Member::Node(node) = member { Some(*node) } else { None };
        members.iter().map(node).collect::<Option<_>>().map_or(Reach::All, Reach::Nodes)
    };
    match injection {
        ResolvedFault::Partition { groups } | ResolvedFault::Flapping { groups, .. } => {
            let mut groups: Vec<&Vec<Member>> = groups.iter().collect();
            groups.sort_by_key(|group| group.len());
            match groups.iter().flat_map(|group| *group).all(|member| matches!(member, Member::Node(_))) {
                true => nodes(&groups.into_iter().rev().skip(1).flatten().collect::<Vec<_>>()),
                false => Reach::All,
            }
        }
        ResolvedFault::PartitionOneWay { from, to }
        | ResolvedFault::SlowLink { from, to, .. }
        | ResolvedFault::Way { from, to, .. } => nodes(&from.iter().chain(to).collect::<Vec<_>>()),
        ResolvedFault::Messages { from, to, .. } if !from.is_empty() || !to.is_empty() => {
            nodes(&from.iter().chain(to).collect::<Vec<_>>())
        }
        ResolvedFault::Messages { .. }
        | ResolvedFault::Network { .. }
        | ResolvedFault::Bridge { .. }
        | ResolvedFault::MajoritiesRing { .. }
        | ResolvedFault::Metadata(
            MetadataFault::IsolateLeader | MetadataFault::PauseLeader | MetadataFault::StrandLeader,
        ) => Reach::All,
        ResolvedFault::ClockStep { .. } => Reach::Nodes(BTreeSet::new()),
        other => Reach::Nodes(other.nodes().into_iter().collect()),
    }
}

/// Whether the network and a node's disk leave room for a request with this timeout.
pub(super) fn is_fast_enough(plan: &Scenario, node: NodeId, timeout_micros: u64) -> bool {
    let Scenario { cluster, network, disk, .. } = plan;
    let own = disk.nodes.iter().find(|(slow, _)| *slow == node).map_or(disk.latency, |(_, latency)| *latency);
    let syncs = if cluster.wal_segment_bytes < SEGMENT_BYTES_SMALL { SYNCS_OF_A_NEW_SEGMENT } else { 1 };
    (network.latency.p99_micros + syncs * own.p99_micros) * SLACK <= timeout_micros
}

/// Decides which requests were due.
struct Judge<'r> {
    plan: &'r Scenario,
    timeline: &'r Timeline,
    within_micros: u64,
}

impl Judge<'_> {
    /// The samples from `within_micros` before a request, or from the first, until its end; none if they end earlier.
    fn samples(&self, during: &Range<u64>) -> &[Sample] {
        let (all, from) = (&self.timeline.samples, during.start.saturating_sub(self.within_micros));
        let (first, last) =
            (all.partition_point(|it| it.at_micros <= from), all.partition_point(|it| it.at_micros < during.end));
        all.get(first.saturating_sub(1)..=last).unwrap_or_default()
    }

    fn working(&self, samples: &[Sample], during: &Range<u64>) -> BTreeSet<NodeId> {
        let Some(first) = samples.first() else { return BTreeSet::new() };
        let is_steady =
            |(node, process): &(&NodeId, &u64)| samples.iter().all(|it| it.running.get(node) == Some(process));
        let mut working: BTreeSet<NodeId> = first.running.iter().filter(is_steady).map(|(node, _)| *node).collect();
        working.retain(|node| is_fast_enough(self.plan, *node, self.plan.cluster.coordinator_timeout_micros));
        for fault in self.timeline.disturbances.iter().filter(|fault| fault.during.start <= during.end) {
            if fault.damages || fault.during.end >= first.at_micros {
                working.retain(|node| matches!(&fault.reach, Reach::Nodes(nodes) if !nodes.contains(node)));
            }
        }
        working
    }

    /// Settings need the leader too, and a slow one must be detected before it is replaced. `grey_failure` bounds that time as well.
    fn awaits_new_leader(&self, during: &Range<u64>) -> bool {
        let is_recent = |began: u64| began <= during.end && during.start < began + self.within_micros;
        self.plan.workload.target == WorkloadKind::Settings
            && self.plan.load_checks().iter().any(|check| matches!(check, LoadCheck::GreyFailure { .. }))
            && self.timeline.disturbances.iter().any(|fault| is_recent(fault.during.start))
    }

    /// Whether a request had to succeed. `partition` is `None` if it needs them all, and `level` if it needs every replica.
    fn is_due(&self, node: NodeId, during: &Range<u64>, partition: Option<PartitionId>, level: Option<Level>) -> bool {
        if self.awaits_new_leader(during) {
            return false;
        }
        let samples = self.samples(during);
        let working = self.working(samples, during);
        let count = |nodes: &[NodeId]| nodes.iter().filter(|node| working.contains(node)).count();
        let has_majority = |nodes: &[NodeId]| count(nodes) >= majority(nodes.len());
        let is_local = level == Some(Level::LocalQuorum);
        let suffice = |nodes: &[NodeId]| {
            let global = level.filter(|_| !is_local);
            let required = global.and_then(|level| level.required(nodes.len()).ok()).unwrap_or(nodes.len());
            count(nodes) >= required.max(majority(nodes.len()))
        };
        let is_served = |placement: &Placement| {
            let mut needed = placement.all().filter(|one| partition.is_none_or(|partition| partition == *one));
            // Without a local replica a request cannot succeed. If its refusal is lost, the client only sees a timeout.
            let is_near = |other: &NodeId| placement.data_centre_of(*other) == placement.data_centre_of(node);
            let is_possible = |one| !is_local || placement.replicas(one).iter().any(is_near);
            has_majority(placement.members())
                && placement.pending_sources().keys().all(|source| working.contains(source))
                && needed.all(|one| {
                    is_possible(one) && suffice(placement.replicas(one)) && suffice(placement.next_replicas(one))
                })
        };
        let mut epochs = samples.chunk_by(|one, next| one.placement.epoch() == next.placement.epoch());
        working.contains(&node)
            && samples.iter().flat_map(|it| &it.voters).all(|voters| has_majority(voters))
            && epochs.all(|epoch| is_served(&epoch[0].placement))
    }

    /// The partition and the level of an operation, as [`Self::is_due`] takes them.
    fn demand(&self, operation: &Operation) -> (Option<PartitionId>, Option<Level>) {
        let (workload, placement) = (workloads::of(self.plan), &self.timeline.samples[0].placement);
        let may_scan = self.plan.workload.read_by != ReadBy::Get || workload.may_scan();
        let needs_all = may_scan && operation.kind == OperationKind::Read;
        let partition = (!needs_all).then(|| workload.partition_of(placement, &operation.key));
        let is_as_stated = workload.needs_only_recorded_level(self.plan);
        let level = operation.consistency.parse().ok().filter(|level| is_as_stated || *level == Level::LocalQuorum);
        (partition, level)
    }
}

/// Whether a failure is the system's answer to the load, to other clients or to a level that the placement rules out. It then says
/// nothing about its health.
fn is_expected(error: &RecordedError) -> bool {
    error.code == ErrorCode::ConditionFailed
        || matches!(error.cause, Some(Cause::Backlog | Cause::Contention | Cause::NoLocalReplica))
}

/// Whether a request was shed at a limit that no meter shows: in a hand-written scenario without meters, or where buggify narrows Raft's
/// replication. What is admitted then may time out in the queue.
fn is_at_unmetered_limit(plan: &Scenario, error: &RecordedError) -> bool {
    let narrows_raft = plan.buggify_sites.iter().flatten().any(|site| site == "Raft appends in flight");
    let is_unmetered = if plan.is_generated {
        narrows_raft && plan.workload.target == WorkloadKind::Settings
    } else {
        !super::load::has_meters(plan)
    };
    is_unmetered && error.cause == Some(Cause::Saturation)
}

/// Runs of consecutive failures, by what they have in common.
#[derive(Default)]
struct Streaks {
    open: BTreeMap<String, (u64, usize)>,
    violation: Option<String>,
    examined: u64,
}

impl Streaks {
    /// A run of failures that has not ended, and is long enough to become a violation.
    fn unfinished(&self) -> Option<String> {
        let (of, (_, count)) = self.open.iter().find(|(_, (_, count))| *count >= FAILURES_LEAST)?;
        Some(format!("the last {count} {of} failed"))
    }

    fn note(&mut self, of: String, at_micros: u64, failure: Option<&str>) {
        let Some(failure) = failure else {
            self.open.remove(&of);
            return;
        };
        let (since, count) = self.open.entry(of.clone()).or_insert((at_micros, 0));
        *count += 1;
        if *count >= FAILURES_LEAST && at_micros >= *since + OUTAGE_MICROS {
            let (since, until) = (time_text(*since / 1_000 * 1_000), time_text(at_micros / 1_000 * 1_000));
            self.violation.get_or_insert(format!("all {count} {of} failed from {since} to {until}: {failure}"));
        }
    }
}

impl Observed {
    /// Whether an operation succeeded, or was declined because of its condition or its document.
    pub(super) fn is_answered(&self, operation: &Operation) -> bool {
        is_answered(&operation.outcome, self.swaps.get(&operation.id))
    }
}

pub(super) fn is_answered(outcome: &Outcome, swap: Option<&Swap>) -> bool {
    let has_failed_condition = swap.is_some_and(|swap| swap.found.is_some());
    match outcome {
        Outcome::Ok { .. } => true,
        Outcome::Fail { reason } => {
            let code = ErrorCode::of_reason(reason);
            has_failed_condition || matches!(code, Some(ErrorCode::ConditionFailed | ErrorCode::SchemaViolation))
        }
        Outcome::Unknown { .. } => false,
    }
}

/// The verdict row; `None` if the scenario does not ask for it, or nothing was sampled.
pub(super) fn judge(plan: &Scenario, observed: &Observed, anomalies: &mut Vec<AnomalyFact>) -> Option<ExpectationFact> {
    let within_micros = plan.recovers_within_micros().filter(|_| !observed.timeline.samples.is_empty())?;
    let (judge, zero) = (Judge { plan, timeline: &observed.timeline, within_micros }, observed.zero_micros);
    let mut streaks = Streaks::default();
    // The requests since the last one that was due.
    let mut unjudged = Streaks::default();
    let mut witness = None;
    for operation in &observed.history.operations {
        let has_failed_condition = observed.swaps.get(&operation.id).is_some_and(|swap| swap.found.is_some());
        let error = observed.errors.get(&operation.id);
        let failure = match &operation.outcome {
            Outcome::Ok { .. } => None,
            _ if has_failed_condition => continue,
            _ if error.is_some_and(|error| is_at_unmetered_limit(plan, error)) => None,
            _ if observed
                .load
                .is_saturated(&(operation.invoked_micros..operation.completed_micros.unwrap_or(u64::MAX))) =>
            {
                continue;
            }
            _ if error.is_some_and(is_expected) => continue,
            Outcome::Fail { reason } | Outcome::Unknown { reason } => Some(reason.as_str()),
        };
        let (Ok(node), Some(completed)) = (operation.coordinator.parse(), operation.completed_micros) else { continue };
        let (at, (partition, level)) = (operation.invoked_micros, judge.demand(operation));
        let is_due = judge.is_due(node, &(zero + at..zero + completed), partition, level);
        streaks.examined += u64::from(is_due);
        let kind = if operation.kind == OperationKind::Read { "reads" } else { "writes" };
        if is_due {
            unjudged = Streaks::default();
        } else {
            unjudged.note(format!("{kind} through {node}"), at, failure);
        }
        if is_due || failure.is_none() {
            streaks.note(format!("{kind} through {node}"), at, failure);
            // Settings are in the metadata, so one that succeeds shows that all others are available.
            if let Some(partition) = partition.filter(|_| plan.workload.target != WorkloadKind::Settings) {
                streaks.note(format!("{kind} in partition {partition}"), at, failure);
            }
        }
        if let Some(violation) = &streaks.violation {
            witness.get_or_insert_with(|| anomaly(FAILED_REQUEST, operation, violation));
        }
    }
    anomalies.extend(witness);
    // Readiness concerns the default keyspace, which the samples describe only if the workload uses it.
    let level = plan.workload.target.is_default_keyspace().then_some(Level::Quorum);
    for Probe { node, during, failure } in &observed.probes {
        let samples = judge.samples(during);
        let all_work =
            samples.first().is_some_and(|it| judge.working(samples, during).len() >= it.placement.members().len());
        if failure.is_none() || ((all_work || level.is_some()) && judge.is_due(*node, during, None, level)) {
            streaks.note(format!("readiness checks of {node}"), during.start - zero, failure.as_deref());
        }
    }
    let unfinished = streaks.unfinished().or(unjudged.unfinished());
    // Every request of the calm phase is due, and shows that an outage at the end of the workload is over.
    streaks.examined += observed.calm_successes;
    let open_outage = unjudged.violation.or(unfinished).filter(|_| observed.calm_successes == 0);
    let (held, result, note) = match (streaks.violation, open_outage) {
        (Some(violation), _) => (Held::No, "no", violation),
        (None, Some(outage)) => {
            (Held::Vacuous, "unknown", format!("the workload ended before a recovery could be judged: {outage}"))
        }
        (None, None) if streaks.examined == 0 => (Held::Vacuous, "unknown", "no request was due".to_string()),
        (None, None) => (Held::Yes, "yes", String::new()),
    };
    Some(ExpectationFact {
        name: "recovers_within".to_string(),
        demanded: time_text(within_micros),
        observed: result.to_string(),
        examined: streaks.examined,
        held,
        note,
    })
}

#[cfg(test)]
mod tests {
    use super::super::activity::Disturbance;
    use super::*;
    use crate::check::linearizable::Swap;

    const SECOND: u64 = 1_000_000;
    const TIMEOUT: RecordedError = RecordedError { code: ErrorCode::Timeout, cause: None };

    /// The verdict on ten seconds in which writes through n1 fail from the third on, while `impaired` have faults until `until`.
    fn verdict(impaired: &[u16], until: u64, error: RecordedError) -> Held {
        verdict_of_swaps(impaired, until, error, None)
    }

    /// The same, where every write is the given compare-and-set.
    fn verdict_of_swaps(impaired: &[u16], until: u64, error: RecordedError, swap: Option<Swap>) -> Held {
        let plan = crate::scenario::Scenario::parse("x.yaml", "name: a\nabout: b\nexpect: { recovers_within: 3s }\n")
            .expect("a plan");
        let nodes = [1, 2, 3].map(NodeId);
        let placement = Arc::new(Placement::new(1, &nodes, 3, 4).expect("a placement"));
        let mut observed = Observed::default();
        for (id, at_micros) in (0..).zip((0..10 * SECOND).step_by(100_000)) {
            let (running, placement) = (nodes.map(|node| (node, 1)).into(), placement.clone());
            observed.timeline.samples.push(Sample { at_micros, running, placement, voters: [nodes.to_vec()].into() });
            observed.swaps.extend(swap.clone().map(|swap| (id, swap)));
            observed.errors.insert(id, error);
            // The message has no say.
            let failed = Outcome::Fail { reason: "the disk is overloaded by concurrent writes".to_string() };
            observed.history.operations.push(Operation {
                id,
                session: 0,
                coordinator: "n1".to_string(),
                key: "k1".to_string(),
                kind: OperationKind::Write,
                written: None,
                consistency: "quorum".to_string(),
                invoked_micros: at_micros,
                completed_micros: Some(at_micros + 1),
                outcome: if at_micros < 2 * SECOND { Outcome::acknowledged() } else { failed },
            });
        }
        let reach = Reach::Nodes(impaired.iter().copied().map(NodeId).collect());
        let fault =
            Disturbance { key: "pause", during: 2 * SECOND..until * SECOND, reach, damages: false, has_hit: true };
        observed.timeline.disturbances.push(fault);
        judge(&plan, &observed, &mut Vec::new()).expect("the plan asks for it").held
    }

    #[test]
    fn an_outage_is_a_violation_only_while_enough_nodes_have_worked_for_long_enough() {
        assert_eq!(verdict(&[3], 10, TIMEOUT), Held::No, "a quorum works throughout");
        assert_eq!(verdict(&[2, 3], 4, TIMEOUT), Held::No, "the outage outlasts its cause");
        assert_eq!(verdict(&[2, 3], 6, TIMEOUT), Held::Vacuous, "the run ends too early to tell");
        assert_eq!(verdict(&[1], 10, TIMEOUT), Held::Vacuous, "no recovery was examined");
    }

    #[test]
    fn a_failure_is_excused_by_its_cause_or_by_a_failed_condition() {
        for cause in [Cause::NoLocalReplica, Cause::Contention, Cause::Backlog, Cause::Saturation] {
            assert_eq!(verdict(&[3], 10, RecordedError { cause: Some(cause), ..TIMEOUT }), Held::Yes, "{cause:?}");
        }
        assert_eq!(verdict(&[3], 10, RecordedError { code: ErrorCode::ConditionFailed, cause: None }), Held::Yes);
        assert_eq!(verdict(&[3], 10, RecordedError { code: ErrorCode::Overloaded, cause: None }), Held::No);
    }

    #[test]
    fn a_compare_and_set_counts_as_an_outage_only_if_it_got_no_result() {
        let swap = |found| Some(Swap { expected: None, found });
        assert_eq!(verdict_of_swaps(&[3], 10, TIMEOUT, swap(Some(Some("v1".to_string())))), Held::Yes);
        assert_eq!(verdict_of_swaps(&[3], 10, TIMEOUT, swap(None)), Held::No);
    }
}
