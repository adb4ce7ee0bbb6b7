//! The scenario of a user's system, and its YAML form. Every key is optional.
//!
//! ```yaml
//! name: text                                   seed: 1
//! cluster:  { nodes: 3 }
//! network:  { latency: { median: 500us, p99: 5ms }, loss: 0%, duplicate: 0% }
//! disk:     { latency: { median: 1ms, p99: 5ms } }                                # of a sync
//! workload: { clients: 4, duration: 10s, rate: 100/s, timeout: 1s, keys: 4, value_bytes: 16..100 }
//! faults:   [{ at: 2s, for: 1s, isolate: { node: any } }]                         # scenarios/FAULTS.md
//! ```

use std::path::Path;

use serde::Deserialize;
use stormglass_world::NodeId;

use crate::errors::ScenarioError;
use crate::fault::{Cue, Fault, FaultEntry, Injected, Start};
use crate::file;
use crate::yaml::{Checker, FieldPath, Flaw, Latency, LatencyText, Node, Note, Text, TextOrMap, positive_time, units};

pub(crate) const NODES_MAX: u64 = 256;
const CLIENTS_MAX: u64 = 1_024;
const KEYS_MAX: u64 = 100_000;
const VALUE_BYTES_MAX: u64 = 16 << 20;

/// The whole history is held in memory.
const OPERATIONS_MAX: u64 = 2_000_000;

/// A cluster, a workload and faults.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scenario {
    /// The title of its reports.
    pub name: String,
    /// It determines everything that the scenario leaves open.
    pub seed: u64,
    pub(crate) nodes: u16,
    pub(crate) latency: Latency,
    pub(crate) loss_ppm: u32,
    pub(crate) duplicate_ppm: u32,
    pub(crate) sync_latency: Latency,
    pub(crate) clients: u32,
    pub(crate) duration_micros: u64,
    pub(crate) operations_per_second: u64,
    pub(crate) timeout_micros: u64,
    pub(crate) keys: u64,
    pub(crate) value_bytes: (u64, u64),
    pub(crate) faults: Vec<FaultEntry>,
}

#[derive(Debug, Default, Deserialize)]
struct Raw {
    name: Option<Text>,
    seed: Option<Text>,
    cluster: Option<RawCluster>,
    network: Option<RawNetwork>,
    disk: Option<RawDisk>,
    workload: Option<RawWorkload>,
    faults: Option<Vec<Node>>,
}

#[derive(Debug, Clone, Default, Deserialize)]
struct RawCluster {
    nodes: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
struct RawNetwork {
    latency: Option<TextOrMap<LatencyText>>,
    loss: Option<Text>,
    duplicate: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
struct RawDisk {
    latency: Option<TextOrMap<LatencyText>>,
}

#[derive(Debug, Clone, Default, Deserialize)]
struct RawWorkload {
    clients: Option<Text>,
    duration: Option<Text>,
    rate: Option<Text>,
    timeout: Option<Text>,
    keys: Option<Text>,
    value_bytes: Option<Text>,
}

impl Scenario {
    /// The defaults, without faults.
    pub(crate) fn calm(nodes: u16) -> Self {
        Self {
            name: "scenario".to_string(),
            seed: 1,
            nodes,
            latency: Latency { median_micros: 500, p99_micros: 5_000 },
            loss_ppm: 0,
            duplicate_ppm: 0,
            sync_latency: Latency { median_micros: 1_000, p99_micros: 5_000 },
            clients: 4,
            duration_micros: 10_000_000,
            operations_per_second: 100,
            timeout_micros: 1_000_000,
            keys: 4,
            value_bytes: (16, 100),
            faults: Vec::new(),
        }
    }

    /// `nodes` is the default size of the cluster.
    pub(crate) fn load(path: &Path, nodes: u16) -> Result<Self, ScenarioError> {
        Self::parse(&path.display().to_string(), &file::read(path)?, nodes)
    }

    pub(crate) fn parse(file: &str, text: &str, nodes: u16) -> Result<Self, ScenarioError> {
        file::parse(file, text, |tree| file::validate(tree, |raw| Self::calm(nodes).with(raw)))
    }

    fn with(self, raw: &Raw) -> Result<Self, Vec<Note>> {
        let (mut checker, root) = (Checker::default(), FieldPath::root());
        let (network, workload) = (raw.network.clone().unwrap_or_default(), raw.workload.clone().unwrap_or_default());
        let count = |most| move |text: &str| units::whole_number(text, 1, most);
        let nodes = raw.cluster.clone().unwrap_or_default().nodes;
        checker.node_count = checker.measure(&nodes, self.nodes.into(), NODES_MAX, count(NODES_MAX)) as u16;
        checker.duration_micros =
            checker.measure(&workload.duration, self.duration_micros, units::TIME_MICROS_MAX, positive_time);
        let sync_latency = raw.disk.clone().unwrap_or_default().latency;
        let scenario = Self {
            name: raw.name.as_ref().map_or(self.name, |name| name.text.clone()),
            seed: checker.value(&raw.seed, self.seed, |text| units::whole_number(text, 0, u64::MAX)),
            nodes: checker.node_count,
            latency: checker.latency(&network.latency, &root.key("network").key("latency")).unwrap_or(self.latency),
            loss_ppm: checker.value(&network.loss, 0, units::share),
            duplicate_ppm: checker.value(&network.duplicate, 0, units::share),
            sync_latency: checker.latency(&sync_latency, &root.key("disk").key("latency")).unwrap_or(self.sync_latency),
            clients: checker.value(&workload.clients, self.clients.into(), count(CLIENTS_MAX)) as u32,
            duration_micros: checker.duration_micros,
            operations_per_second: checker.value(&workload.rate, self.operations_per_second, units::rate),
            timeout_micros: checker.positive_time(&workload.timeout, self.timeout_micros),
            keys: checker.value(&workload.keys, self.keys, count(KEYS_MAX)),
            value_bytes: checker
                .value(&workload.value_bytes, self.value_bytes, |text| units::size_range(text, 0, VALUE_BYTES_MAX)),
            faults: checker.faults(raw.faults.as_deref().unwrap_or_default()),
        };
        // Positions are right only if every fault was read.
        if checker.notes.is_empty() {
            scenario.check_limits(&mut checker);
        }
        if checker.notes.is_empty() { Ok(scenario) } else { Err(checker.notes) }
    }

    fn check_limits(&self, checker: &mut Checker) {
        let root = FieldPath::root();
        let operations = u128::from(self.operations_per_second) * u128::from(self.duration_micros) / 1_000_000;
        if operations > OPERATIONS_MAX.into() {
            let (text, least, most) = (format!("{operations} operations"), "0".to_string(), OPERATIONS_MAX.to_string());
            checker.refuse(root.key("workload"), Flaw::OutOfBounds { text, least, most });
        }
        for (place, fault) in self.faults.iter().enumerate() {
            if let Some(text) = unavailable(fault) {
                let expected = "available outside the scenarios of the Stormglass database";
                checker
                    .refuse(root.key("faults").index(place), Flaw::NotUnderstood { text: text.to_string(), expected });
            }
        }
    }

    /// Whether a file could hold it.
    pub(crate) fn is_valid(&self) -> bool {
        Self::parse("", &self.to_yaml(), self.nodes).is_ok_and(|loaded| loaded == *self)
    }

    pub(crate) fn node_ids(&self) -> Vec<NodeId> {
        (1..=self.nodes).map(NodeId).collect()
    }

    /// The text of a file that gives the same run.
    pub fn to_yaml(&self) -> String {
        let Self { seed, nodes, clients, operations_per_second: rate, keys, .. } = self;
        let [latency, sync_latency] = [self.latency, self.sync_latency].map(|it| crate::fault::write::latency(&it));
        let [loss, duplicate] = [self.loss_ppm, self.duplicate_ppm].map(units::share_text);
        let [duration, timeout] = [self.duration_micros, self.timeout_micros].map(units::time_text);
        let (name, (least, most)) = (serde_json::json!(self.name), self.value_bytes);
        let faults: String = self.faults.iter().map(|fault| format!("\n  - {}", fault.to_yaml())).collect();
        format!(
            "name: {name}\nseed: {seed}\ncluster: {{ nodes: {nodes} }}\n\
             network: {{ {latency}, loss: {loss}, duplicate: {duplicate} }}\ndisk: {{ {sync_latency} }}\n\
             workload:\n  clients: {clients}\n  duration: {duration}\n  rate: {rate}/s\n  timeout: {timeout}\n  keys: {keys}\n  \
             value_bytes: {least}..{most}\nfaults:{}\n",
            if faults.is_empty() { " []" } else { &faults }
        )
    }
}

/// The part of a fault that needs to know the system's messages or files, or copies its disk.
pub(crate) fn unavailable(fault: &FaultEntry) -> Option<&'static str> {
    let waits_for = if let Start::When(trigger) = fault.times { Some(trigger.what) } else { None };
    match (&fault.action, waits_for) {
        (Fault::Messages { message: Some(_), .. }, _) | (_, Some(Cue::Message { message: Some(_), .. })) => {
            Some("message")
        }
        (Fault::Disk { file: Some(_), .. }, _) | (_, Some(Cue::Operation { file: Some(_), .. })) => Some("file"),
        (Fault::BitRot { .. } | Fault::RestoreBackup { .. } | Fault::Unmount { .. }, _) => {
            Some(fault.action.declaration().key)
        }
        (action, _) if matches!(action.declaration().injected(), Injected::ByDatabase) => {
            Some(action.declaration().key)
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_line_and_no_fault_is_silently_ignored() {
        let refused = |text: &str| Scenario::parse("x.yaml", text, 3).unwrap_err().to_string();
        assert!(refused("name: a\nworkload: { client: 2 }").starts_with("x.yaml:2: unknown key 'client'"));
        assert!(refused("faults: [{ at: 1s, crash: { node: n4 } }]").contains("n4 does not exist"));
        assert!(refused("workload: { duration: 1h, rate: 10000/s }").contains("36000000 operations"));
        for fault in ["drop: { message: replica_put }", "bit_rot: { node: n1 }", "unmount: { node: n1 }"] {
            assert!(refused(&format!("faults: [{{ at: 1s, {fault} }}]")).contains("not available"), "{fault}");
        }
    }
}
