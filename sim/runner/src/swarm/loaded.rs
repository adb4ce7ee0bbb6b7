//! Worlds with finite machines. The resources are small instead of the load large: 1 kB values on a link of 100 kB/s collapse like
//! 1 MB values on a gigabit, at a thousandth of the cost.
//!
//! ```text
//!   a kind of keyspace x a scarce resource x one kind of trouble x what else runs: a feed, transactions, tables, a move
//! ```

use cluster::coordinator::Level;
use cluster::world::NodeId;
use engine::world::Rng;
use stormglass_harness::load::{LoadCheck, MachinePlan, Spike};

use super::{SECOND, agreement, setting, small};
use crate::fault::dice::{latency, one_of};
use crate::scenario::{
    Check, Comparison, Coordinators, DataModel, Fault, FaultEntry, GC_GRACE_MICROS, KeyDistribution, Latency, Member,
    MessageVerdict, NodeChoice, Operator, PerKind, Power, ReadBy, Scenario, Selection, Start, TimeRange, Unit, Victims,
    WorkloadKind, WorkloadSettings,
};
use crate::world::{Hit, Resources};

/// The steady rate, which takes about half of the scarce resource.
const PER_SECOND: u64 = 50;

/// When the trouble begins, and how long the cluster has to get over it.
const TROUBLE_MICROS: u64 = SECOND;
const GRACE_MICROS: u64 = 5 * SECOND;

/// A plan with only the checks of its trouble.
pub(super) fn draw(seed: u64, rng: &Rng) -> Scenario {
    let mut plan = setting::draw(seed, &mut rng.fork("setting"));
    let rng = &mut rng.fork("loaded");
    healthy_cluster(&mut plan, rng);
    if rng.fork("distance").chance(1, 20) {
        plan.expect = vec![distance(&mut plan, rng)];
        return plan;
    }
    if rng.fork("slow syncs").chance(1, 25) {
        plan.expect = vec![slow_syncs(&mut plan, rng)];
        return plan;
    }
    // Seeds take these in turn, so that a short campaign leaves none out.
    let troubles = [outage, grey_failure, spike, large_values, scans];
    let checks = troubles[(seed % troubles.len() as u64) as usize](&mut plan, rng);
    plan.expect = checks.into_iter().map(Check::Load).collect();
    plan
}

fn healthy_cluster(plan: &mut Scenario, rng: &mut Rng) {
    small::shrink_cluster(plan, one_of(rng, &[3, 3, 3, 4]), rng);
    let cluster = &mut plan.cluster;
    cluster.replication = 3;
    cluster.partition_count = 8;
    cluster.coordinator_timeout_micros = SECOND;
    cluster.max_clock_offset_micros = SECOND / 2;
    cluster.wal_segment_bytes = 1 << 20;
    cluster.memtable_bytes = 1 << 20;
    plan.gc_grace_micros = Some(GC_GRACE_MICROS);
    plan.operator.backups = Some(false);
    // A replay may add a disk error, after which a production node reopens its engine.
    plan.operator.reopens = true;
    plan.clocks.clear();
    plan.network.loss_ppm = 0;
    plan.network.latency = latency(rng, &[100, 500]);
    plan.disk.latency = latency(rng, &[80, 500]);
    plan.workload = WorkloadSettings {
        client_count: 12,
        operations_per_second: PER_SECOND,
        client_timeout_micros: 2 * SECOND,
        key_count: 128,
        distribution: one_of(rng, &[KeyDistribution::Uniform, KeyDistribution::Zipf { exponent_thousandths: 500 }]),
        mix: PerKind { read: 20, write: 80, delete: 0 },
        consistency: PerKind { read: Level::Quorum, write: Level::Quorum, delete: Level::Quorum },
        value_bytes_least: 800,
        value_bytes_most: 1_200,
        compressible: false,
        coordinators: Coordinators::Any,
        read_by: ReadBy::Get,
        read_all_one_in: 0,
        burst: one_of(rng, &[1, 1, 4]),
        ..plan.workload.clone()
    };
    plan.load.retries = one_of(rng, &[0, 0, 2]);
    let mut resources = Resources::default();
    resources.is_ordered = rng.chance(2, 3);
    plan.load.machines = vec![MachinePlan { nodes: Vec::new(), resources }];
}

/// Buggify would make requests slow for reasons of its own.
fn set_target(plan: &mut Scenario, target: WorkloadKind) {
    agreement::set_target(plan, target);
    plan.cluster.buggify = false;
}

/// Any keyspace, with what else may run beside it, on machines with one scarce resource.
fn draw_busy_world(plan: &mut Scenario, rng: &mut Rng) {
    use WorkloadKind::{Carts, Cells, Keyspace, Registers};
    let target = one_of(rng, &[Registers, Registers, Registers, Keyspace, Keyspace, Carts, Cells]);
    set_target(plan, target);
    plan.operator.feed = target == Registers && rng.chance(1, 4);
    // A feed rewrites the head of its shard, and a read of cells returns several.
    let scale = if plan.operator.feed {
        8
    } else if matches!(target, Carts | Cells) {
        2
    } else {
        1
    };
    if rng.chance(1, 6) {
        plan.models.insert(one_of(rng, &[DataModel::Documents, DataModel::Transactions, DataModel::Tables]));
    }
    if rng.chance(1, 8) {
        plan.operator.joins_micros = Some(rng.within(1..2 * SECOND));
    }
    let resources = &mut plan.load.machines[0].resources;
    match rng.below(4) {
        0 | 1 => resources.link_bytes_per_second = scale * 100_000,
        2 => {
            resources.disk_bytes_per_second = scale * 120_000;
            // A restart reads a whole segment, so that shrinks with the disk.
            plan.cluster.wal_segment_bytes = 64 << 10;
            resources.iops = scale * 1_000;
        }
        _ => {
            resources.cores = scale;
            resources.poll_micros = 100;
            resources.message_micros = 300;
            resources.kilobyte_micros = 1_500;
            resources.engine_call_micros = 300;
        }
    }
}

fn add_fault(plan: &mut Scenario, mut action: Fault, lasts: Option<TimeRange>, rng: &mut Rng) {
    let is_on_leader = action.node_mut().is_some() && rng.chance(2, 3);
    plan.faults.push(FaultEntry { times: Start::At { micros: TROUBLE_MICROS }, lasts, action, is_on_leader });
}

/// The backlog of a short outage, with its hints and repairs, must drain.
fn outage(plan: &mut Scenario, rng: &mut Rng) -> Vec<LoadCheck> {
    draw_busy_world(plan, rng);
    let node = NodeChoice::Any;
    let length = TimeRange::fixed(2 * SECOND);
    match rng.below(4) {
        0 | 1 => add_fault(plan, Fault::Pause { node }, Some(length), rng),
        2 => add_fault(plan, Fault::Isolate { node }, Some(length), rng),
        _ => add_fault(
            plan,
            Fault::Crash { victims: Victims::One(node), power: Power::Lost, down: length, again: None },
            None,
            rng,
        ),
    }
    plan.workload.duration_micros = TROUBLE_MICROS + 2 * SECOND + GRACE_MICROS + 2 * SECOND;
    vec![LoadCheck::Recovery { micros: GRACE_MICROS }]
}

/// One node stays slow or lossy.
fn grey_failure(plan: &mut Scenario, rng: &mut Rng) -> Vec<LoadCheck> {
    use WorkloadKind::{Carts, Cells, Keyspace, Registers, Settings};
    let target = one_of(rng, &[Registers, Registers, Registers, Settings, Settings, Keyspace, Carts, Cells]);
    plan.workload.value_bytes_least = 16;
    plan.workload.value_bytes_most = 100;
    set_target(plan, target);
    plan.operator.feed = target == Registers && rng.chance(1, 4);
    let slow = NodeId(1 + rng.below(3) as u16);
    let mut from = vec![Member::Node(slow)];
    let mut to = plan.cluster.nodes().filter(|node| *node != slow).map(Member::Node).collect();
    if rng.chance(1, 3) {
        std::mem::swap(&mut from, &mut to);
    }
    let micros = one_of(rng, &[200_000, 400_000, 400_000, 800_000]);
    let action = match rng.below(6) {
        0 | 1 => Fault::SlowLink { from, to, latency: Latency { median_micros: micros, p99_micros: micros } },
        2 => Fault::Messages {
            verdict: MessageVerdict::Drop,
            message: None,
            from,
            to,
            hit: Hit::Share { ppm: one_of(rng, &[50_000, 300_000, 600_000]) },
        },
        3 => Fault::SlowDisk {
            node: NodeChoice::Any,
            factor: (micros / plan.disk.latency.median_micros).min(1_000) as u32,
        },
        _ => Fault::SlowNode { node: NodeChoice::Any, factor: one_of(rng, &[300, 1_000]) },
    };
    add_fault(plan, action, None, rng);
    plan.workload.duration_micros = TROUBLE_MICROS + GRACE_MICROS + 3 * SECOND;
    vec![LoadCheck::GreyFailure { micros: GRACE_MICROS }]
}

/// Many small requests, which no resource is short of. Returns the check that they are served.
fn light_load(plan: &mut Scenario, rng: &mut Rng) -> Check {
    let target = one_of(rng, &[WorkloadKind::Registers, WorkloadKind::Registers, WorkloadKind::Keyspace]);
    set_target(plan, target);
    plan.workload.key_count = 10_000;
    plan.workload.distribution = KeyDistribution::Uniform;
    plan.workload.operations_per_second = 4 * PER_SECOND;
    plan.workload.value_bytes_least = 16;
    plan.workload.value_bytes_most = 100;
    plan.workload.duration_micros = TROUBLE_MICROS + GRACE_MICROS;
    let is = Comparison { operator: Operator::AtLeast, bound: 900_000, unit: Unit::Share };
    Check::Availability { of: Selection::default(), is }
}

/// All links stay slow, but have no queues. That is no overload.
fn distance(plan: &mut Scenario, rng: &mut Rng) -> Check {
    let check = light_load(plan, rng);
    let micros = one_of(rng, &[25_000, 50_000, 75_000]);
    let latency = Some(Latency { median_micros: micros, p99_micros: micros * 11 / 10 });
    add_fault(plan, Fault::Network { latency, loss_ppm: None, duplicate_ppm: None }, None, rng);
    check
}

/// All disks stay slow to sync, but group commits keep up. That is no overload either.
fn slow_syncs(plan: &mut Scenario, rng: &mut Rng) -> Check {
    let check = light_load(plan, rng);
    plan.workload.key_count = one_of(rng, &[4, 4, 10_000]);
    plan.disk.latency = Latency { median_micros: 500, p99_micros: 700 };
    let factor = one_of(rng, &[40, 60, 80]);
    for node in 1..=plan.cluster.node_count {
        let action = Fault::SlowDisk { node: NodeChoice::Named(NodeId(node)), factor };
        let times = Start::At { micros: TROUBLE_MICROS };
        plan.faults.push(FaultEntry { times, lasts: None, action, is_on_leader: false });
    }
    check
}

/// About three times what the machines can serve.
fn spike(plan: &mut Scenario, rng: &mut Rng) -> Vec<LoadCheck> {
    draw_busy_world(plan, rng);
    // Requests, refusals and status replies do not shrink with the machine. If receiving and refusing a request took a tenth of what
    // serving it does, no node could keep 80% of its goodput.
    plan.workload.value_bytes_least *= 4;
    plan.workload.value_bytes_most *= 4;
    let resources = &mut plan.load.machines[0].resources;
    resources.link_bytes_per_second *= 4;
    resources.disk_bytes_per_second *= 4;
    resources.kilobyte_micros /= 30;
    resources.engine_call_micros *= if plan.workload.target == WorkloadKind::Registers { 3 } else { 6 };
    let end = TROUBLE_MICROS + 3 * SECOND;
    plan.load.spikes.push(Spike {
        during: TROUBLE_MICROS..end,
        per_second: if plan.workload.target == WorkloadKind::Registers { 4 } else { 6 } * PER_SECOND,
    });
    plan.workload.duration_micros = end + GRACE_MICROS + 2 * SECOND;
    vec![LoadCheck::Recovery { micros: GRACE_MICROS }, LoadCheck::Overload]
}

/// A few values that take most of a timeout to cross a link.
fn large_values(plan: &mut Scenario, rng: &mut Rng) -> Vec<LoadCheck> {
    let target = one_of(rng, &[WorkloadKind::Registers, WorkloadKind::Registers, WorkloadKind::Keyspace]);
    set_target(plan, target);
    plan.operator.feed = target == WorkloadKind::Registers;
    if plan.operator.feed && rng.chance(1, 3) {
        return feed_backlog(plan, rng);
    }
    plan.workload.key_count = one_of(rng, &[1, 4]);
    plan.workload.operations_per_second = 2;
    plan.workload.burst = 1;
    plan.workload.duration_micros = 3 * SECOND;
    plan.load.large_ppm = 700_000;
    plan.load.large_bytes = one_of(rng, &[50_000, 80_000]);
    plan.load.machines[0].resources.link_bytes_per_second = 200_000;
    vec![LoadCheck::Quiescence { micros: 60 * SECOND }]
}

/// Publishing a write costs more than the write, and must not outlast a spike of them.
fn feed_backlog(plan: &mut Scenario, rng: &mut Rng) -> Vec<LoadCheck> {
    let end = TROUBLE_MICROS + 6 * SECOND;
    plan.workload.key_count = one_of(rng, &[4, 128]);
    plan.workload.operations_per_second = 15;
    plan.workload.burst = 1;
    plan.workload.duration_micros = end + GRACE_MICROS + 5 * SECOND;
    plan.load.spikes.push(Spike { during: TROUBLE_MICROS..end, per_second: 2 * PER_SECOND });
    plan.load.large_ppm = 300_000;
    plan.load.large_bytes = 50_000;
    plan.load.machines[0].resources.link_bytes_per_second = 1_500_000;
    vec![LoadCheck::Recovery { micros: GRACE_MICROS }]
}

/// A burst of scans, whose pages together exceed the memory.
fn scans(plan: &mut Scenario, rng: &mut Rng) -> Vec<LoadCheck> {
    set_target(plan, WorkloadKind::Keyspace);
    plan.cluster.memtable_bytes = 256 << 10;
    plan.workload.read_by = ReadBy::Scan;
    plan.workload.key_count = 10;
    plan.workload.mix = PerKind { read: 70, write: 30, delete: 0 };
    plan.workload.value_bytes_least = 8_000;
    plan.workload.value_bytes_most = 12_000;
    plan.workload.duration_micros = 4 * SECOND;
    let burst = Spike { during: TROUBLE_MICROS..TROUBLE_MICROS + 10_000, per_second: 40_000 };
    plan.load.spikes = vec![burst, Spike { during: TROUBLE_MICROS..3 * SECOND, per_second: PER_SECOND }];
    let resources = &mut plan.load.machines[0].resources;
    resources.link_bytes_per_second = one_of(rng, &[5, 20, 50]) * 1_000_000;
    resources.memory_bytes = 12 << 20;
    vec![LoadCheck::Overload, LoadCheck::Heap]
}
