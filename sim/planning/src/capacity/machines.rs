//! The simulated machines: what they leave for requests, how they are slowed, and what a run used of them.
//!
//! A second at 100,000 requests is too costly to simulate, but one at 1,000 on machines a hundred times slower saturates in the same
//! way.

use std::ops::Range;

use stormglass_harness::load::LoadRecord;
use stormglass_harness::runtime::{Meters, Resources};
use stormglass_runner::scenario::Scenario;

use crate::compaction::DiskLoad;
use crate::file::WorkloadFile;

pub(super) const SECOND: u64 = 1_000_000;

/// What three nodes are scaled to serve in a second, in requests and in bytes of values.
const RATE_SIMULATED: f64 = 1_000.0;
const BYTES_SIMULATED: f64 = 20e6;
const KEYS_MAX: f64 = 1_000.0;

/// Scaled syncs stay well below the timeouts.
const SYNC_MICROS_MAX: u64 = 20_000;
const IOPS_MIN: u64 = 100;

/// An Ethernet packet of 1,514 bytes carries 1,448 of a TCP stream, and every second one is acknowledged with 66.
const PAYLOAD_SHARE: f64 = 1_448.0 / (1_514.0 + 33.0);

/// No run fills it. The compaction model counts flushes and compactions, with the file's strategy and all of its data.
const MEMTABLE_BYTES: u64 = 128 << 20;

/// The rate to which machines are scaled down.
pub(super) fn simulated_rate(file: &WorkloadFile) -> f64 {
    (RATE_SIMULATED * (file.nodes() as f64 / 3.0).clamp(1.0, 3.0)).min(BYTES_SIMULATED / file.value_bytes()).max(20.0)
}

/// A generous estimate of a request's latency without load: two round trips over the slowest link, and a sync.
pub(super) fn request_micros(file: &WorkloadFile) -> u64 {
    let Scenario { network, disk, .. } = &file.scenario;
    let links = network.links.iter().filter_map(|link| link.latency).chain([network.latency]);
    4 * links.map(|latency| latency.median_micros).max().unwrap_or(0) + disk.latency.median_micros
}

/// The file's cluster with few keys, on machines that are `scale` times slower.
pub(super) fn slowed(file: &WorkloadFile, scale: u64) -> Scenario {
    let mut scenario = file.with_few_keys((BYTES_SIMULATED / file.value_bytes()).clamp(1.0, KEYS_MAX) as u64);
    let engine_bytes = |scenario: &Scenario| scenario.cluster.memory_bytes.max(4 * scenario.cluster.memtable_bytes);
    scenario.cluster.memtable_bytes = scenario.cluster.memtable_bytes.max(MEMTABLE_BYTES);
    let added_bytes = engine_bytes(&scenario) - engine_bytes(&file.scenario);
    for machine in scenario.load.machines.iter_mut().map(|plan| &mut plan.resources) {
        let payload_bytes = (machine.link_bytes_per_second as f64 * PAYLOAD_SHARE) as u64;
        machine.link_bytes_per_second = payload_bytes.div_ceil(scale);
        machine.disk_bytes_per_second = machine.disk_bytes_per_second.div_ceil(scale);
        machine.iops = (machine.iops / scale).max(machine.iops.min(IOPS_MIN));
        machine.poll_micros *= scale;
        machine.message_micros *= scale;
        machine.kilobyte_micros *= scale;
        machine.engine_call_micros *= scale;
        // Requests keep their memory.
        if machine.memory_bytes > 0 {
            machine.memory_bytes += added_bytes;
        }
    }
    // Slower syncs keep the groups of a commit as large as they are at full speed.
    let sync = &mut scenario.disk.latency;
    let slower = scale.min(SYNC_MICROS_MAX / sync.p99_micros.max(1)).max(1);
    sync.median_micros *= slower;
    sync.p99_micros *= slower;
    scenario
}

/// The simulator charges no CPU time for bytes on the disk, so their cost is added to that of the `kilobytes` that an operation sends
/// and receives.
pub(crate) fn charge_for_disks(file: &WorkloadFile, load: &DiskLoad, kilobytes: f64) -> WorkloadFile {
    let mut charged = file.clone();
    for (machine, costs) in charged.scenario.load.machines.iter_mut().zip(&file.disk_kilobyte_nanos) {
        let nanos: f64 = costs.iter().zip(load.written_bytes).map(|(nanos, bytes)| *nanos as f64 * bytes / 1e3).sum();
        machine.resources.kilobyte_micros += (nanos / kilobytes).round() as u64;
    }
    charged
}

/// What the machines used between two readings of their meters.
#[derive(Debug, Clone, Default)]
pub(super) struct Usage {
    pub(super) during: Range<u64>,
    /// For how long the busiest link, disk and CPU were busy.
    pub(super) busiest_micros: [f64; 3],
    /// These are sums over the nodes.
    pub(super) cpu_micros: u64,
    pub(super) polls: u64,
    pub(super) messages_sent: u64,
    pub(super) bytes_sent: u64,
}

impl Usage {
    /// Between the nearest readings that enclose `window`.
    pub(super) fn around(scenario: &Scenario, record: &LoadRecord, window: &Range<u64>) -> Self {
        let first = record.readings().take_while(|(at, _)| *at <= window.start).last();
        let last = record.readings().find(|(at, _)| *at >= window.end).or(record.readings().last());
        let Some(((from, first), (until, last))) = first.zip(last) else { return Self::default() };
        let mut usage = Self { during: from..until, ..Self::default() };
        for ((node, before), after) in first.iter().zip(last.values()) {
            usage.add(scenario.load.resources(*node), before, after);
        }
        usage
    }

    pub(super) fn micros(&self) -> f64 {
        (self.during.end - self.during.start).max(1) as f64
    }

    fn add(&mut self, machine: Resources, before: &Meters, after: &Meters) {
        let risen = |meter: fn(&Meters) -> u64| meter(after).saturating_sub(meter(before));
        let link_micros = risen(|meters| meters.busy_micros[0]);
        // A disk counts by its bytes alone. Group commit fills any IOPS with syncs, without being limited by them.
        let disk_bytes = risen(|meters| meters.bytes_written + meters.bytes_read);
        let disk_micros = (disk_bytes * SECOND).checked_div(machine.disk_bytes_per_second).unwrap_or(0);
        let cpu_micros = risen(|meters| meters.busy_micros[2]);
        for (busiest, micros) in self.busiest_micros.iter_mut().zip([link_micros, disk_micros, cpu_micros]) {
            *busiest = busiest.max(micros as f64);
        }
        self.cpu_micros += cpu_micros;
        self.polls += risen(|meters| meters.polls);
        self.messages_sent += risen(|meters| meters.messages);
        self.bytes_sent += risen(|meters| meters.bytes_sent.values().sum());
    }
}
