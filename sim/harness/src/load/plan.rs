//! The sections `machines` and `load` of a scenario. Every key is optional.
//!
//! ```yaml
//! machines: { link: 100kB/s, ordered: true, disk: 1MB/s, iops: 500, cores: 1, memory: 8MB,    # or a list, whose entries have `nodes`
//!             costs: { poll: 2us, message: 5us, kilobyte: 1us, engine_call: 3us } }
//! load:     { spikes: [{ during: 3s..6s, rate: 900/s }], retries: 2, large_values: { share: 1%, bytes: 100kB } }
//! ```

use std::ops::Range;

use serde::Deserialize;
use stormglass_runtime::Resources;
use stormglass_world::{NodeId, Rng};

use crate::yaml::{
    self, Checker, Contradiction, FieldPath, Flaw, MapOrList, Node, Text, field, list, map, share_text, time_text,
    units, word,
};

const SECOND: u64 = 1_000_000;

/// The defaults for a poll, a message, a kilobyte and an engine call.
const COST_MICROS: [u64; 4] = [2, 5, 1, 3];

const SPIKE_ARRIVALS_MAX: u64 = 2_000_000;
const RETRIES_MAX: u64 = 10;
const VALUE_BYTES_MAX: u64 = 4 << 20;

/// The longest wait before the first retry. It doubles for each further one.
const BACKOFF_MICROS: u64 = 50_000;

/// The default has no machines and no further load.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LoadPlan {
    /// The last entry that covers a node applies.
    pub machines: Vec<MachinePlan>,
    pub spikes: Vec<Spike>,
    /// How often a client repeats a failed operation.
    pub retries: u32,
    /// The share of the values that are large, and their size.
    pub large_ppm: u32,
    pub large_bytes: u64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MachinePlan {
    /// Empty for all.
    pub nodes: Vec<NodeId>,
    pub resources: Resources,
}

/// Arrivals in addition to the workload's.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Spike {
    pub during: Range<u64>,
    pub per_second: u64,
}

impl Spike {
    fn arrivals(&self) -> u64 {
        (self.during.end - self.during.start).saturating_mul(self.per_second) / SECOND
    }
}

#[derive(Deserialize)]
struct RawMachine {
    nodes: Option<Vec<Text>>,
    link: Option<Text>,
    ordered: Option<Text>,
    disk: Option<Text>,
    iops: Option<Text>,
    cores: Option<Text>,
    memory: Option<Text>,
    costs: Option<RawCosts>,
}

#[derive(Clone, Default, Deserialize)]
struct RawCosts {
    poll: Option<Text>,
    message: Option<Text>,
    kilobyte: Option<Text>,
    engine_call: Option<Text>,
}

#[derive(Default, Deserialize)]
struct RawLoad {
    spikes: Option<Vec<RawSpike>>,
    retries: Option<Text>,
    large_values: Option<RawLargeValues>,
}

#[derive(Deserialize)]
struct RawSpike {
    during: Option<Text>,
    rate: Option<Text>,
}

#[derive(Deserialize)]
struct RawLargeValues {
    share: Option<Text>,
    bytes: Option<Text>,
}

fn bandwidth(text: &str) -> Result<u64, Flaw> {
    units::bytes(text, 1_000, 1 << 40).map_err(|flaw| match flaw {
        Flaw::NotUnderstood { text, .. } => Flaw::NotUnderstood { text, expected: "bytes per second, e.g. 100kB/s" },
        other => other,
    })
}

impl Checker {
    /// Reads the sections `machines` and `load`.
    pub fn load(&mut self, machines: &Option<Node>, load: &Option<Node>) -> LoadPlan {
        let mut plan = LoadPlan::default();
        let path = FieldPath::root().key("machines");
        plan.machines = match machines.as_ref().and_then(|node| yaml::value(node, &path, &mut self.notes)) {
            None => Vec::new(),
            Some(MapOrList::Map(raw)) => vec![self.machine(&raw, &path)],
            Some(MapOrList::List(all)) => {
                all.iter().enumerate().map(|(place, raw)| self.machine(raw, &path.index(place))).collect()
            }
        };
        let path = FieldPath::root().key("load");
        let raw: RawLoad = load.as_ref().and_then(|node| yaml::value(node, &path, &mut self.notes)).unwrap_or_default();
        for (place, spike) in raw.spikes.iter().flatten().enumerate() {
            plan.spikes.extend(self.spike(spike, &path.key("spikes").index(place)));
        }
        let arrivals: u64 = plan.spikes.iter().map(Spike::arrivals).sum();
        if arrivals > SPIKE_ARRIVALS_MAX {
            self.refuse(
                path.key("spikes"),
                Flaw::OutOfBounds {
                    text: format!("{arrivals} operations"),
                    least: "0".to_string(),
                    most: SPIKE_ARRIVALS_MAX.to_string(),
                },
            );
        }
        plan.retries = self.value(&raw.retries, 0, |text| units::whole_number(text, 0, RETRIES_MAX)) as u32;
        if let Some(large) = &raw.large_values {
            self.refuse_if_missing(&large.share, &path.key("large_values"), "share", "how many are large, e.g. 1%");
            self.refuse_if_missing(&large.bytes, &path.key("large_values"), "bytes", "their size, e.g. 100kB");
            plan.large_ppm = self.value(&large.share, 0, units::share);
            plan.large_bytes = self.value(&large.bytes, 0, |text| units::bytes(text, 16, VALUE_BYTES_MAX));
        }
        plan
    }

    fn machine(&mut self, raw: &RawMachine, path: &FieldPath) -> MachinePlan {
        let mut resources = Resources::default();
        resources.link_bytes_per_second = self.value(&raw.link, 0, bandwidth);
        resources.is_ordered = self.value(&raw.ordered, true, |text| word(text, &[("true", true), ("false", false)]));
        resources.disk_bytes_per_second = self.value(&raw.disk, 0, bandwidth);
        resources.iops = self.value(&raw.iops, 0, |text| units::whole_number(text, 1, 1 << 30));
        resources.cores = self.value(&raw.cores, 0, |text| units::whole_number(text, 1, 1_024));
        resources.memory_bytes = self.value(&raw.memory, 0, |text| units::bytes(text, 64 << 10, 1 << 40));
        if raw.cores.is_some() {
            let costs = raw.costs.clone().unwrap_or_default();
            let cost = |text: &str| units::within_bounds(text, units::time(text)?, 0, SECOND, time_text);
            resources.poll_micros = self.value(&costs.poll, COST_MICROS[0], cost);
            resources.message_micros = self.value(&costs.message, COST_MICROS[1], cost);
            resources.kilobyte_micros = self.value(&costs.kilobyte, COST_MICROS[2], cost);
            resources.engine_call_micros = self.value(&costs.engine_call, COST_MICROS[3], cost);
        } else if raw.costs.is_some() {
            self.refuse(
                path.key("costs"),
                Contradiction::MeansNothing { key: "costs", reason: "CPU time is free without `cores`" },
            );
        }
        if raw.nodes.as_ref().is_some_and(Vec::is_empty) {
            self.refuse(path.key("nodes"), Contradiction::GroupEmpty);
        }
        MachinePlan { nodes: raw.nodes.iter().flatten().filter_map(|text| self.node(text)).collect(), resources }
    }

    fn spike(&mut self, raw: &RawSpike, path: &FieldPath) -> Option<Spike> {
        self.refuse_if_missing(&raw.during, path, "during", "its period, e.g. 3s..6s");
        self.refuse_if_missing(&raw.rate, path, "rate", "the additional arrivals, e.g. 900/s");
        let per_second = self.optional(&raw.rate, units::rate);
        let range = self.optional(&raw.during, units::time_range)?;
        if range.least_micros == range.most_micros || range.most_micros > self.duration_micros {
            self.refuse(
                path.key("during"),
                Contradiction::WindowOutside { window: range.to_string(), end: time_text(self.duration_micros) },
            );
        }
        Some(Spike { during: range.least_micros..range.most_micros, per_second: per_second? })
    }
}

impl MachinePlan {
    fn to_yaml(&self) -> String {
        let resources = self.resources;
        let mut fields = Vec::new();
        if !self.nodes.is_empty() {
            fields.push(field("nodes", list(&self.nodes)));
        }
        let limits = [
            ("link", resources.link_bytes_per_second, "B/s"),
            ("disk", resources.disk_bytes_per_second, "B/s"),
            ("iops", resources.iops, ""),
            ("cores", resources.cores, ""),
            ("memory", resources.memory_bytes, ""),
        ];
        fields.extend(
            limits.iter().filter(|(_, limit, _)| *limit > 0).map(|(key, limit, unit)| format!("{key}: {limit}{unit}")),
        );
        fields.push(field("ordered", resources.is_ordered));
        if resources.cores > 0 {
            let costs = [
                ("poll", resources.poll_micros),
                ("message", resources.message_micros),
                ("kilobyte", resources.kilobyte_micros),
                ("engine_call", resources.engine_call_micros),
            ];
            fields.push(field("costs", map(costs.map(|(key, micros)| field(key, time_text(micros))))));
        }
        map(fields)
    }
}

impl LoadPlan {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn resources(&self, node: NodeId) -> Resources {
        let covering = self.machines.iter().rfind(|machine| machine.nodes.is_empty() || machine.nodes.contains(&node));
        covering.map(|machine| machine.resources).unwrap_or_default()
    }

    /// The times at which the spikes' operations arrive.
    pub fn spike_arrivals(&self, rng: &mut Rng) -> Vec<u64> {
        let mut times = Vec::new();
        for spike in &self.spikes {
            times.extend((0..spike.arrivals()).map(|_| rng.within(spike.during.clone())));
        }
        times.sort_unstable();
        times
    }

    /// The wait before an operation that has been repeated `retries` times is sent again, with full jitter; `None` to give it up.
    pub fn backoff_micros(&self, retries: u32, rng: &mut Rng) -> Option<u64> {
        (retries < self.retries).then(|| rng.below(BACKOFF_MICROS << retries))
    }

    /// The size of a value that would otherwise have `usual`.
    pub fn value_bytes(&self, usual: u64, rng: &mut Rng) -> usize {
        let is_large = self.large_ppm > 0 && rng.chance(self.large_ppm.into(), yaml::WHOLE_PPM.into());
        (if is_large { self.large_bytes } else { usual }) as usize
    }

    /// Whole lines; none for the default.
    pub fn to_yaml(&self) -> String {
        let mut text = String::new();
        if !self.machines.is_empty() {
            text += &format!("machines: {}\n", list(self.machines.iter().map(MachinePlan::to_yaml)));
        }
        let mut fields = Vec::new();
        if !self.spikes.is_empty() {
            let spike = |Spike { during, per_second }: &Spike| {
                format!("{{ during: {}..{}, rate: {per_second}/s }}", time_text(during.start), time_text(during.end))
            };
            fields.push(field("spikes", list(self.spikes.iter().map(spike))));
        }
        if self.retries > 0 {
            fields.push(field("retries", self.retries));
        }
        if self.large_bytes > 0 {
            fields.push(field(
                "large_values",
                map([field("share", share_text(self.large_ppm)), field("bytes", self.large_bytes)]),
            ));
        }
        if !fields.is_empty() {
            text += &format!("load: {}\n", map(fields));
        }
        text
    }

    /// The inverse of [`Self::to_yaml`]. It is not validated against any cluster or workload.
    pub fn from_yaml(text: &str) -> Self {
        let Ok(Node::Map(sections)) = yaml::load::tree(text) else { return Self::default() };
        let section = |name| sections.iter().find(|(key, _)| key == name).map(|(_, node)| node.clone());
        Checker { node_count: u16::MAX, duration_micros: u64::MAX, ..Checker::default() }
            .load(&section("machines"), &section("load"))
    }
}
