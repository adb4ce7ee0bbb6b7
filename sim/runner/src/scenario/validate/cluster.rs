//! Validates the `cluster`, `network`, `disk` and `clocks` sections.
//!
//! Omitted keys default to safe settings (three replicas, sync before acknowledging) on ordinary hardware: 1 ms network latency,
//! 80 microsecond syncs and synchronized clocks.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::super::plan::{
    ClockPlan, ClusterPlan, Compaction, DiskPlan, Durability, LinkPlan, NetworkPlan, Survival, data_centre,
};
use super::super::raw;
use super::Validator;
use super::truth;
use crate::yaml::{Contradiction, FieldPath, Flaw, Latency, Member, node_name, units, word};
use ::cluster::config::{MEMTABLE_BYTES_MIN, WAL_SEGMENT_BYTES_MIN};
use ::cluster::metadata::WriteOrder;
use ::cluster::ring::is_zone_name;
use ::cluster::world::NodeId;

const NODES_MAX: u16 = 100;

const NODES_DEFAULT: u64 = 3;
const REPLICATION_DEFAULT: u64 = 3;
const PARTITIONS_DEFAULT: u64 = 64;
const PARTITIONS_MAX: u64 = 65_536;
const MAX_CLOCK_OFFSET_MICROS_DEFAULT: u64 = 500_000;
const COORDINATOR_TIMEOUT_MICROS_DEFAULT: u64 = 1_000_000;
const WAL_SEGMENT_BYTES: RangeInclusive<u64> = WAL_SEGMENT_BYTES_MIN..=1 << 30;
const WAL_SEGMENT_BYTES_DEFAULT: u64 = 64 << 20;
const MEMTABLE_BYTES: RangeInclusive<u64> = MEMTABLE_BYTES_MIN as u64..=1 << 30;
/// Small, so that every scenario flushes and compacts.
const MEMTABLE_BYTES_DEFAULT: u64 = 16 << 10;
/// Small, so that reads miss the cache.
const MEMORY_BYTES_DEFAULT: u64 = 256 << 10;
const COMPACTIONS: [(&str, Compaction); 4] = [
    ("mixed", Compaction::Mixed),
    ("leveled", Compaction::Leveled),
    ("tiered", Compaction::Tiered),
    ("lazy_leveled", Compaction::LazyLeveled),
];
const ORDERS: [(&str, WriteOrder); 2] = [("quorum", WriteOrder::Quorum), ("clock", WriteOrder::Clock)];
const NETWORK_LATENCY_DEFAULT: Latency = Latency { median_micros: 1_000, p99_micros: 5_000 };
const DISK_LATENCY_DEFAULT: Latency = Latency { median_micros: 80, p99_micros: 2_000 };

impl Validator {
    pub(super) fn cluster(&mut self, raw: &raw::Cluster) -> ClusterPlan {
        let path = FieldPath::root().key("cluster");
        let (nodes_max, flaws_before) = (u64::from(NODES_MAX), self.notes.len());
        let nodes = self.measure(&raw.nodes, NODES_DEFAULT, nodes_max, |text| units::whole_number(text, 1, nodes_max));
        let replication = self
            .value(&raw.replication, REPLICATION_DEFAULT.min(nodes), |text| units::whole_number(text, 1, nodes_max));
        if replication > nodes {
            self.refuse(path.key("replication"), Contradiction::ReplicationExceedsNodes { replication, nodes });
        }
        let partitions =
            self.value(&raw.partitions, PARTITIONS_DEFAULT, |text| units::whole_number(text, 1, PARTITIONS_MAX));
        if !partitions.is_power_of_two() {
            self.refuse(path.key("partitions"), Contradiction::PartitionsNotAPowerOfTwo { partitions });
        } else if partitions < nodes && self.notes.len() == flaws_before {
            self.refuse(path.key("partitions"), Contradiction::FewerPartitionsThanNodes { partitions, nodes });
        }
        if !self.value(&raw.metadata, true, truth) {
            self.refuse(path.key("metadata"), Contradiction::FixedRing);
        }
        let size = |bounds: RangeInclusive<u64>| move |text: &str| units::bytes(text, *bounds.start(), *bounds.end());
        ClusterPlan {
            node_count: nodes as u16,
            replication: replication as u16,
            partition_count: partitions as u32,
            durability: self.value(&raw.durability, Durability::Always, durability),
            max_clock_offset_micros: self.positive_time(&raw.max_clock_offset, MAX_CLOCK_OFFSET_MICROS_DEFAULT),
            coordinator_timeout_micros: self.positive_time(&raw.timeout, COORDINATOR_TIMEOUT_MICROS_DEFAULT),
            wal_segment_bytes: self.value(&raw.wal_segment_bytes, WAL_SEGMENT_BYTES_DEFAULT, size(WAL_SEGMENT_BYTES)),
            memtable_bytes: self.value(&raw.memtable_bytes, MEMTABLE_BYTES_DEFAULT, size(MEMTABLE_BYTES)),
            memory_bytes: self.value(&raw.memory_bytes, MEMORY_BYTES_DEFAULT, size(MEMTABLE_BYTES)),
            compaction: self.value(&raw.compaction, Compaction::Mixed, |text| word(text, &COMPACTIONS)),
            order: self.value(&raw.order, WriteOrder::Quorum, |text| word(text, &ORDERS)),
            buggify: self.value(&raw.buggify, false, truth),
        }
    }

    pub(super) fn zones(&mut self, raw: &raw::Cluster) -> BTreeMap<NodeId, String> {
        let path = FieldPath::root().key("cluster").key("zones");
        let mut zones = BTreeMap::new();
        for (name, zone) in raw.zones.iter().flatten() {
            let node = node_name(name, self.node_count);
            let node = node.map_err(|flaw| self.refuse(path.key(name), flaw));
            let zone = self.parsed(zone, |text| match is_zone_name(text) {
                true => Ok(text.to_string()),
                false => Err(Flaw::NotUnderstood { text: text.to_string(), expected: "a zone, e.g. eu/a" }),
            });
            zones.extend(node.ok().zip(zone));
        }
        zones
    }

    /// The links between nodes of different data centres.
    fn between_data_centres(
        &mut self,
        raw: &raw::Network,
        path: &FieldPath,
        zones: &BTreeMap<NodeId, String>,
    ) -> Vec<LinkPlan> {
        let path = path.key("between_data_centres");
        let Some(latency) = self.latency(&raw.between_data_centres, &path) else { return Vec::new() };
        let mut centres: BTreeMap<&str, Vec<Member>> = BTreeMap::new();
        for node in (1..=self.node_count).map(NodeId) {
            centres.entry(data_centre(zones, node)).or_default().push(Member::Node(node));
        }
        if centres.len() < 2 {
            let reason =
                "all nodes are in one data centre; assign zones, e.g. `cluster: { zones: { n1: eu/a, n2: us/a } }`";
            self.refuse(path, Contradiction::MeansNothing { key: "between_data_centres", reason });
        }
        let pairs = centres.iter().flat_map(|from| centres.iter().map(move |to| (from, to)));
        let link = |(from, to): (&Vec<Member>, &Vec<Member>)| LinkPlan {
            from: from.clone(),
            to: to.clone(),
            latency: Some(latency),
            loss_ppm: None,
            duplicate_ppm: None,
        };
        pairs.filter(|(from, to)| from.0 != to.0).map(|(from, to)| link((from.1, to.1))).collect()
    }

    pub(super) fn network(&mut self, raw: &raw::Network, zones: &BTreeMap<NodeId, String>) -> NetworkPlan {
        let path = FieldPath::root().key("network");
        let mut links = self.between_data_centres(raw, &path, zones);
        for (position, link) in raw.links.as_deref().unwrap_or_default().iter().enumerate() {
            links.push(self.link(link, &path.key("links").index(position)));
        }
        NetworkPlan {
            latency: self.latency(&raw.latency, &path.key("latency")).unwrap_or(NETWORK_LATENCY_DEFAULT),
            loss_ppm: self.value(&raw.loss, 0, units::share),
            duplicate_ppm: self.value(&raw.duplicate, 0, units::share),
            links,
        }
    }

    fn link(&mut self, raw: &raw::Link, path: &FieldPath) -> LinkPlan {
        if raw.latency.is_none() && raw.loss.is_none() && raw.duplicate.is_none() {
            self.refuse(path.clone(), Contradiction::ChangesNothing);
        }
        let (from, to) = self.senders_and_receivers(&raw.from, &raw.to, path);
        LinkPlan {
            from,
            to,
            latency: self.latency(&raw.latency, &path.key("latency")),
            loss_ppm: self.optional(&raw.loss, units::share),
            duplicate_ppm: self.optional(&raw.duplicate, units::share),
        }
    }

    pub(super) fn disk(&mut self, raw: &raw::Disk) -> DiskPlan {
        let path = FieldPath::root().key("disk");
        let mut nodes = Vec::new();
        for (position, of_node) in raw.nodes.as_deref().unwrap_or_default().iter().enumerate() {
            let path = path.key("nodes").index(position);
            let node = self.node_required(&of_node.node, &path);
            let purpose = "the node's sync latency, e.g. { median: 50ms, p99: 200ms }";
            self.refuse_if_missing(&of_node.latency, &path, "latency", purpose);
            let latency = self.latency(&of_node.latency, &path.key("latency"));
            let (Some(node), Some(latency)) = (node, latency) else { continue };
            if nodes.iter().any(|(known, _)| *known == node) {
                self.refuse(path.key("node"), Contradiction::NodeDescribedTwice { node: node.to_string() });
            }
            nodes.push((node, latency));
        }
        let survivals =
            [("random", Survival::Random), ("nothing", Survival::Nothing), ("everything", Survival::Everything)];
        DiskPlan {
            latency: self.latency(&raw.latency, &path.key("latency")).unwrap_or(DISK_LATENCY_DEFAULT),
            nodes,
            survival: self.value(&raw.survival, Survival::Random, |text| word(text, &survivals)),
        }
    }

    pub(super) fn clocks(&mut self, raw: &[raw::Clock]) -> Vec<ClockPlan> {
        let mut clocks: Vec<ClockPlan> = Vec::new();
        for (position, clock) in raw.iter().enumerate() {
            let path = FieldPath::root().key("clocks").index(position);
            if clock.skew.is_none() && clock.drift.is_none() {
                self.refuse(path.clone(), Contradiction::ChangesNothing);
            }
            let node = self.node_required(&clock.node, &path);
            let skew_micros = self.value(&clock.skew, 0, units::time_signed);
            let drift_ppm = self.value(&clock.drift, 0, units::drift);
            let Some(node) = node else { continue };
            if clocks.iter().any(|known| known.node == node) {
                self.refuse(path.key("node"), Contradiction::NodeDescribedTwice { node: node.to_string() });
            }
            clocks.push(ClockPlan { node, skew_micros, drift_ppm });
        }
        clocks
    }
}

fn durability(text: &str) -> Result<Durability, Flaw> {
    match text {
        "always" => return Ok(Durability::Always),
        "none" => return Ok(Durability::None),
        _ => {}
    }
    if let Some(micros) = text.strip_prefix("interval ").and_then(|time| units::time(time.trim()).ok()) {
        let micros = units::within_bounds(text, micros, 1, units::TIME_MICROS_MAX, units::time_text)?;
        return Ok(Durability::Interval { micros });
    }
    Err(Flaw::NotUnderstood {
        text: text.to_string(),
        expected: "a durability mode: expected always, interval 10ms or none",
    })
}
