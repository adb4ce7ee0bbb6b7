//! One simulation at one offered load, on machines that are a fraction of the file's.
//!
//! ```text
//!   every key is written ─▶ lead: a trickle, while a failure is detected ─▶ warm-up ─▶ window
//! ```
//!
//! A second at 100,000 requests is too costly to simulate, but one at 1,000 on machines a hundred times slower saturates in the same
//! way. Slower machines take longer over each request, so latency needs a short run at full speed.

use std::ops::Range;

use cluster::world::NodeId;
use serde::Serialize;
use stormglass_harness::load::{Ending, LoadRecord, Spike};
use stormglass_harness::runtime::{Meters, Resources};
use stormglass_runner::scenario::{Scenario, time_text};

use crate::compaction::lowest_limit;
use crate::file::{WorkloadFile, with_faults};
use crate::replication::Latency;

const SECOND: u64 = 1_000_000;

/// What three nodes are scaled to serve in a second, in requests and in bytes of values.
const RATE_SIMULATED: f64 = 1_000.0;
const BYTES_SIMULATED: f64 = 20e6;
const KEYS_MAX: f64 = 1_000.0;

/// The steady arrivals, to which spikes add the rest. Spikes have random times at any rate.
const TRICKLE_PER_SECOND: f64 = 20.0;

const DETECTION_MICROS: u64 = 4 * SECOND;
const WARM_UP_MICROS: u64 = 2 * SECOND;
pub(super) const PAUSE_MICROS: u64 = 2 * SECOND;
pub(super) const RECOVERY_MICROS: u64 = 3 * SECOND;
const RETRIES_DEFAULT: u32 = 2;

/// Scaled syncs stay well below the timeouts.
const SYNC_MICROS_MAX: u64 = 20_000;
const IOPS_MIN: u64 = 100;

const BALLAST_BYTES: Range<f64> = 1e6..32e6;
const REBUILD_MESSAGE: &str = "replica rebuild";

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Condition {
    Healthy,
    NodeDown,
    Rebuild,
    /// The window begins some seconds after a pause of one node, and clients retry.
    AfterPause,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Trial {
    pub(crate) condition: Condition,
    /// Operations per second, for the file's machines.
    pub(crate) offered: f64,
    /// How many times slower the simulated machines are.
    pub(crate) scale: u64,
    /// Whether it ends after a fixed number of requests, however soon that is.
    pub(crate) is_short: bool,
}

/// What happened in the window. Rates are for the file's machines.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Outcome {
    /// An operation may be several requests.
    pub(crate) sent_per_second: f64,
    pub(crate) served_per_second: f64,
    pub(crate) failed_share: f64,
    pub(crate) latency: Option<Latency>,
    /// Of the busiest link, disk and CPU.
    pub(crate) utilisation: [f64; 3],
    /// The CPU time of all nodes, for each of their cores.
    pub(crate) cpu_micros: u64,
    /// The share of the window for which a rebuild lasted.
    pub(crate) rebuilding_share: f64,
}

/// The rate to which machines are scaled down.
pub(super) fn simulated_rate(file: &WorkloadFile) -> f64 {
    (RATE_SIMULATED * (file.nodes() as f64 / 3.0).clamp(1.0, 3.0)).min(BYTES_SIMULATED / file.value_bytes()).max(20.0)
}

pub(super) fn retries(file: &WorkloadFile) -> u32 {
    if file.scenario.load.retries > 0 { file.scenario.load.retries } else { RETRIES_DEFAULT }
}

fn scale_down(machine: &mut Resources, scale: u64) {
    machine.link_bytes_per_second = machine.link_bytes_per_second.div_ceil(scale);
    machine.disk_bytes_per_second = machine.disk_bytes_per_second.div_ceil(scale);
    machine.iops = (machine.iops / scale).max(machine.iops.min(IOPS_MIN));
    machine.poll_micros *= scale;
    machine.message_micros *= scale;
    machine.kilobyte_micros *= scale;
    machine.engine_call_micros *= scale;
}

impl Trial {
    pub(crate) fn run(self, file: &WorkloadFile, seed: u64) -> Result<Outcome, String> {
        let window = self.window(file);
        let scenario = self.scenario(file, &window)?;
        let record = scenario
            .meter(seed, self.ballast_bytes(file, &window))
            .map_err(|why| format!("a simulation ended early: {why}"))?;
        Ok(self.outcome(file, &scenario, &record, &window))
    }

    fn rate(self) -> f64 {
        self.offered / self.scale as f64
    }

    /// When the load begins.
    fn lead_micros(self) -> u64 {
        if self.condition == Condition::NodeDown { DETECTION_MICROS } else { SECOND / 10 }
    }

    fn window(self, file: &WorkloadFile) -> Range<u64> {
        let micros_for = |requests: f64| ((requests / self.rate() * 1e6) as u64).clamp(1, 10 * SECOND);
        let requests = simulated_rate(file);
        let (warm_up, length) = match self.condition {
            _ if self.is_short => (micros_for(2.0 * requests), micros_for(2.0 * requests)),
            Condition::AfterPause => (SECOND + PAUSE_MICROS + RECOVERY_MICROS, micros_for(requests).max(SECOND)),
            _ => (WARM_UP_MICROS, micros_for(requests).max(2 * SECOND)),
        };
        let start = self.lead_micros() + warm_up;
        start..start + length
    }

    fn scenario(self, file: &WorkloadFile, window: &Range<u64>) -> Result<Scenario, String> {
        let mut scenario = file.with_few_keys((BYTES_SIMULATED / file.value_bytes()).clamp(1.0, KEYS_MAX) as u64);
        scenario.load.machines.iter_mut().for_each(|machine| scale_down(&mut machine.resources, self.scale));
        // Slower syncs keep the groups of a commit as large as they are at full speed.
        let sync = &mut scenario.disk.latency;
        let slower = self.scale.min(SYNC_MICROS_MAX / sync.p99_micros.max(1)).max(1);
        sync.median_micros *= slower;
        sync.p99_micros *= slower;
        let trickle = (self.rate() / 4.0).clamp(1.0, TRICKLE_PER_SECOND) as u64;
        let per_second = (self.rate().round() as u64).saturating_sub(trickle);
        // Spikes end with the last steady arrival, and the load must outlast the window.
        let end = window.end + 2 * SECOND / trickle;
        scenario.load.spikes =
            [self.lead_micros()..window.start, window.clone()].map(|during| Spike { during, per_second }).to_vec();
        scenario.load.retries = if self.condition == Condition::AfterPause { retries(file) } else { 0 };
        scenario.workload.operations_per_second = trickle;
        scenario.workload.duration_micros = end;
        // Clients go to the nodes in order, so one fewer leaves out the last.
        let last = NodeId(scenario.cluster.node_count);
        let avoids_last = matches!(self.condition, Condition::NodeDown | Condition::Rebuild);
        scenario.workload.client_count = u32::from(last.0) - u32::from(avoids_last);
        let fault = match self.condition {
            Condition::Healthy => return Ok(scenario),
            Condition::NodeDown => format!("{{ at: 1ms, crash: {{ node: {last}, down: {} }} }}", time_text(end)),
            Condition::Rebuild => format!("{{ at: 500ms, wipe: {{ node: {last}, down: 100ms }} }}"),
            Condition::AfterPause => {
                format!(
                    "{{ at: {}, for: {}, pause: {{ node: {last} }} }}",
                    time_text(self.lead_micros() + SECOND),
                    time_text(PAUSE_MICROS)
                )
            }
        };
        with_faults(&scenario, &[fault])
    }

    /// Enough data that a rebuild lasts through the window, if memory allows.
    fn ballast_bytes(self, file: &WorkloadFile, window: &Range<u64>) -> u64 {
        if self.condition != Condition::Rebuild {
            return 0;
        }
        let limits: [fn(Resources) -> u64; 3] = [
            |machine| machine.link_bytes_per_second,
            |machine| machine.disk_bytes_per_second,
            |machine| (machine.cores * 1_000 * SECOND).checked_div(machine.kilobyte_micros).unwrap_or(0),
        ];
        let fastest = limits.into_iter().filter_map(|limit| lowest_limit(file, limit)).min().unwrap_or(u64::MAX);
        let held = f64::from(file.scenario.cluster.replication) / file.nodes() as f64;
        let bytes = fastest as f64 / self.scale as f64 * window.end as f64 / 1e6 / held;
        bytes.clamp(BALLAST_BYTES.start, BALLAST_BYTES.end) as u64
    }

    fn outcome(self, file: &WorkloadFile, scenario: &Scenario, record: &LoadRecord, window: &Range<u64>) -> Outcome {
        let per_second = |count: usize| (count as u64 * self.scale) as f64 * 1e6 / (window.end - window.start) as f64;
        let sent = record.attempts().iter().filter(|attempt| window.contains(&attempt.during.start));
        let served = sent.clone().filter(|attempt| attempt.ending == Ending::Served);
        let micros: Vec<u64> = served.map(|attempt| attempt.during.end - attempt.during.start).collect();
        let sent = sent.count();
        // By their end, because requests that only join a growing queue are no goodput.
        let ended = record
            .attempts()
            .iter()
            .filter(|attempt| attempt.ending == Ending::Served && window.contains(&attempt.during.end));
        let readings: Vec<_> = record.readings().filter(|(at, _)| (window.start..=window.end).contains(at)).collect();
        let mut utilisation = [0.0_f64; 3];
        let mut cpu_micros = 0;
        if let [(from, first), .., (until, last)] = readings[..] {
            for (node, after) in last {
                let shares = shares(scenario.load.resources(*node), &first[node], after, until - from);
                utilisation = std::array::from_fn(|resource| utilisation[resource].max(shares[resource]));
                cpu_micros += after.busy_micros[2].saturating_sub(first[node].busy_micros[2]);
            }
        }
        Outcome {
            sent_per_second: per_second(sent),
            served_per_second: per_second(ended.count()),
            failed_share: 1.0 - micros.len() as f64 / sent.max(1) as f64,
            latency: Latency::of(&micros),
            utilisation,
            cpu_micros,
            rebuilding_share: rebuilding_share(scenario, record, window, self.ballast_bytes(file, window)),
        }
    }
}

/// A disk counts by its bytes alone. Group commit fills any IOPS with syncs, without being limited by them.
fn shares(machine: Resources, before: &Meters, after: &Meters, micros: u64) -> [f64; 3] {
    let busy = |resource: usize| after.busy_micros[resource].saturating_sub(before.busy_micros[resource]) as f64;
    let moved = (after.bytes_written + after.bytes_read).saturating_sub(before.bytes_written + before.bytes_read);
    let disk = (moved * SECOND).checked_div(machine.disk_bytes_per_second).unwrap_or(0) as f64;
    [busy(0), disk, busy(2)].map(|busy| (busy / micros as f64).min(1.0))
}

/// The last node rebuilds from its first request for rows to its last, and for as long as it lacks some of the ballast.
fn rebuilding_share(scenario: &Scenario, record: &LoadRecord, window: &Range<u64>, ballast_bytes: u64) -> f64 {
    let node = NodeId(scenario.cluster.node_count);
    let held_bytes = ballast_bytes * u64::from(scenario.cluster.replication) / u64::from(node.0);
    let mut period: Option<Range<u64>> = None;
    let mut asked_before = 0;
    for (at, nodes) in record.readings() {
        let Some(meters) = nodes.get(&node) else { continue };
        let asked = meters.bytes_sent.get(REBUILD_MESSAGE).copied().unwrap_or(0);
        if asked > asked_before || (asked > 0 && meters.bytes_written < held_bytes / 2) {
            period.get_or_insert(at..at).end = at;
        }
        asked_before = asked;
    }
    let period = period.unwrap_or_default();
    window.end.min(period.end).saturating_sub(window.start.max(period.start)) as f64
        / (window.end - window.start) as f64
}
