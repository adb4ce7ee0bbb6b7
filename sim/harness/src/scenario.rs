//! The scenario of a user's system, and its YAML form. Every key is optional.
//!
//! ```yaml
//! name: text                                   seed: 1
//! cluster:  { nodes: 3 }
//! network:  { latency: { median: 500us, p99: 5ms }, loss: 0%, duplicate: 0% }
//! disk:     { latency: { median: 1ms, p99: 5ms } }                                # of a sync
//! workload: { clients: 4, duration: 10s, rate: 100/s, timeout: 1s, keys: 4, value_bytes: 16..100, idle: 2s..8s, bursts: 0s, quiet: 0s }
//! settings: { cache_bytes: 4096 }                                                 # System::SETTINGS
//! actions:  [{ at: 3s, node: n1, do: compact }]                                   # System::ACTIONS
//! faults:   [{ at: 2s, for: 1s, isolate: { node: any } }]                         # scenarios/FAULTS.md
//! machines: { link: 100kB/s }    load: { retries: 2 }    expect: { recovery: 3s }  # sim/docs/load.md
//! ```

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;
use stormglass_world::NodeId;

use crate::declared::Declared;
use crate::errors::ScenarioError;
use crate::fault::{Cue, Fault, FaultEntry, Injected, Start};
use crate::file;
use crate::load::{LoadCheck, LoadPlan};
use crate::yaml::{
    Checker, FieldPath, Flaw, Latency, LatencyText, Node, Note, Text, TextOrMap, TimeRange, nearest, positive_time,
    units, word,
};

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
    /// When the clients send nothing.
    pub(crate) idle: Option<TimeRange>,
    /// The period of the moments at which all clients send; 0 if they are independent.
    pub(crate) burst_micros: u64,
    /// The time without requests at the end of the recovery.
    pub(crate) quiet_micros: u64,
    /// The settings that do not have their default.
    pub(crate) settings: BTreeMap<&'static str, &'static str>,
    pub(crate) actions: Vec<Action>,
    pub(crate) faults: Vec<FaultEntry>,
    pub(crate) load: LoadPlan,
    pub(crate) expect: Vec<LoadCheck>,
    pub(crate) declared: Declared,
}

/// A maintenance action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Action {
    pub(crate) at_micros: u64,
    pub(crate) node: NodeId,
    pub(crate) name: &'static str,
}

#[derive(Debug, Default, Deserialize)]
struct Raw {
    name: Option<Text>,
    seed: Option<Text>,
    cluster: Option<RawCluster>,
    network: Option<RawNetwork>,
    disk: Option<RawDisk>,
    workload: Option<RawWorkload>,
    settings: Option<BTreeMap<String, Text>>,
    actions: Option<Vec<RawAction>>,
    faults: Option<Vec<Node>>,
    machines: Option<Node>,
    load: Option<Node>,
    expect: Option<Node>,
}

#[derive(Debug, Default, Deserialize)]
struct RawAction {
    at: Option<Text>,
    node: Option<Text>,
    #[serde(rename = "do")]
    name: Option<Text>,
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
    idle: Option<Text>,
    bursts: Option<Text>,
    quiet: Option<Text>,
}

impl Scenario {
    /// The defaults, without faults.
    pub(crate) fn calm(declared: &Declared) -> Self {
        Self {
            name: "scenario".to_string(),
            seed: 1,
            nodes: *declared.nodes.start(),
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
            idle: None,
            burst_micros: 0,
            quiet_micros: 0,
            settings: BTreeMap::new(),
            actions: Vec::new(),
            faults: Vec::new(),
            load: LoadPlan::default(),
            expect: Vec::new(),
            declared: declared.clone(),
        }
    }

    pub(crate) fn load(path: &Path, declared: &Declared) -> Result<Self, ScenarioError> {
        Self::parse(&path.display().to_string(), &file::read(path)?, declared)
    }

    pub(crate) fn parse(file: &str, text: &str, declared: &Declared) -> Result<Self, ScenarioError> {
        file::parse(file, text, |tree| file::validate(tree, |raw| Self::calm(declared).with(raw)))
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
        let clients = checker.measure(&workload.clients, self.clients.into(), CLIENTS_MAX, count(CLIENTS_MAX)) as u32;
        checker.client_count = if self.declared.has_remote_clients { clients } else { 0 };
        let expect = raw
            .expect
            .as_ref()
            .map(|node| crate::yaml::entries(node, &root.key("expect"), &LoadCheck::KEYS, &mut checker.notes));
        let scenario = Self {
            name: raw.name.as_ref().map_or(self.name, |name| name.text.clone()),
            seed: checker.value(&raw.seed, self.seed, |text| units::whole_number(text, 0, u64::MAX)),
            nodes: checker.node_count,
            latency: checker.latency(&network.latency, &root.key("network").key("latency")).unwrap_or(self.latency),
            loss_ppm: checker.value(&network.loss, 0, units::share),
            duplicate_ppm: checker.value(&network.duplicate, 0, units::share),
            sync_latency: checker.latency(&sync_latency, &root.key("disk").key("latency")).unwrap_or(self.sync_latency),
            clients,
            duration_micros: checker.duration_micros,
            operations_per_second: checker.value(&workload.rate, self.operations_per_second, units::rate),
            timeout_micros: checker.positive_time(&workload.timeout, self.timeout_micros),
            keys: checker.value(&workload.keys, self.keys, count(KEYS_MAX)),
            value_bytes: checker
                .value(&workload.value_bytes, self.value_bytes, |text| units::size_range(text, 0, VALUE_BYTES_MAX)),
            idle: read_idle(&mut checker, &workload.idle),
            burst_micros: checker.value(&workload.bursts, 0, units::time),
            quiet_micros: checker.value(&workload.quiet, 0, units::time),
            settings: read_settings(&mut checker, raw.settings.iter().flatten(), &self.declared),
            actions: read_actions(&mut checker, raw.actions.as_deref().unwrap_or_default(), &self.declared),
            faults: checker.faults(raw.faults.as_deref().unwrap_or_default()),
            load: checker.load(&raw.machines, &raw.load),
            expect: checker.load_checks(&expect.unwrap_or_default()),
            declared: self.declared,
        };
        // Positions are right only if every fault was read.
        if checker.notes.is_empty() {
            checker.suit_load(&scenario.expect, &scenario.load, !scenario.faults.is_empty());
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
        Self::parse("", &self.to_yaml(), &self.declared).is_ok_and(|loaded| loaded == *self)
    }

    /// The value of every declared setting.
    pub(crate) fn all_settings(&self, declared: &Declared) -> BTreeMap<&'static str, &'static str> {
        let defaults = declared.settings.iter().map(|setting| (setting.name, setting.values[0]));
        defaults.chain(self.settings.clone()).collect()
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
        let idle = self.idle.map(|idle| format!("\n  idle: {idle}")).unwrap_or_default();
        let [bursts, quiet] = [("bursts", self.burst_micros), ("quiet", self.quiet_micros)].map(|(key, micros)| {
            if micros == 0 { String::new() } else { format!("\n  {key}: {}", units::time_text(micros)) }
        });
        let settings = self.settings.iter().map(|(name, value)| format!("\n  {name}: {}", serde_json::json!(value)));
        let actions = self.actions.iter().map(|Action { at_micros, node, name }| {
            format!("\n  - {{ at: {}, node: {node}, do: {name} }}", units::time_text(*at_micros))
        });
        let section = |key: &str, lines: String| if lines.is_empty() { lines } else { format!("\n{key}:{lines}") };
        let (settings, actions) = (section("settings", settings.collect()), section("actions", actions.collect()));
        let expect =
            section("expect", self.expect.iter().map(|check| format!("\n  {}: {check}", check.key())).collect());
        let load = self.load.to_yaml();
        format!(
            "name: {name}\nseed: {seed}\ncluster: {{ nodes: {nodes} }}\n\
             network: {{ {latency}, loss: {loss}, duplicate: {duplicate} }}\ndisk: {{ {sync_latency} }}\n\
             workload:\n  clients: {clients}\n  duration: {duration}\n  rate: {rate}/s\n  timeout: {timeout}\n  keys: {keys}\n  \
             value_bytes: {least}..{most}{idle}{bursts}{quiet}{settings}{actions}\nfaults:{}{expect}\n{load}",
            if faults.is_empty() { " []" } else { &faults }
        )
    }
}

fn within_workload(micros: u64, duration_micros: u64) -> Result<u64, Flaw> {
    let [text, least, most] = [micros, 0, duration_micros].map(units::time_text);
    if micros <= duration_micros { Ok(micros) } else { Err(Flaw::OutOfBounds { text, least, most }) }
}

fn read_idle(checker: &mut Checker, text: &Option<Text>) -> Option<TimeRange> {
    let duration_micros = checker.duration_micros;
    checker.optional(text, |text| {
        let idle = units::time_range(text)?;
        if idle.least_micros == idle.most_micros {
            return Err(Flaw::NotUnderstood { text: text.to_string(), expected: "a period, such as 2s..8s" });
        }
        within_workload(idle.most_micros, duration_micros).map(|_| idle)
    })
}

/// One of `names`. If there are none, the error says `expected`.
fn declared_word(text: &str, names: &[&'static str], expected: &'static str) -> Result<&'static str, Flaw> {
    if names.is_empty() {
        return Err(Flaw::NotUnderstood { text: text.to_string(), expected });
    }
    word(text, &names.iter().map(|name| (*name, *name)).collect::<Vec<_>>())
}

fn read_settings<'r>(
    checker: &mut Checker,
    raw: impl Iterator<Item = (&'r String, &'r Text)>,
    declared: &Declared,
) -> BTreeMap<&'static str, &'static str> {
    let names: Vec<&str> = declared.settings.iter().map(|setting| setting.name).collect();
    let read = |(key, value): (&String, &Text)| {
        checker.parsed(value, |text| {
            let name = declared_word(key, &names, "a setting of this system, which has none")?;
            let values = declared.settings.iter().find(|setting| setting.name == name).map_or(&[][..], |it| it.values);
            let value = values.iter().find(|value| **value == text).ok_or_else(|| Flaw::UnknownWord {
                word: text.to_string(),
                nearest: nearest(text, values.iter().copied()),
                valid: values.iter().map(ToString::to_string).collect(),
            })?;
            Ok((name, *value))
        })
    };
    raw.filter_map(read).collect()
}

fn read_actions(checker: &mut Checker, raw: &[RawAction], declared: &Declared) -> Vec<Action> {
    let read = |(place, raw): (usize, &RawAction)| {
        let (path, duration_micros) = (FieldPath::root().key("actions").index(place), checker.duration_micros);
        checker.required(&raw.at, &path, "at", "the time of the action, e.g. 2s");
        checker.required(&raw.name, &path, "do", "one of System::ACTIONS");
        let at_micros = checker.optional(&raw.at, |text| within_workload(units::time(text)?, duration_micros));
        let node = checker.node_required(&raw.node, &path);
        let name = checker.optional(&raw.name, |text| {
            declared_word(text, declared.actions, "an action of this system, which has none")
        });
        Some(Action { at_micros: at_micros?, node: node?, name: name? })
    };
    raw.iter().enumerate().filter_map(read).collect()
}

/// The part of a fault that needs to know the system's messages or files, or copies its disk.
pub(crate) fn unavailable(fault: &FaultEntry) -> Option<&'static str> {
    let waits_for = if let Start::When(trigger) = fault.times { Some(trigger.what) } else { None };
    match (&fault.action, waits_for) {
        (Fault::Messages { message: Some(_), .. }, _) | (_, Some(Cue::Message { message: Some(_), .. })) => {
            Some("message")
        }
        (Fault::Disk { file: Some(_), .. } | Fault::BitRot { file: Some(_), .. }, _)
        | (_, Some(Cue::Operation { file: Some(_), .. })) => Some("file"),
        (Fault::RestoreBackup { .. } | Fault::Unmount { .. }, _) => Some(fault.action.declaration().key),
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
        let refused = |text: &str| Scenario::parse("x.yaml", text, &Declared::plain(3..=3)).unwrap_err().to_string();
        assert!(refused("name: a\nworkload: { client: 2 }").starts_with("x.yaml:2: unknown key 'client'"));
        assert!(refused("faults: [{ at: 1s, crash: { node: n4 } }]").contains("n4 does not exist"));
        assert!(refused("workload: { duration: 1h, rate: 10000/s }").contains("36000000 operations"));
        for fault in ["drop: { message: replica_put }", "bit_rot: { node: n1, file: wal }", "unmount: { node: n1 }"] {
            assert!(refused(&format!("faults: [{{ at: 1s, {fault} }}]")).contains("not available"), "{fault}");
        }
    }

    #[test]
    fn settings_and_actions_must_be_declared() {
        const SETTINGS: &[crate::Setting] = &[crate::Setting::new("cache", &["64", "1"])];
        let declared = Declared { settings: SETTINGS, actions: &["compact"], ..Declared::plain(1..=1) };
        let parse = |text: &str| Scenario::parse("x.yaml", text, &declared).map_err(|error| error.to_string());
        let text = "workload: { idle: 1s..9s }\nsettings: { cache: 1 }\nactions: [{ at: 1s, node: n1, do: compact }]";
        assert!(parse(text).is_ok_and(|it| it.is_valid() && it.settings["cache"] == "1" && it.actions.len() == 1));
        for (old, new, named) in [
            ("cache:", "cash:", "'cash' is not one of"),
            ("cache: 1", "cache: 2", "'2' is not one of"),
            ("compact", "flush", "'flush' is not one of"),
            ("at: 1s, ", "", "'at' is missing"),
            ("at: 1s", "at: 11s", "11s"),
            ("1s..9s", "1s", "a period"),
        ] {
            let error = parse(&text.replace(old, new)).unwrap_err();
            assert!(error.contains(named), "{error}");
        }
    }
}
