//! Translates a plan into simulator settings: links, disks, clocks and node configurations.
//!
//! `nodes.rs` starts and controls the machines that are set up like this.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use cluster::config::NodeConfig;
use cluster::world::{NodeId, Peer};
use engine::compaction::{LazyLeveled, Leveled, Strategy, Tiered};

use stormglass_harness::inject::{latency, peer};

use super::machine::address;
use super::workloads;
use crate::scenario::{self, Compaction, GC_GRACE_MICROS, SHORT_GC_GRACE_MICROS, Scenario};
use crate::world::{DiskSettings, Latency, LinkSettings, NodeSettings, Simulator};

pub(super) fn set_up_network(simulator: &Simulator, plan: &Scenario) {
    let network = simulator.network();
    let default = LinkSettings {
        latency: latency(plan.network.latency),
        loss_ppm: plan.network.loss_ppm,
        duplicate_ppm: plan.network.duplicate_ppm,
    };
    network.set_default_link(default);
    network.set_near_link(LinkSettings { latency: Latency::fixed(50), ..default });
    for ((from, to), settings) in plan_links(plan, default) {
        network.set_link(from, to, settings);
    }
}

/// The plan's per-link overrides.
pub(super) fn plan_links(plan: &Scenario, default: LinkSettings) -> BTreeMap<(Peer, Peer), LinkSettings> {
    let mut links = BTreeMap::new();
    for link in &plan.network.links {
        let settings = LinkSettings {
            latency: link.latency.map_or(default.latency, latency),
            loss_ppm: link.loss_ppm.unwrap_or(default.loss_ppm),
            duplicate_ppm: link.duplicate_ppm.unwrap_or(default.duplicate_ppm),
        };
        for from in &link.from {
            links.extend(link.to.iter().map(|to| ((peer(from), peer(to)), settings)));
        }
    }
    links
}

pub(super) fn settings(plan: &Scenario, node: NodeId) -> NodeSettings {
    let sync = plan.disk.nodes.iter().find(|(named, _)| *named == node).map_or(plan.disk.latency, |(_, own)| *own);
    let clock = plan.clocks.iter().find(|clock| clock.node == node);
    NodeSettings {
        skew_micros: clock.map_or(0, |clock| clock.skew_micros),
        drift_ppm: clock.map_or(0, |clock| clock.drift_ppm),
        disk: DiskSettings { sync: latency(sync), ..DiskSettings::default() },
        buggify: plan.cluster.buggify,
    }
}

/// Where a node keeps its data.
pub(super) const DATA: &str = "/data";

/// A node's compaction strategy; with `mixed`, it varies by node. Levels are small so that a run creates several. With an explicit
/// strategy, tables are as large as memtables, because such scenarios measure bytes written and not per-file overhead.
fn compaction(plan: &Scenario, node: NodeId) -> Strategy {
    let table_bytes = match plan.cluster.compaction {
        Compaction::Mixed => 16 << 10,
        _ => plan.cluster.memtable_bytes,
    };
    match (plan.cluster.compaction, node.0 % 3) {
        (Compaction::Leveled, _) | (Compaction::Mixed, 1) => {
            Strategy::Leveled(Leveled { base_bytes: 32 << 10, fanout: 4, table_bytes, ..Leveled::default() })
        }
        (Compaction::Tiered, _) | (Compaction::Mixed, 2) => {
            Strategy::Tiered(Tiered { table_bytes, ..Tiered::default() })
        }
        (Compaction::LazyLeveled | Compaction::Mixed, _) => {
            Strategy::LazyLeveled(LazyLeveled { table_bytes, ..LazyLeveled::default() })
        }
    }
}

/// The replication factor of the default keyspace. In half of the buggified runs that use a named keyspace it is random, so that
/// rebalancing handles two different factors.
pub(super) fn replication_of_others(simulator: &Simulator, plan: &Scenario) -> usize {
    let mut rng = simulator.rng("replication of others");
    let may_differ = plan.cluster.buggify && !workloads::of(plan).keyspace().is_empty();
    match may_differ && rng.chance(1, 2) {
        true => 1 + rng.below(u64::from(plan.cluster.node_count)) as usize,
        false => usize::from(plan.cluster.replication),
    }
}

/// Whether that factor was never set, so that it follows the nodes while the workload runs.
pub(super) fn others_follow_nodes(simulator: &Simulator, plan: &Scenario) -> bool {
    let may_differ = plan.cluster.buggify && !workloads::of(plan).keyspace().is_empty();
    may_differ && simulator.rng("others follow the nodes").chance(1, 2)
}

pub(super) fn config(plan: &Scenario, node: NodeId) -> NodeConfig {
    NodeConfig {
        node,
        data: PathBuf::from(DATA),
        is_in_group: true,
        nodes: plan.cluster.nodes().map(|node| (node, address(node, 0))).collect(),
        replication: usize::from(plan.cluster.replication),
        follows_nodes: false,
        partitions: plan.cluster.partition_count,
        durability: match plan.cluster.durability {
            scenario::Durability::Always => engine::Durability::Always,
            scenario::Durability::Interval { micros } => engine::Durability::Interval(Duration::from_micros(micros)),
            scenario::Durability::None => engine::Durability::None,
        },
        max_clock_offset: Duration::from_micros(plan.cluster.max_clock_offset_micros),
        request_timeout: Duration::from_micros(plan.cluster.coordinator_timeout_micros),
        wal_segment_bytes: plan.cluster.wal_segment_bytes,
        memory_bytes: plan.cluster.memory_bytes.max(plan.cluster.memtable_bytes * 4) as usize,
        memtable_bytes: plan.cluster.memtable_bytes as usize,
        compaction: compaction(plan, node),
    }
}

/// How long nodes keep tombstones. A scenario with `buggify` that does not say so leaves it to the seed.
pub(super) fn gc_grace(simulator: &Simulator, plan: &Scenario) -> Duration {
    let is_short = plan.cluster.buggify && simulator.draws_as_site("deletions are kept for a moment");
    let drawn = if is_short { SHORT_GC_GRACE_MICROS } else { GC_GRACE_MICROS };
    Duration::from_micros(plan.gc_grace_micros.unwrap_or(drawn))
}
