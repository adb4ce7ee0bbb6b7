//! Simulates one setting: its latency when healthy, its service after a tolerated loss, and the writes that a lost disk takes.
//!
//! ```text
//!   healthy, for 4 s or more ═╡ the tolerated nodes are down for 3 s ╞═ 1 s ─ a node is cut off, and then loses its disk ─ the end
//! ```

use std::collections::BTreeSet;
use std::ops::{Range, RangeInclusive};

use cluster::world::NodeId;
use serde::Serialize;
use stormglass_check::history::{Operation, OperationKind};
use stormglass_runner::scenario::{PerKind, Scenario, time_text};

use super::quorums::Quorums;
use crate::file::{WorkloadFile, with_faults};
use crate::source::VALUE_BYTES_MIN;

const SETTLING_MICROS: u64 = 200_000;
const HEALTHY_MICROS: RangeInclusive<u64> = 4_000_000..=200_000_000;
/// The healthy time is longer if it would have fewer requests.
const REQUESTS_MIN: u64 = 200;

/// These count from the end of the healthy time. The first ends a request timeout before the nodes return.
const DEGRADED_MICROS: Range<u64> = 200_000..1_900_000;
const DISK_LOSS_MICROS: u64 = 4_000_000;
const FAULTS_MICROS: u64 = 5_000_000;

/// The highest rate that is simulated, in operations and in bytes of values.
const RATE_MAX: f64 = 400.0;
const BYTES_PER_SECOND_MAX: f64 = 4e6;
const RATE_MIN: f64 = 20.0;
const KEYS_MAX: u64 = 200;

/// Larger values would cost seconds in each run.
const VALUE_BYTES_MAX: f64 = 100_000.0;
/// That leaves room for heartbeats.
const SLOWED_BYTES_PER_SECOND_MIN: u64 = 50_000;

/// Besides a value, the messages of a request have about this size.
const REQUEST_BYTES: f64 = 200.0;

/// What the runs of a setting saw.
#[derive(Debug, Clone, Default)]
pub(super) struct Samples {
    pub(super) read_micros: Vec<u64>,
    pub(super) write_micros: Vec<u64>,
    /// Healthy requests that failed.
    pub(super) failed: u64,
    pub(super) degraded_micros: Vec<u64>,
    pub(super) degraded_requests: u64,
    pub(super) lost_writes: Option<u64>,
    pub(super) runs: u64,
}

/// Latencies in microseconds. The bounds are the 95% confidence interval of the p99, by ranks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Latency {
    pub requests: usize,
    pub p50_micros: u64,
    pub p99_micros: u64,
    pub p99_low_micros: u64,
    pub p99_high_micros: u64,
}

impl Latency {
    pub(crate) fn of(micros: &[u64]) -> Option<Self> {
        let mut sorted = micros.to_vec();
        sorted.sort_unstable();
        let last = sorted.len().checked_sub(1)?;
        let count = sorted.len() as f64;
        let at = |rank: f64| sorted[(rank.ceil() as usize).saturating_sub(1).min(last)];
        let spread = 1.96 * (count * 0.99 * 0.01).sqrt();
        Some(Self {
            requests: sorted.len(),
            p50_micros: at(0.5 * count),
            p99_micros: at(0.99 * count),
            p99_low_micros: at(0.99 * count - spread),
            p99_high_micros: at(0.99 * count + spread),
        })
    }
}

impl Samples {
    pub(super) fn add(&mut self, other: Self) {
        self.read_micros.extend(other.read_micros);
        self.write_micros.extend(other.write_micros);
        self.degraded_micros.extend(other.degraded_micros);
        self.failed += other.failed;
        self.degraded_requests += other.degraded_requests;
        self.lost_writes = other.lost_writes.map(|lost| lost + self.lost_writes.unwrap_or(0));
        self.runs += other.runs;
    }
}

/// The rate of requests that keeps links and disks about a quarter busy, with any setting.
pub(super) fn light_rate(file: &WorkloadFile) -> f64 {
    let limits = [
        file.lowest_limit(|machine| machine.link_bytes_per_second),
        file.lowest_limit(|machine| machine.disk_bytes_per_second),
    ];
    let rate = |limit: u64| limit as f64 / (2.0 * (file.value_bytes() + REQUEST_BYTES));
    limits.into_iter().flatten().min().map_or(f64::INFINITY, rate)
}

/// The simulated mix is not the file's, so it must not saturate anything.
pub(super) fn rate(file: &WorkloadFile) -> u64 {
    let wanted = file.rate.min(RATE_MAX).min(BYTES_PER_SECOND_MAX / file.value_bytes()).max(RATE_MIN);
    wanted.min(light_rate(file)).max(1.0) as u64
}

fn healthy_micros(file: &WorkloadFile) -> u64 {
    (REQUESTS_MIN * 1_000_000 / rate(file)).clamp(*HEALTHY_MICROS.start(), *HEALTHY_MICROS.end())
}

/// Shrinks values to a mean of `bytes_max`, and slows the machines so that a value takes as long. Returns the new mean.
pub(super) fn shrink_values(file: &WorkloadFile, scenario: &mut Scenario, bytes_max: f64) -> u32 {
    let mut share = (bytes_max / file.value_bytes()).min(1.0);
    if let Some(link) = file.lowest_limit(|machine| machine.link_bytes_per_second) {
        share = share.max(SLOWED_BYTES_PER_SECOND_MIN as f64 / link as f64).min(1.0);
    }
    let shrunk = |bytes: u64| ((bytes as f64 * share).ceil() as u64).max(bytes.min(VALUE_BYTES_MIN));
    for machine in scenario.load.machines.iter_mut().map(|plan| &mut plan.resources) {
        machine.link_bytes_per_second = shrunk(machine.link_bytes_per_second);
        machine.disk_bytes_per_second = shrunk(machine.disk_bytes_per_second);
        machine.kilobyte_micros = (machine.kilobyte_micros as f64 / share) as u64;
    }
    for bytes in [&mut scenario.workload.value_bytes_least, &mut scenario.workload.value_bytes_most] {
        *bytes = shrunk(u64::from(*bytes)) as u32;
    }
    scenario.load.large_bytes = shrunk(scenario.load.large_bytes);
    (file.value_bytes() * share).round() as u32
}

/// The nodes of the widest tolerated loss.
pub(crate) fn victims(file: &WorkloadFile) -> Vec<NodeId> {
    let scenario = &file.scenario;
    let losses = file.targets.tolerates.iter().map(|&(domain, count)| {
        let domains: BTreeSet<String> = scenario.cluster.nodes().map(|node| domain.of(scenario, node)).collect();
        let lost: Vec<String> = domains.into_iter().take(count).collect();
        scenario.cluster.nodes().filter(|node| lost.contains(&domain.of(scenario, *node))).collect::<Vec<_>>()
    });
    losses.max_by_key(Vec::len).unwrap_or_default()
}

/// The metadata group needs three nodes to outlive a disk.
fn loses_a_disk(file: &WorkloadFile, quorums: Quorums) -> bool {
    file.nodes() >= 3 && quorums.replication > 1
}

pub(super) fn scenario(file: &WorkloadFile, quorums: Quorums) -> Result<Scenario, String> {
    let mut scenario = file.with_few_keys(KEYS_MAX);
    quorums.apply(&mut scenario);
    shrink_values(file, &mut scenario, VALUE_BYTES_MAX);
    scenario.load.retries = 0;
    scenario.workload.client_count = 4 * u32::from(scenario.cluster.node_count);
    scenario.workload.duration_micros = healthy_micros(file) + FAULTS_MICROS;
    scenario.workload.operations_per_second = rate(file);
    // Both percentiles need samples, however rare one kind is.
    scenario.workload.mix = PerKind { read: 50, write: 50, delete: 0 };
    let at = |micros: u64| time_text(healthy_micros(file) + micros);
    let crash = |node: &NodeId| format!("{{ at: {}, crash: {{ node: {node}, down: 3s }} }}", at(0));
    let mut faults: Vec<String> = victims(file).iter().map(crash).collect();
    if loses_a_disk(file, quorums) {
        faults.push(format!("{{ at: {}, for: 300ms, isolate: {{ node: n1 }} }}", at(DISK_LOSS_MICROS)));
        faults.push(format!("{{ at: {}, wipe: {{ node: n1, down: 300ms }} }}", at(DISK_LOSS_MICROS + 300_000)));
    }
    with_faults(&scenario, &faults)
}

pub(super) fn run(file: &WorkloadFile, quorums: Quorums, seed: u64) -> Result<Samples, String> {
    let measured = scenario(file, quorums)?.measure(seed);
    let operations = &measured.seen.history.operations;
    if operations.is_empty() {
        return Err(format!("the simulation of {quorums} ended early: {}", measured.seen.unsettled.join("; ")));
    }
    let victims: Vec<String> = victims(file).iter().map(ToString::to_string).collect();
    let lost_writes = loses_a_disk(file, quorums).then_some(measured.ever_lost_writes.anomalies.len() as u64);
    let mut samples = Samples { lost_writes, runs: 1, ..Samples::default() };
    let faults_at = healthy_micros(file);
    // Requests that are in flight when the nodes stop are not healthy ones.
    let healthy =
        SETTLING_MICROS..faults_at - file.scenario.cluster.coordinator_timeout_micros.clamp(500_000, faults_at / 2);
    let degraded = faults_at + DEGRADED_MICROS.start..faults_at + DEGRADED_MICROS.end;
    for operation in operations {
        let is_read = operation.kind == OperationKind::Read && !measured.declined.contains(&operation.id);
        if healthy.contains(&operation.invoked_micros) {
            match latency_micros(operation) {
                Some(micros) if is_read => samples.read_micros.push(micros),
                Some(micros) => samples.write_micros.push(micros),
                None => samples.failed += 1,
            }
        } else if degraded.contains(&operation.invoked_micros)
            && !victims.is_empty()
            && !victims.contains(&operation.coordinator)
        {
            samples.degraded_requests += 1;
            samples.degraded_micros.extend(latency_micros(operation));
        }
    }
    Ok(samples)
}

fn latency_micros(operation: &Operation) -> Option<u64> {
    operation.completed_micros.filter(|_| operation.outcome.is_ok()).map(|end| end - operation.invoked_micros)
}
