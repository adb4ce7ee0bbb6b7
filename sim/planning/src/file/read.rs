//! Validates a workload file: takes out the keys that a scenario does not have, and passes the rest to the scenario's validation.
//! Keys that only direct a test, such as `faults`, are accepted and named in a note.

use cluster::config::{parse_compaction, parse_count, parse_duration};
use engine::compaction::Strategy;
use stormglass_harness::file;
use stormglass_harness::yaml::{self, Checker, FieldPath, Flaw, Node, Note, Text, load, nearest, units, word};
use stormglass_runner::scenario::{Scenario, WorkloadKind};

use super::machines::Processor;
use super::{Targets, WorkloadFile};
use crate::source::{KEY_BYTES_DEFAULT, Profile};

const KEYS_MAX: u64 = 1_000_000_000_000;
const RATE_MAX: u64 = 100_000_000;
const RATE_DEFAULT: u64 = 100;
const KEY_BYTES_MAX: u64 = 1_000;

/// For each map: the keys that count, and those that only a test uses.
const TOP: (&[&str], &[&str]) = (
    &["name", "about", "seed", "cluster", "network", "disk", "machines", "workload", "load", "targets", "calibration"],
    &[
        "generated",
        "clocks",
        "faults",
        "expect",
        "at_least",
        "operator",
        "keyspaces",
        "models",
        "components",
        "buggify_sites",
    ],
);
const WORKLOAD: (&[&str], &[&str]) = (
    &[
        "from",
        "keyspace",
        "target",
        "rate",
        "keys",
        "mix",
        "key_bytes",
        "value_bytes",
        "compressible",
        "expires",
        "consistency",
        "timeout",
    ],
    &["clients", "duration", "burst", "races", "coordinators", "read_by", "read_all_one_in", "remembers"],
);
const CLUSTER_UNUSED: [&str; 4] = ["metadata", "buggify", "version", "upgrades"];

/// A node's defaults, where a scenario's are small to provoke compactions.
const CLUSTER_DEFAULTS: &str = "{ memtable_bytes: 64MiB, memory_bytes: 256MiB, compaction: leveled }";
const FRAME: &str = "{ about: A simulation for a report., operator: { backups: false }, expect: { converged: true }, \
                     at_least: { read: 0, write: 0, delete: 0 } }";

type Sources<'s> = &'s dyn Fn(&str) -> Result<Profile, String>;

pub(super) fn read(name: &str, text: &str, sources: Sources<'_>) -> Result<WorkloadFile, String> {
    if text.trim().is_empty() {
        return Err(format!("{name}: the file is empty; it needs at least `workload: {{ keys: 10M }}`"));
    }
    refuse_grouping_dots(name, text)?;
    file::parse(name, text, |tree| convert(name, tree, sources)).map_err(|error| {
        match text.lines().position(|line| line.split('#').next().is_some_and(|code| code.contains('\u{a0}'))) {
            Some(index) => format!(
                "{error}\n{name}:{}: this line has a no-break space; replace it with an ordinary one",
                index + 1
            ),
            None => error.to_string(),
        }
    })
}

/// A map of the file, whose keys are taken out one by one.
pub(super) struct Map {
    pub(super) path: FieldPath,
    pub(super) entries: Vec<(String, Node)>,
}

#[derive(Default)]
pub(super) struct Reader {
    pub(super) checker: Checker,
    unused: Vec<String>,
    pub(super) notes: Vec<String>,
}

impl Map {
    pub(super) fn take(&mut self, key: &str) -> Option<Node> {
        let place = self.entries.iter().position(|(name, _)| name == key)?;
        Some(self.entries.remove(place).1).filter(|node| *node != Node::Null)
    }

    pub(super) fn get(&self, key: &str) -> Option<&Node> {
        self.entries.iter().find(|(name, node)| name == key && *node != Node::Null).map(|(_, node)| node)
    }

    pub(super) fn set(&mut self, key: &str, node: Node) {
        self.take(key);
        self.entries.push((key.to_string(), node));
    }

    fn set_defaults(&mut self, defaults: Node) {
        let Node::Map(defaults) = defaults else { return };
        for (key, node) in defaults {
            if self.get(&key).is_none() {
                self.set(&key, node);
            }
        }
    }
}

fn tree(text: &str) -> Node {
    load::tree(text).expect("this program writes valid YAML")
}

pub(super) fn invalid(message: String) -> Flaw {
    Flaw::Unshaped { message }
}

fn convert(name: &str, file: &Node, sources: Sources<'_>) -> Result<WorkloadFile, Vec<Note>> {
    let mut reader = Reader::default();
    let mut top = reader.map(Some(file.clone()), FieldPath::root());
    reader.sort_keys(&mut top, TOP);
    let mut workload = reader.submap(&mut top, "workload");
    reader.sort_keys(&mut workload, WORKLOAD);
    let keys = reader.merge_source(&mut workload, sources);
    let rate = reader.rate(&mut workload);
    let key_bytes = reader.value(&mut workload, "key_bytes", |text| units::bytes(text, 1, KEY_BYTES_MAX));
    let compressible = reader.compressible(&mut workload);
    let keyspace = reader.value(&mut workload, "keyspace", keyspace_name);
    let expires = reader.value(&mut workload, "expires", |text| parse_duration(text).map_err(invalid));
    let mut cluster = reader.submap(&mut top, "cluster");
    let has_memory_settings = cluster.get("memtable_bytes").or(cluster.get("memory_bytes")).is_some();
    let strategy = reader.cluster(&mut cluster);
    let processors = reader.processors(&mut top);
    let mut load = reader.submap(&mut top, "load");
    reader.drop_unused(&mut load, &["spikes"]);
    let targets = top.take("targets");
    top.set_defaults(tree(FRAME));
    top.set_defaults(Node::Map(vec![("name".to_string(), Node::Scalar(name.to_string()))]));
    for (key, map) in [("workload", workload), ("cluster", cluster), ("load", load)] {
        top.set(key, Node::Map(map.entries));
    }
    let Reader { mut checker, unused, mut notes } = reader;
    let scenario = Scenario::from_tree(name, &Node::Map(top.entries)).map_err(|more| checker.notes.extend(more));
    let targets = Targets::read(targets.as_ref(), scenario.as_ref().ok(), &mut checker);
    let Ok(mut scenario) = scenario else { return Err(checker.notes) };
    let kind_options = simplify_target(&mut scenario, &mut checker, &mut notes);
    if !checker.notes.is_empty() {
        return Err(checker.notes);
    }
    if !unused.is_empty() {
        notes.push(format!("These keys direct a test, and no report uses them: {}.", unused.join(", ")));
    }
    let machines = scenario.load.machines.iter_mut().zip(&processors);
    let disk_kilobyte_nanos = machines.map(|(machine, processor)| processor.apply(machine)).collect();
    if !has_memory_settings {
        fit_engine_to_memory(&mut scenario);
    }
    Ok(WorkloadFile {
        scenario,
        disk_kilobyte_nanos,
        has_default_costs: processors.iter().any(Processor::has_default_costs),
        has_memory_settings,
        keyspace: keyspace.unwrap_or_else(|| "app".to_string()),
        kind_options,
        rate: rate as f64,
        keys,
        key_bytes: key_bytes.unwrap_or(KEY_BYTES_DEFAULT),
        compressible,
        expires_micros: expires.map(|time| u64::try_from(time.as_micros()).unwrap_or(u64::MAX).min(1 << 60)),
        strategy,
        targets,
        notes,
    })
}

/// Whether this is a number without a unit, such as `250.000`, which means 250000 in many countries.
fn has_grouping_dot(text: &str) -> bool {
    let Some((whole, fraction)) = text.trim_end_matches("/s").split_once('.') else { return false };
    let is_group = |digits: &str| digits.len() <= 3 && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_group(whole) && !whole.trim_start_matches('0').is_empty() && is_group(fraction) && fraction.len() == 3
}

/// It reads the text, because the YAML parser turns `250.000` into 250.
fn refuse_grouping_dots(name: &str, text: &str) -> Result<(), String> {
    for (line, code) in (1..).zip(text.lines().filter_map(|line| line.split('#').next())) {
        for (key, value) in code.split(['{', ',', '}']).filter_map(|entry| entry.split_once(':')) {
            let value = value.trim().trim_matches(['"', '\'']);
            if ["keys", "count", "rate", "key_bytes", "value_bytes"].contains(&key.trim()) && has_grouping_dot(value) {
                let digits = value.replace('.', "");
                return Err(format!(
                    "{name}:{line}: the dot in `{value}` may separate thousands; if so, write {digits}"
                ));
            }
        }
    }
    Ok(())
}

impl Reader {
    fn map(&mut self, node: Option<Node>, path: FieldPath) -> Map {
        let found = match node {
            None => return Map { path, entries: Vec::new() },
            Some(Node::Map(entries)) => return Map { path, entries },
            Some(Node::List(_)) => "a list",
            Some(_) => "a single value",
        };
        self.checker.refuse(path.clone(), Flaw::WrongShape { expected: "a map".to_string(), found });
        Map { path, entries: Vec::new() }
    }

    pub(super) fn submap(&mut self, parent: &mut Map, key: &str) -> Map {
        self.map(parent.take(key), parent.path.key(key))
    }

    pub(super) fn value<T>(
        &mut self,
        map: &mut Map,
        key: &str,
        parse: impl FnOnce(&str) -> Result<T, Flaw>,
    ) -> Option<T> {
        let text: Text = yaml::value(&map.take(key)?, &map.path.key(key), &mut self.checker.notes)?;
        self.checker.parsed(&text, parse)
    }

    fn drop_unused(&mut self, map: &mut Map, keys: &[&str]) {
        let present: Vec<&str> = keys.iter().copied().filter(|key| map.take(key).is_some()).collect();
        self.unused.extend(present.iter().map(|key| map.path.key(key).to_string()));
    }

    /// Leaves only the keys that count, and refuses unknown ones.
    pub(super) fn sort_keys(&mut self, map: &mut Map, (valid, unused): (&[&'static str], &[&str])) {
        self.drop_unused(map, unused);
        for (key, _) in map.entries.extract_if(.., |(key, _)| !valid.contains(&key.as_str())) {
            let place = if map.path.is_root() { "the workload file".to_string() } else { map.path.to_string() };
            let nearest = nearest(&key, valid.iter().copied());
            let valid = valid.iter().map(ToString::to_string).collect();
            self.checker.refuse(map.path.key(&key), Flaw::UnknownKey { key, place, nearest, valid });
        }
    }

    /// Fills in what `from` says and the file does not. Returns the number of keys, which may exceed a scenario's.
    fn merge_source(&mut self, workload: &mut Map, sources: Sources<'_>) -> u64 {
        if let Some(count @ Node::Scalar(_)) = workload.get("keys").cloned() {
            workload.set("keys", Node::Map(vec![("count".to_string(), count)]));
        }
        let mut keys = self.submap(workload, "keys");
        let has_source = workload.get("from").is_some();
        if let Some(profile) = self.value(workload, "from", |source| sources(source).map_err(invalid)) {
            let mut source = self.map(Some(tree(&profile.to_yaml())), FieldPath::root());
            let mut source = self.submap(&mut source, "workload");
            keys.set_defaults(source.take("keys").unwrap_or(Node::Null));
            workload.set_defaults(Node::Map(source.entries));
            self.notes.extend(profile.notes);
        }
        if keys.get("count").is_none() && !has_source {
            self.checker.refuse(
                workload.path.clone(),
                Flaw::Missing { key: "keys", purpose: "the number of keys, e.g. `keys: 10M`" },
            );
        }
        if workload.get("value_bytes").is_none() {
            self.notes.push(
                "The workload has no size of values, so 100 bytes are assumed; set workload.value_bytes.".to_string(),
            );
            workload.set("value_bytes", tree("100"));
        }
        let count = self.value(&mut keys, "count", |text| count(text, KEYS_MAX));
        workload.set("keys", Node::Map(keys.entries));
        count.unwrap_or(1)
    }

    fn rate(&mut self, workload: &mut Map) -> u64 {
        if workload.get("rate").is_none() {
            self.notes.push(format!(
                "The workload has no rate, so {RATE_DEFAULT} operations a second are assumed; set workload.rate."
            ));
        }
        self.value(workload, "rate", |text| count(text.trim_end_matches("/s").trim_end(), RATE_MAX))
            .unwrap_or(RATE_DEFAULT)
    }

    fn compressible(&mut self, workload: &mut Map) -> f64 {
        let ppm = self.value(workload, "compressible", |text| {
            word(text, &[("true", units::WHOLE_PPM), ("false", 0)]).or_else(|_| units::share(text))
        });
        workload.set("compressible", tree("false"));
        f64::from(ppm.unwrap_or(0)) / 1e6
    }

    fn cluster(&mut self, cluster: &mut Map) -> Strategy {
        self.drop_unused(cluster, &CLUSTER_UNUSED);
        if cluster.get("compaction") == Some(&tree("mixed")) {
            self.drop_unused(cluster, &["compaction"]);
        }
        if let Some(Node::Map(fields)) = cluster.get("compaction") {
            let mut parts = vec![String::new()];
            for (name, node) in fields {
                let value = if let Node::Scalar(value) = node { value.as_str() } else { "" };
                if name == "kind" { parts[0] = value.to_string() } else { parts.push(format!("{name}={value}")) }
            }
            cluster.set("compaction", Node::Scalar(parts.join(",")));
        }
        let strategy = self.value(cluster, "compaction", |text| parse_compaction(text).map_err(invalid));
        cluster.set_defaults(tree(CLUSTER_DEFAULTS));
        strategy.unwrap_or_default()
    }
}

/// As a node does under a memory limit: the engine takes at most a quarter of it, and a memtable a quarter of that.
fn fit_engine_to_memory(scenario: &mut Scenario) {
    let limits = scenario.cluster.nodes().map(|node| scenario.load.resources(node).memory_bytes);
    let Some(memory_bytes) = limits.filter(|bytes| *bytes > 0).min() else { return };
    let cluster = &mut scenario.cluster;
    cluster.memory_bytes = cluster.memory_bytes.min(memory_bytes / 4);
    cluster.memtable_bytes = cluster.memtable_bytes.min(cluster.memory_bytes / 4);
}

fn count(text: &str, most: u64) -> Result<u64, Flaw> {
    units::whole_number(text, 1, most).map_err(|flaw| match parse_count(text) {
        Err(message) if text.ends_with(['B', 'b']) => invalid(message),
        _ => flaw,
    })
}

/// Commands contain the name, so it must be one word in any shell.
fn keyspace_name(text: &str) -> Result<String, Flaw> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte));
    if is_plain && text.len() <= 64 && text.starts_with(|letter: char| letter.is_ascii_alphanumeric()) {
        return Ok(text.to_string());
    }
    Err(Flaw::NotUnderstood { text: text.to_string(), expected: "a keyspace's name, e.g. orders" })
}

/// The test workloads of documents and cells add requests of their own, so plain keys with the same replication stand in for them.
/// Returns the options that create the keyspace.
fn simplify_target(scenario: &mut Scenario, checker: &mut Checker, notes: &mut Vec<String>) -> &'static str {
    let (target, options, note) = match scenario.workload.target {
        WorkloadKind::Rows | WorkloadKind::Keyspace => (WorkloadKind::Rows, "", ""),
        WorkloadKind::Registers => {
            (WorkloadKind::Registers, " --conflict linearizable", "Half of the simulated writes are compare-and-sets.")
        }
        WorkloadKind::Carts => (
            WorkloadKind::Carts,
            " --conflict siblings",
            "Siblings are simulated as small sets, whatever the size of values. Each write reads its key first.",
        ),
        WorkloadKind::Documents => (
            WorkloadKind::Registers,
            " --kind document",
            "Documents are simulated as linearizable keys, without indexes.",
        ),
        WorkloadKind::Cells => {
            (WorkloadKind::Rows, " --kind wide --family data", "Cells are simulated as last-write-wins keys.")
        }
        _ => {
            let message = "a report takes lww, siblings, linearizable, document or wide".to_string();
            checker.refuse(FieldPath::root().key("workload").key("target"), invalid(message));
            return "";
        }
    };
    scenario.workload.target = target;
    if !note.is_empty() {
        notes.push(note.to_string());
    }
    options
}
