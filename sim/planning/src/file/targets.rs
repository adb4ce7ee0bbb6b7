//! The section `targets` of a workload file. Without it, reads must be fresh, and the cluster must survive the loss of a node.
//!
//! ```yaml
//! targets: { p99: 20ms, staleness: { after: 50ms, share: 1% }, tolerates: { nodes: 1, zones: 1, data_centres: 0 },
//!            loss: none | recent, disk_utilisation: 70%, disk_space: 500GB }
//! ```

use std::collections::BTreeSet;

use cluster::world::NodeId;
use serde::Deserialize;
use stormglass_harness::yaml::{
    self, Checker, FieldPath, Flaw, Node, Text, TextOrMap, positive_time, time_text, units, word,
};
use stormglass_runner::scenario::Scenario;

const STALE_PPM_DEFAULT: u32 = 10_000;
const STALE_MICROS_MAX: u64 = 10_000_000;
const UTILISATION_PPM_DEFAULT: u32 = 700_000;

/// What fails as a whole.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Domain {
    Node,
    Zone,
    DataCentre,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Targets {
    pub p99_micros: Option<u64>,
    /// From this long after a write, at most `stale_share` of the reads may miss it. 0 allows no stale read.
    pub stale_micros: u64,
    pub stale_share: f64,
    /// How many may be lost at a time, smallest domain first. No count is 0.
    pub tolerates: Vec<(Domain, usize)>,
    /// Whether such a loss may take writes that the other replicas have not received yet.
    pub may_lose_recent_writes: bool,
    /// The share of a disk's throughput and IOPS that the workload may use.
    pub disk_utilisation: f64,
    /// For the tables of a node.
    pub disk_bytes: Option<u64>,
}

#[derive(Default, Deserialize)]
struct RawTargets {
    p99: Option<Text>,
    staleness: Option<TextOrMap<RawStaleness>>,
    tolerates: Option<RawTolerance>,
    loss: Option<Text>,
    disk_utilisation: Option<Text>,
    disk_space: Option<Text>,
}

#[derive(Default, Deserialize)]
struct RawStaleness {
    after: Option<Text>,
    share: Option<Text>,
}

#[derive(Deserialize)]
struct RawTolerance {
    nodes: Option<Text>,
    zones: Option<Text>,
    data_centres: Option<Text>,
}

impl Domain {
    pub(crate) fn noun(self) -> &'static str {
        match self {
            Self::Node => "node",
            Self::Zone => "zone",
            Self::DataCentre => "data centre",
        }
    }

    /// The name of a node's domain. A node without a zone is a zone of its own.
    pub(crate) fn of(self, scenario: &Scenario, node: NodeId) -> String {
        match (self, scenario.zones.get(&node)) {
            (Self::DataCentre, _) => scenario.data_centre(node).to_string(),
            (Self::Zone, Some(zone)) => zone.clone(),
            _ => format!(" {node}"),
        }
    }
}

impl Targets {
    /// `scenario` is `None` if the rest of the file is invalid.
    pub(super) fn read(node: Option<&Node>, scenario: Option<&Scenario>, checker: &mut Checker) -> Self {
        let path = FieldPath::root().key("targets");
        let raw: RawTargets = node.and_then(|node| yaml::value(node, &path, &mut checker.notes)).unwrap_or_default();
        let staleness = match raw.staleness {
            None => RawStaleness::default(),
            Some(TextOrMap::Text(after)) => RawStaleness { after: Some(after), share: None },
            Some(TextOrMap::Map(raw)) => {
                checker.refuse_if_missing(
                    &raw.after,
                    &path.key("staleness"),
                    "after",
                    "the time since a write, e.g. 50ms",
                );
                raw
            }
        };
        let least_micros = u64::from(staleness.share.is_some());
        let age =
            |text: &str| units::within_bounds(text, units::time(text)?, least_micros, STALE_MICROS_MAX, time_text);
        let share = |text: &str| {
            let ppm = units::share(text)?;
            units::within_bounds(text, ppm.into(), 1, units::WHOLE_PPM.into(), |ppm| units::share_text(ppm as u32))
                .map(|_| ppm)
        };
        Self {
            p99_micros: checker.optional(&raw.p99, positive_time),
            stale_micros: checker.value(&staleness.after, 0, age),
            stale_share: f64::from(checker.value(&staleness.share, STALE_PPM_DEFAULT, share)) / 1e6,
            tolerates: scenario.map(|scenario| tolerance(raw.tolerates, scenario, checker)).unwrap_or_default(),
            may_lose_recent_writes: checker
                .value(&raw.loss, false, |text| word(text, &[("none", false), ("recent", true)])),
            disk_utilisation: f64::from(checker.value(&raw.disk_utilisation, UTILISATION_PPM_DEFAULT, share)) / 1e6,
            disk_bytes: checker.optional(&raw.disk_space, |text| units::bytes(text, 1, units::BYTES_MAX)),
        }
    }
}

fn tolerance(raw: Option<RawTolerance>, scenario: &Scenario, checker: &mut Checker) -> Vec<(Domain, usize)> {
    let Some(raw) = raw else {
        return if scenario.cluster.node_count >= 3 { vec![(Domain::Node, 1)] } else { Vec::new() };
    };
    let mut tolerated = Vec::new();
    for (domain, text) in [(Domain::Node, raw.nodes), (Domain::Zone, raw.zones), (Domain::DataCentre, raw.data_centres)]
    {
        let domains = scenario.cluster.nodes().map(|node| domain.of(scenario, node)).collect::<BTreeSet<_>>().len();
        let count = checker.value(&text, 0, |text| match units::whole_number(text, 0, u64::MAX)? {
            count if count < domains as u64 => Ok(count as usize),
            count => {
                let all = crate::words::plural(domains, domain.noun());
                Err(Flaw::Unshaped {
                    message: format!("the cluster has {all}, so it cannot survive the loss of {count}"),
                })
            }
        });
        if count > 0 {
            tolerated.push((domain, count));
        }
    }
    tolerated
}
