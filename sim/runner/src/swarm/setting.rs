//! Generates the fault-free part of a scenario: cluster size, settings, network, disk and clock conditions, and workload.
//!
//! Typical values are the most likely, with occasional extremes: one node, one key, one-page tables, a link that duplicates one
//! frame in twenty. A setting that never varies hides the bugs that depend on it.

use std::collections::{BTreeMap, BTreeSet};

use cluster::coordinator::Level;
use cluster::limits::MAX_VALUE_BYTES;
use cluster::metadata::WriteOrder;
use cluster::world::NodeId;
use engine::world::Rng;

use super::{DURATION_MICROS, NOTHING_ASKED, named};
use crate::fault::dice::{latency, one_of};
use crate::scenario::{
    ClockPlan, ClusterPlan, Compaction, Coordinators, DiskPlan, Durability, KeyDistribution, NetworkPlan, OperatorPlan,
    PerKind, ReadBy, Scenario, Survival, WorkloadKind, WorkloadSettings,
};

/// A plan without faults or expectations.
pub(super) fn draw(seed: u64, rng: &mut Rng) -> Scenario {
    let cluster = cluster(rng);
    let (name, about, file) = named(seed);
    let (at_least, at_least_recoveries) = NOTHING_ASKED;
    Scenario {
        name,
        about,
        file,
        seed,
        is_generated: true,
        zones: BTreeMap::new(),
        version: None,
        gc_grace_micros: None,
        buggify_sites: None,
        keyspaces: Vec::new(),
        models: BTreeSet::new(),
        components: BTreeSet::new(),
        operator: OperatorPlan::default(),
        network: network(rng),
        disk: disk(&cluster, rng),
        clocks: clocks(&cluster, rng),
        workload: workload(&cluster, rng),
        cluster,
        load: Default::default(),
        faults: Vec::new(),
        expect: Vec::new(),
        at_least,
        at_least_recoveries,
    }
}

fn cluster(rng: &mut Rng) -> ClusterPlan {
    let node_count = one_of(rng, &[1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 7]);
    let replication = one_of(rng, &[1, 2, 3, 3, 3, 3, 3, 5]).min(node_count);
    let interval = Durability::Interval { micros: one_of(rng, &[1_000, 10_000, 200_000]) };
    let always = Durability::Always;
    ClusterPlan {
        node_count,
        replication,
        partition_count: one_of(rng, &[1, 4, 16, 64, 64, 128]).max(u32::from(node_count).next_power_of_two()),
        durability: one_of(rng, &[always, always, always, always, always, always, interval, Durability::None]),
        max_clock_offset_micros: one_of(rng, &[100_000, 500_000, 500_000, 500_000]),
        coordinator_timeout_micros: one_of(rng, &[200_000, 500_000, 1_000_000, 1_000_000]),
        wal_segment_bytes: one_of(rng, &[1 << 10, 8 << 10, 64 << 10, 64 << 20, 64 << 20]),
        memtable_bytes: one_of(rng, &[4 << 10, 8 << 10, 16 << 10, 16 << 10, 64 << 10, 1 << 20]),
        memory_bytes: 256 << 10,
        compaction: Compaction::Mixed,
        order: WriteOrder::Quorum,
        buggify: rng.chance(1, 2),
    }
}

fn network(rng: &mut Rng) -> NetworkPlan {
    NetworkPlan {
        latency: latency(rng, &[100, 500, 1_000, 1_000, 5_000, 20_000]),
        loss_ppm: one_of(rng, &[0, 0, 0, 1_000, 10_000]),
        duplicate_ppm: one_of(rng, &[0, 0, 0, 1_000, 10_000, 50_000]),
        links: Vec::new(),
    }
}

fn disk(cluster: &ClusterPlan, rng: &mut Rng) -> DiskPlan {
    let latency_of_all = latency(rng, &[20, 80, 80, 80, 1_000]);
    let slow: Vec<NodeId> = cluster.nodes().filter(|_| rng.chance(1, 12)).collect();
    let random = Survival::Random;
    DiskPlan {
        latency: latency_of_all,
        nodes: slow.into_iter().map(|node| (node, latency(rng, &[5_000, 20_000]))).collect(),
        survival: one_of(rng, &[random, random, random, random, Survival::Nothing, Survival::Everything]),
    }
}

/// Usually empty, because a node with a wrong clock may refuse writes, and the checks of time need true clocks.
fn clocks(cluster: &ClusterPlan, rng: &mut Rng) -> Vec<ClockPlan> {
    if !rng.chance(1, 6) {
        return Vec::new();
    }
    let wrong: Vec<NodeId> = cluster.nodes().filter(|_| rng.chance(1, 2)).collect();
    let clock = |node| ClockPlan {
        node,
        skew_micros: one_of(rng, &[-2_000_000, -200_000, -10_000, 1_000, 10_000, 200_000, 2_000_000]),
        drift_ppm: one_of(rng, &[0, 0, -100, 100, 5_000]),
    };
    wrong.into_iter().map(clock).collect()
}

fn workload(cluster: &ClusterPlan, rng: &mut Rng) -> WorkloadSettings {
    let distribution = match rng.below(3) {
        0 => KeyDistribution::Uniform,
        _ => KeyDistribution::Zipf { exponent_thousandths: one_of(rng, &[500, 990, 990, 1_500]) },
    };
    let (value_bytes_least, value_bytes_most) =
        one_of(rng, &[(16, 16), (16, 100), (16, 100), (100, 1_000), (16, 4_000)]);
    let outsiders =
        if cluster.replication < cluster.node_count { Coordinators::Outsiders } else { Coordinators::Owners };
    let patience = one_of(rng, &[100_000, 1_000_000, 1_000_000]);
    // A scan pages through all partitions, so scan workloads use few partitions and a low rate.
    let scans = cluster.partition_count <= 16 && rng.chance(1, 3);
    WorkloadSettings {
        client_count: rng.within(1..13) as u32,
        duration_micros: DURATION_MICROS,
        operations_per_second: if scans { 50 } else { one_of(rng, &[50, 100, 100, 200]) },
        client_timeout_micros: cluster.coordinator_timeout_micros + patience,
        key_count: one_of(rng, &[1, 2, 4, 8, 16, 16, 32]),
        distribution,
        mix: PerKind {
            read: one_of(rng, &[20, 50, 50, 90]),
            write: one_of(rng, &[10, 50, 50, 80]),
            delete: one_of(rng, &[0, 5, 5, 20]),
        },
        consistency: consistency(usize::from(cluster.replication), rng),
        value_bytes_least,
        value_bytes_most,
        compressible: true,
        coordinators: one_of(rng, &[Coordinators::Any, Coordinators::Any, Coordinators::Owners, outsiders]),
        target: WorkloadKind::Rows,
        read_by: if scans { ReadBy::Scan } else { ReadBy::Get },
        read_all_one_in: one_of(rng, &[0, 0, 0, 2, 4]),
        remembers: rng.chance(1, 3),
        burst: 1,
        races: false,
        operations: Vec::new(),
    }
}

/// Allows maximum-size values in one scenario in a hundred. Their run time is mostly spent copying.
pub(super) fn enlarge(workload: &mut WorkloadSettings, rng: &mut Rng) {
    if rng.chance(1, 100) {
        workload.value_bytes_most = MAX_VALUE_BYTES as u32;
        workload.operations_per_second = 5;
    }
}

/// Gives half of the workloads a long tail of keys that are written about once, so that no later write hides a loss.
pub(super) fn add_cold_keys(workload: &mut WorkloadSettings, rng: &mut Rng) {
    // Scans would take too long.
    if workload.read_by == ReadBy::Get && workload.target != WorkloadKind::Settings && rng.chance(1, 2) {
        workload.key_count = 128;
        workload.distribution = KeyDistribution::Zipf { exponent_thousandths: 1_200 };
    }
}

/// Assigns zones in some clusters, and switches some of those workloads to `local_quorum`.
pub(super) fn spread(plan: &mut Scenario, rng: &mut Rng) {
    if !rng.chance(1, 3) {
        return;
    }
    for node in plan.cluster.nodes() {
        let zone = one_of(rng, &["eu/a", "eu/b", "us/a", "us/b", ""]);
        if !zone.is_empty() {
            plan.zones.insert(node, zone.to_string());
        }
    }
    if plan.workload.target != WorkloadKind::Settings && rng.chance(1, 2) {
        let level = Level::LocalQuorum;
        plan.workload.consistency = PerKind { read: level, write: level, delete: level };
    }
}

/// Lets clocks order the writes of one in three keyspaces that can choose it.
pub(super) fn choose_order(plan: &mut Scenario) {
    let can_choose = plan.workload.target == WorkloadKind::Keyspace && plan.version.is_none();
    let by_clock = can_choose && Rng::from_seed(plan.seed).fork("order").chance(1, 3);
    plan.cluster.order = if by_clock { WriteOrder::Clock } else { WriteOrder::Quorum };
}

/// Quorums mostly, then the other corners of R + W > N, then anything.
pub(super) fn consistency(replication: usize, rng: &mut Rng) -> PerKind<Level> {
    let any = |rng: &mut Rng| Level::Number(rng.within(1..replication as u64 + 1) as u8);
    let (read, write) = match rng.below(10) {
        0..=5 => (Level::Quorum, Level::Quorum),
        6 => (Level::ONE, Level::All),
        7 => (Level::All, Level::ONE),
        _ => (any(rng), any(rng)),
    };
    PerKind { read, write, delete: write }
}
