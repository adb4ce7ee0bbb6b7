//! The conditions under which a capacity is measured, and the faults that cause them.
//! Each fault hits the last node.

use std::ops::Range;

use cluster::world::NodeId;
use serde::Serialize;
use stormglass_harness::load::LoadRecord;
use stormglass_harness::runtime::Resources;
use stormglass_runner::scenario::{Scenario, time_text};

use super::machines::SECOND;
use crate::file::{WorkloadFile, with_faults};

const DETECTION_MICROS: u64 = 4 * SECOND;
pub(super) const PAUSE_MICROS: u64 = 2 * SECOND;
pub(super) const RECOVERY_MICROS: u64 = 3 * SECOND;
const RETRIES_DEFAULT: u32 = 2;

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

pub(super) fn retries(file: &WorkloadFile) -> u32 {
    if file.scenario.load.retries > 0 { file.scenario.load.retries } else { RETRIES_DEFAULT }
}

impl Condition {
    /// When the load begins.
    pub(super) fn lead_micros(self) -> u64 {
        if self == Self::NodeDown { DETECTION_MICROS } else { SECOND / 10 }
    }

    /// How many nodes, from the first, take requests.
    pub(super) fn coordinators(self, file: &WorkloadFile) -> u32 {
        file.nodes() as u32 - u32::from(matches!(self, Self::NodeDown | Self::Rebuild))
    }

    /// Adds its fault to a scenario that has its final duration.
    pub(super) fn inflict(self, scenario: &Scenario) -> Result<Scenario, String> {
        let last = NodeId(scenario.cluster.node_count);
        let fault = match self {
            Self::Healthy => return Ok(scenario.clone()),
            Self::NodeDown => {
                let down = time_text(scenario.workload.duration_micros);
                format!("{{ at: 1ms, crash: {{ node: {last}, down: {down} }} }}")
            }
            Self::Rebuild => format!("{{ at: 200ms, wipe: {{ node: {last}, down: 100ms }} }}"),
            Self::AfterPause => {
                let at = time_text(self.lead_micros() + SECOND);
                format!("{{ at: {at}, for: {}, pause: {{ node: {last} }} }}", time_text(PAUSE_MICROS))
            }
        };
        with_faults(scenario, &[fault])
    }

    /// Enough data that a rebuild lasts for `micros`, if memory allows.
    pub(super) fn ballast_bytes(self, file: &WorkloadFile, scale: u64, micros: u64) -> u64 {
        if self != Self::Rebuild {
            return 0;
        }
        let limits: [fn(Resources) -> u64; 3] = [
            |machine| machine.link_bytes_per_second,
            |machine| machine.disk_bytes_per_second,
            |machine| (machine.cores * 1_000 * SECOND).checked_div(machine.kilobyte_micros).unwrap_or(0),
        ];
        let slowest = limits.into_iter().filter_map(|limit| file.lowest_limit(limit)).min().unwrap_or(u64::MAX);
        let held = f64::from(file.scenario.cluster.replication) / file.nodes() as f64;
        let bytes = slowest as f64 / scale as f64 * micros as f64 / 1e6 / held;
        bytes.clamp(BALLAST_BYTES.start, BALLAST_BYTES.end) as u64
    }
}

/// The last node rebuilds from its first request for rows to its last, and for as long as it lacks some of the ballast.
pub(super) fn rebuilding_share(
    scenario: &Scenario,
    record: &LoadRecord,
    window: &Range<u64>,
    ballast_bytes: u64,
) -> f64 {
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
