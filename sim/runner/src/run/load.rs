//! Connects a run to the harness's machines, meters and twin runs.
//! A twin ends with its last reading, and nothing else about it is checked.

use cluster::world::NodeId;
use reports::facts::{ExpectationFact, Held};
use stormglass_harness::load::{Attempt, Ending, LoadRecord, Metering, Subject, Twin};

use super::liveness::is_answered;
use super::nodes::Cluster;
use super::sessions::{ClientObservations, client_id};
use super::workloads::cells::READ_IS_DISCARDED;
use super::{Feature, Injected, Observed, Progress, Study, sealed};
use crate::history::Outcome;
use crate::scenario::{Check, Scenario};
use crate::world::{Recording, Simulator};

/// The heap of an idle node besides the engine's memory, and how often a node copies a value.
const BASE_BYTES: u64 = 2 << 20;
const COPIES: u64 = 3;
const REQUEST_MEMORY_MIN: u64 = 64 << 10;

/// What the memory of a node's machine leaves for its requests, as `memory_limit` does in production.
pub(super) fn request_memory(plan: &Scenario, node: NodeId) -> Option<usize> {
    let memory = Some(plan.load.resources(node).memory_bytes).filter(|bytes| *bytes > 0)?;
    let engine = super::setup::config(plan, node).memory_bytes as u64;
    Some((memory.saturating_sub(BASE_BYTES + engine) / COPIES).max(REQUEST_MEMORY_MIN) as usize)
}

pub(super) fn has_meters(plan: &Scenario) -> bool {
    !plan.load.is_empty() || !plan.load_checks().is_empty()
}

pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario) -> Option<Metering> {
    let machines = cluster.machines().iter().map(|(node, member)| (*node, member.machine.clone())).collect();
    Metering::begin(simulator, machines, &plan.load, &plan.load_checks(), plan.workload.duration_micros)
}

pub(super) async fn finish(
    metering: Option<Metering>,
    cluster: &Cluster,
    zero: u64,
    clients: &ClientObservations,
    injected: &[Injected],
) -> LoadRecord {
    let Some(metering) = metering else { return LoadRecord::default() };
    let arrivals = cluster.judge.take_arrival_micros();
    let mut attempts = Vec::new();
    for operation in &clients.history.operations {
        let Ok(node) = operation.coordinator.parse() else { continue };
        let ending = match &operation.outcome {
            _ if is_answered(&operation.outcome, clients.swaps.get(&operation.id)) => Ending::Served,
            Outcome::Fail { reason } if reason == READ_IS_DISCARDED => Ending::Served,
            Outcome::Unknown { .. } => Ending::Unknown,
            _ => Ending::Refused,
        };
        let operation_began_micros = operation.invoked_micros;
        let is_retry = clients.retries.contains(&operation.id);
        let mut start = operation_began_micros;
        let end = operation.completed_micros.unwrap_or(u64::MAX / 4);
        // An operation such as a read-modify-write sends its next request only if the last was served.
        let sent = arrivals.get(&client_id(operation.session)).map_or(&[][..], Vec::as_slice);
        let sent = sent[sent.partition_point(|micros| *micros < zero + start)..].iter().map(|micros| micros - zero);
        for next in sent.take_while(|micros| *micros < end).skip(1) {
            attempts.push(Attempt {
                during: start..next,
                node,
                ending: Ending::Served,
                is_continued: true,
                operation_began_micros,
                is_retry,
            });
            start = next;
        }
        attempts.push(Attempt {
            during: start..end,
            node,
            ending,
            is_continued: false,
            operation_began_micros,
            is_retry,
        });
    }
    metering.finish(attempts, injected.iter().filter_map(|fault| fault.episode.clone()).collect()).await
}

/// The verdict rows of the load checks, and the CPU time of their twins.
pub(super) fn judge(plan: &Scenario, seed: u64, observed: &Observed) -> (Vec<ExpectationFact>, u64) {
    let since_zero = |micros: u64| micros.saturating_sub(observed.zero_micros);
    let moved_until = observed.timeline.periods_of(Feature::Move).map(|during| since_zero(during.end)).max();
    let rebalance = plan.operator.joins_micros.map(|joins| joins..moved_until.unwrap_or(0));
    let backups = observed.timeline.periods_of(Feature::Backup);
    let backups = backups.map(|during| since_zero(during.start)..since_zero(during.end));
    let backups = backups.filter(|during| during.start < plan.workload.duration_micros);
    let cpu_micros = std::cell::Cell::new(0);
    let run_twin = |Twin { load, faults, duration_micros, check }| {
        let mut twin = Scenario { load, faults, expect: vec![Check::Load(check)], ..plan.clone() };
        twin.workload.duration_micros = duration_micros;
        let run = sealed(
            &twin,
            seed,
            &Progress::default(),
            Recording::last(0),
            (None, Study { is_twin: true, ..Study::default() }),
        );
        cpu_micros.set(cpu_micros.get() + run.cpu_micros);
        run.value.load
    };
    let subject = Subject {
        load: &plan.load,
        faults: &plan.faults,
        duration_micros: plan.workload.duration_micros,
        per_second: plan.workload.operations_per_second,
        timeout_micros: plan.cluster.coordinator_timeout_micros.min(plan.workload.client_timeout_micros),
        bulk_work: rebalance.into_iter().chain(backups).collect(),
        record: &observed.load,
        run_twin: &run_twin,
    };
    let mut rows: Vec<_> = plan.load_checks().into_iter().map(|check| check.judge(&subject)).collect();
    // The generator only estimates what its machines can serve.
    for row in rows.iter_mut().filter(|row| plan.is_generated && row.held == Held::Undecided) {
        row.held = Held::Vacuous;
    }
    (rows, cpu_micros.get())
}
