//! Small, dense worlds: a few nodes, keys and virtual milliseconds, and many overlapping faults.
//!
//! ```text
//!   1 to 4 nodes, often one replica     a quorum would hide a wrong replica
//!   2 to 8 keys, bursts and races       every operation meets others
//!   2 to 8 brief faults in one second   message kind x link x verdict; file kind x call x error; crashes; any other kind
//! ```
//!
//! Such a run costs a small part of a large one, and its faults are drawn independently of each other and of any known bug.

use cluster::world::NodeId;
use engine::world::Rng;
use stormglass_harness::aim::log_uniform;

use super::{SECOND, agreement, background, faults, proposers, setting, versions};
use crate::fault::Drawn;
use crate::fault::dice::{Dice, latency, one_of};
use crate::scenario::{
    ColdKeyspace, Condition, Coordinators, Cue, DataModel, Durability, Fault, FaultEntry, KeyDistribution,
    KeyspaceKind, Member, MessageVerdict, MetadataFault, NodeChoice, PerKind, ReadBy, Scenario, Start, TimeRange,
    WorkloadKind,
};
use crate::world::{DiskFault, FileKind, FileOperation, Hit, MessageClass, MessageKind};

/// Seeds take these in turn, so that a short campaign leaves none out. Their number is prime.
const TARGETS: [WorkloadKind; 13] = {
    use WorkloadKind::{Carts, Cells, Defaults, Documents, Keyspace, Registers, Rows, Settings};
    [Rows, Carts, Registers, Cells, Documents, Keyspace, Settings, Rows, Registers, Carts, Cells, Documents, Defaults]
};

/// A plan without expectations.
pub(super) fn draw(seed: u64, rng: &Rng) -> Scenario {
    let node_count = one_of(&mut rng.fork("nodes"), &[1, 2, 3, 3, 3, 3, 3, 4]);
    let mut plan = setting::draw(seed, &mut rng.fork("setting"));
    shrink_cluster(&mut plan, node_count, &mut rng.fork("cluster"));
    shrink_workload(&mut plan, &mut rng.fork("workload"));
    draw_faults(&mut plan, &mut rng.fork("faults"));
    agreement::relax_durability(&mut plan, &mut rng.fork("durability"));
    draw_settings(&mut plan, &mut rng.fork("background"));
    draw_activities(&mut plan, &mut rng.fork("activities"));
    if plan.workload.target == WorkloadKind::Registers && plan.cluster.replication == 3 {
        proposers::draw(&mut plan, &mut rng.fork("proposers"));
    }
    super::transactions::draw(&mut plan, &mut rng.fork("transactions"));
    versions::draw(&mut plan, &mut rng.fork("versions"));
    plan
}

pub(super) fn shrink_cluster(plan: &mut Scenario, node_count: u16, rng: &mut Rng) {
    let cluster = &mut plan.cluster;
    cluster.node_count = node_count;
    cluster.replication = one_of(rng, &[1, 2, 3, 3, 3]).min(cluster.node_count);
    cluster.partition_count = u32::from(cluster.node_count).next_power_of_two();
    cluster.coordinator_timeout_micros = one_of(rng, &[100_000, 200_000]);
    cluster.durability = Durability::Always;
    cluster.memtable_bytes = one_of(rng, &[4 << 10, 64 << 10]);
    cluster.memory_bytes = one_of(rng, &[16 << 10, 256 << 10]);
    cluster.wal_segment_bytes = one_of(rng, &[1 << 10, 64 << 10, 64 << 10, 64 << 10]);
    cluster.buggify = rng.chance(7, 8);
    plan.network.latency = latency(rng, &[100, 500, 1_000]);
    // A slow sync widens the window between a read and the write that depends on it.
    plan.disk.latency = latency(rng, &[20, 80, 500, 1_000]);
    plan.disk.nodes.clear();
    plan.clocks.retain(|clock| clock.node.0 <= cluster.node_count);
}

pub(super) fn shrink_workload(plan: &mut Scenario, rng: &mut Rng) {
    let workload = &mut plan.workload;
    workload.duration_micros = one_of(rng, &[SECOND, SECOND, SECOND, SECOND, 3 * SECOND]);
    workload.client_count = rng.within(1..5) as u32;
    workload.operations_per_second = one_of(rng, &[60, 120, 200]) * SECOND / workload.duration_micros;
    workload.client_timeout_micros = plan.cluster.coordinator_timeout_micros + 100_000;
    workload.key_count = rng.within(2..9) as u32;
    workload.distribution = KeyDistribution::Uniform;
    workload.mix = PerKind { read: one_of(rng, &[20, 50]), write: 50, delete: one_of(rng, &[0, 15, 40]) };
    workload.consistency = setting::consistency(usize::from(plan.cluster.replication), rng);
    (workload.value_bytes_least, workload.value_bytes_most) = one_of(rng, &[(16, 100), (100, 600), (16, 1_500)]);
    workload.coordinators = Coordinators::Any;
    workload.read_by = one_of(rng, &[ReadBy::Get, ReadBy::Get, ReadBy::Scan]);
    workload.burst = one_of(rng, &[1, 4, 8, 8]);
    workload.races = rng.chance(1, 2);
    agreement::set_target(plan, TARGETS[(plan.seed % TARGETS.len() as u64) as usize]);
}

fn draw_faults(plan: &mut Scenario, rng: &mut Rng) {
    draw_steady_loss(plan, rng);
    (0..rng.within(2..8)).for_each(|_| add_fault(plan, any_fault, 600_000, rng));
}

/// Most worlds lose or delay some messages throughout, which keeps the replicas different.
pub(super) fn draw_steady_loss(plan: &mut Scenario, rng: &mut Rng) {
    let late = MessageVerdict::Delay(latency(rng, &[5_000, 20_000]));
    for (verdict, message, ppm, in_six) in [
        (MessageVerdict::Drop, Some(MessageKind::ReplicaPut.into()), 300_000, 4),
        (MessageVerdict::Drop, Some(MessageKind::WriteBack.into()), 300_000, 1),
        (MessageVerdict::Drop, Some(MessageKind::ReplicaReply.into()), 100_000, 1),
        (MessageVerdict::Drop, Some(MessageKind::ReplicaHints.into()), 900_000, 1),
        (late, None, 200_000, 2),
    ] {
        if plan.cluster.node_count > 1 && rng.chance(in_six, 6) {
            let action =
                Fault::Messages { verdict, message, from: Vec::new(), to: Vec::new(), hit: Hit::Share { ppm } };
            plan.faults.push(FaultEntry { times: Start::At { micros: 1 }, lasts: None, action, is_on_leader: false });
        }
    }
}

/// Adds a fault that begins at any time, and lasts at most `longest_micros`.
pub(super) fn add_fault(plan: &mut Scenario, kind: Drawn, longest_micros: u64, rng: &mut Rng) {
    let nodes: Vec<NodeId> = plan.cluster.nodes().collect();
    let mut dice = Dice { nodes: &nodes, client_count: plan.workload.client_count, rng };
    let mut action = kind(&mut dice);
    let down = TimeRange::fixed((longest_micros * log_uniform(9, dice.rng)) >> 9);
    action.down_mut().into_iter().for_each(|length| *length = down);
    let times = start(&mut dice, plan.workload.duration_micros);
    let lasts = action.declaration().lasts_as_said().then(|| TimeRange::fixed(dice.rng.within(20_000..longest_micros)));
    faults::add_within_budget(plan, FaultEntry { times, lasts, action, is_on_leader: false }, rng);
}

pub(super) fn any_fault(dice: &mut Dice<'_>) -> Fault {
    match dice.rng.below(16) {
        0..=3 if dice.nodes.len() > 1 => messages(dice),
        0..=5 => {
            let errors = [DiskFault::ReadError, DiskFault::ShortRead, DiskFault::AppendError, DiskFault::SyncError];
            let (fault, file) = (dice.one_of(&errors), file(dice));
            Fault::Disk { node: dice.node(), fault, file, hit: dice.hit() }
        }
        6..=8 => dice.crash(),
        9 if dice.nodes.len() > 1 => Fault::Metadata(dice.one_of(&MetadataFault::ALL).1),
        10 => Fault::FullDisk { node: dice.node(), room_bytes: dice.one_of(&[0, 1 << 10, 8 << 10]) },
        12 if dice.nodes.len() > 2 => Fault::BitRot { node: dice.node(), file: Some(FileKind::Table), bytes: 3 },
        13 if dice.nodes.len() > 2 => Fault::Wipe { node: NodeChoice::Named(dice.named_node()), down: dice.down() },
        11 => faults::kind("directory_error")(dice),
        _ => faults::any_kind(dice.rng)(dice),
    }
}

pub(super) fn file(dice: &mut Dice<'_>) -> Option<FileKind> {
    dice.rng.chance(3, 4).then(|| dice.one_of(&FileKind::ALL))
}

/// Half of the time a kind of message that the workload sends; otherwise any.
fn message_kind(dice: &mut Dice<'_>) -> MessageClass {
    if dice.rng.chance(1, 2) { dice.message() } else { dice.one_of(&MessageClass::all()) }
}

fn messages(dice: &mut Dice<'_>) -> Fault {
    let verdict = match dice.rng.below(5) {
        0 | 1 => MessageVerdict::Delay(latency(dice.rng, &[5_000, 50_000, 100_000])),
        2 => MessageVerdict::Duplicate,
        _ => MessageVerdict::Drop,
    };
    let mut end = || Vec::from_iter(dice.rng.chance(1, 2).then(|| Member::Node(dice.named_node())));
    let (from, to) = (end(), end());
    let to = if to == from { Vec::new() } else { to };
    Fault::Messages { verdict, message: Some(message_kind(dice)), from, to, hit: dice.hit() }
}

/// A time, or the first disk call or message of some kind after it.
fn start(dice: &mut Dice<'_>, duration_micros: u64) -> Start {
    let from_micros = dice.rng.within(1..duration_micros * 9 / 10);
    let what = match dice.rng.below(6) {
        0 => Cue::Operation { node: None, operation: dice.one_of(&FileOperation::ALL), file: None },
        1 => Cue::Message { message: Some(dice.message()), from: None, to: None },
        _ => return Start::At { micros: from_micros },
    };
    Start::When(Condition { what, count: 1, after: None, from_micros, delay_micros: 0 })
}

/// The grace period, the buggify sites, and an operator who does only what is needed.
pub(super) fn draw_settings(plan: &mut Scenario, rng: &mut Rng) {
    plan.gc_grace_micros = Some(4 * plan.cluster.coordinator_timeout_micros * one_of(rng, &[1, 1, 2, 1_000]));
    background::draw_sites(plan, &rng.fork("sites"));
    if background::has_bit_rot(plan) {
        // Only a table can rot.
        plan.cluster.memtable_bytes = 4 << 10;
    }
    plan.operator.reopens = true;
    plan.operator.accepts_loss = plan.faults.iter().any(|fault| fault.action.replaces_a_disk());
    plan.operator.backups = Some(false);
    plan.operator.skips_chores = plan.cluster.buggify;
}

/// Each activity costs more than the workload, so a run has few.
fn draw_activities(plan: &mut Scenario, rng: &mut Rng) {
    plan.operator.backups = Some(rng.chance(1, 16));
    plan.operator.skips_chores &= !rng.chance(1, 24);
    plan.models.extend(rng.chance(1, 4).then(|| one_of(rng, &DataModel::ALL).1));
    if rng.chance(1, 8) && !background::has_bit_rot(plan) {
        let replication = rng.within(1..u64::from(plan.cluster.node_count) + 1) as u16;
        plan.keyspaces.push(ColdKeyspace { kind: one_of(rng, &KeyspaceKind::ALL).1, replication });
    }
    plan.operator.access = rng.chance(1, 6);
}
