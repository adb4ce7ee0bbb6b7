//! Chooses the keyspace kind, and keeps the faults within what the metadata group survives.
//!
//! A group survives crashes, and one lost or corrupt disk at a time. Faults that silently lose synced writes spare its files. They
//! break what consensus on rows promises too, so only a plan with nothing but the default keyspace keeps them.

use cluster::coordinator::Level;
use cluster::world::NodeId;
use engine::world::Rng;

use super::DURATION_MICROS;
use super::faults::LAST_BEGIN_MICROS;
use crate::fault::dice::one_of;
use crate::scenario::{
    Condition, Cue, Durability, Fault, FaultEntry, MetadataFault, NodeChoice, PerKind, Power, ReadBy, Scenario, Start,
    TimeRange, Victims, WorkloadKind, damage,
};
use crate::world::{FileKind, FileOperation};

/// Each change of a document is read and written as text several times: larger ones take minutes.
const DOCUMENT_BYTES_MOST: u32 = 256 << 10;

/// Time for an undisturbed group to elect a leader and record a restart or a change.
pub(super) const RECORDING_MICROS: u64 = 3_000_000;

/// Time for an undisturbed group to get a voter back that has lost its disk.
pub(super) const REBUILD_MICROS: u64 = 8_000_000;

/// Chooses the kind of keyspace, and adds faults of the metadata group.
pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    if has_silent_damage(plan) && rng.chance(2, 3) {
        return set_target(plan, WorkloadKind::Rows);
    }
    let target = if rng.chance(1, 2) { WorkloadKind::Rows } else { one_of(rng, WorkloadKind::ALL).1 };
    set_target(plan, target);
    match target {
        WorkloadKind::Rows if rng.chance(2, 3) => return,
        WorkloadKind::Settings if rng.chance(1, 3) => send_late_copies(plan),
        WorkloadKind::Carts if rng.chance(1, 3) => plan.workload.mix.delete = 0,
        _ => {}
    }
    draw_metadata_faults(plan, rng);
    for _ in 0..rng.below(if target == WorkloadKind::Settings { 8 } else { 4 }) {
        plan.faults.push(power_loss_at_a_sync(plan, rng));
    }
}

/// Delays some messages until nodes retry, so that the same few settings change again before the first copy arrives.
fn send_late_copies(plan: &mut Scenario) {
    plan.workload.key_count = plan.workload.key_count.min(3);
    plan.network.latency.p99_micros = 700_000;
    (plan.cluster.coordinator_timeout_micros, plan.workload.client_timeout_micros) = (2_000_000, 3_000_000);
}

/// Leaders fail, and data moves.
fn draw_metadata_faults(plan: &mut Scenario, rng: &mut Rng) {
    for _ in 0..rng.below(4) {
        let (_, fault, _) = one_of(rng, &MetadataFault::ALL);
        let every = TimeRange { least_micros: rng.within(700_000..2_000_000), most_micros: 3_000_000 };
        let lasts = TimeRange { least_micros: 100_000, most_micros: every.least_micros - 100_000 };
        let until_micros = plan.workload.duration_micros;
        let times = Start::Every { every, from_micros: 0, until_micros };
        plan.faults.push(FaultEntry { times, lasts: Some(lasts), action: Fault::Metadata(fault), is_on_leader: false });
    }
}

/// Gives a plan this kind of workload, and adapts the settings that the kind does not support.
pub(super) fn set_target(plan: &mut Scenario, target: WorkloadKind) {
    use WorkloadKind::{Carts, Cells, Documents, Registers, Settings};
    plan.cluster.durability = Durability::Always;
    // Only Raft is under test: buggify makes log compaction, snapshot transfer and state comparison frequent.
    plan.cluster.buggify |= target == Settings;
    let workload = &mut plan.workload;
    workload.target = target;
    if matches!(target, Carts | Cells | Documents | Registers | Settings) {
        (workload.read_by, workload.read_all_one_in) = (ReadBy::Get, 0);
    }
    if matches!(target, Documents | Registers | Settings) {
        // These always use a majority, regardless of the level.
        workload.consistency = PerKind { read: Level::Quorum, write: Level::Quorum, delete: Level::Quorum };
    }
    if matches!(target, Documents | Registers) && workload.key_count < 8 && workload.duration_micros >= DURATION_MICROS
    {
        // Without deletes all values are unique, so the checker can handle any number of concurrent operations.
        workload.mix.delete = 0;
    }
    if matches!(target, Carts | Cells) {
        // Adding an item reads and rewrites the whole cart.
        workload.operations_per_second = workload.operations_per_second.min(60);
        let (write, delete) = if target == Carts { (40, 20) } else { (60, 5) };
        workload.mix = PerKind { read: 40, write, delete };
    }
    if target == Documents {
        workload.value_bytes_most = workload.value_bytes_most.min(DOCUMENT_BYTES_MOST);
    }
}

/// Cuts a node's power at a WAL sync. Related syncs are so close together that a timed fault would rarely land between them.
fn power_loss_at_a_sync(plan: &Scenario, rng: &mut Rng) -> FaultEntry {
    let nodes: Vec<NodeId> = plan.cluster.nodes().collect();
    let node = one_of(rng, &nodes);
    let what = Cue::Operation { node: Some(node), operation: FileOperation::Sync, file: Some(FileKind::Wal) };
    let trigger = Condition {
        what,
        count: rng.within(1..100),
        after: None,
        from_micros: rng.below(LAST_BEGIN_MICROS),
        delay_micros: 0,
    };
    let victims = Victims::One(NodeChoice::Named(node));
    let down = TimeRange { least_micros: 10_000, most_micros: 500_000 };
    let action = Fault::Crash { victims, power: Power::Lost, down, again: None };
    FaultEntry { times: Start::When(trigger), lasts: None, action, is_on_leader: false }
}

/// Lets some clusters acknowledge writes before they are synced.
pub(super) fn relax_durability(plan: &mut Scenario, rng: &mut Rng) {
    // These workloads have checks of their own that allow no loss.
    let is_strict = matches!(plan.workload.target, WorkloadKind::Settings | WorkloadKind::Documents);
    // The fault budget cannot tell which node this fault will hit.
    let crashes_leader = plan.faults.iter().any(|fault| fault.action == Fault::Metadata(MetadataFault::CrashLeader));
    if !is_strict && !crashes_leader && rng.chance(1, 5) {
        let interval = Durability::Interval { micros: one_of(rng, &[1_000, 10_000, 200_000]) };
        plan.cluster.durability = one_of(rng, &[interval, Durability::None]);
    }
}

/// Whether a fault puts back a disk copy that the group must recognise as old: its node restarted or the metadata changed after the
/// copy was taken, and no other fault began until the group had time to record that.
pub(super) fn is_recognisably_old_copy(plan: &Scenario, fault: &FaultEntry) -> bool {
    let Fault::RestoreBackup { node: node @ NodeChoice::Named(_), taken_micros, .. } = fault.action else {
        return false;
    };
    let Some((first, others)) = plan.faults.split_first() else { return false };
    let Start::At { micros } = first.times else { return false };
    let recorded = match &first.action {
        Fault::Crash { victims, down, .. } if *victims == Victims::One(node) => {
            micros + down.most_micros + RECORDING_MICROS
        }
        Fault::Metadata(MetadataFault::NewEpoch) if first.lasts == Some(TimeRange::fixed(RECORDING_MICROS)) => {
            micros + RECORDING_MICROS
        }
        _ => return false,
    };
    let is_later = |other: &FaultEntry| matches!(other.times, Start::At { micros } if micros > recorded);
    micros > taken_micros && others.iter().all(is_later)
}

/// Whether a fault damages rows in a way that no rebuild repairs.
fn is_silent_damage(plan: &Scenario, action: &Fault) -> bool {
    let is_repaired = action.replaces_a_disk() || matches!(action, Fault::BitRot { file: Some(FileKind::Table), .. });
    let is_of_disk = !matches!(action, Fault::Crash { .. } | Fault::Metadata(_));
    is_of_disk && !is_repaired && damage(plan, action).is_some()
}

fn has_silent_damage(plan: &Scenario) -> bool {
    plan.faults.iter().any(|fault| is_silent_damage(plan, &fault.action))
}

/// Leaves out what would rule out the silent damage of a plan for the default keyspace.
pub(super) fn make_room_for_silent_damage(plan: &mut Scenario) {
    if plan.workload.target == WorkloadKind::Rows && has_silent_damage(plan) {
        plan.keyspaces.clear();
        plan.models.clear();
        plan.faults.retain(|fault| !matches!(fault.action, Fault::Metadata(_)));
        plan.operator.access = false;
        plan.operator.skips_chores = plan.cluster.buggify;
        // Only a named disk can be counted against the voters' majority.
        let drawn = plan.clone();
        for fault in &mut plan.faults {
            if is_silent_damage(&drawn, &fault.action)
                && let Fault::Disk { node: node @ NodeChoice::Any, .. } = &mut fault.action
            {
                *node = NodeChoice::Named(NodeId(1));
            }
        }
    }
}

/// Whether a plan has only the default keyspace, and no operator or fault changes its placement.
fn is_basic(plan: &Scenario) -> bool {
    let has_chores = plan.cluster.buggify && !plan.operator.skips_chores;
    let changes_metadata = plan.faults.iter().any(|fault| matches!(fault.action, Fault::Metadata(_)));
    let has_other_keyspaces = !plan.keyspaces.is_empty() || !plan.models.is_empty();
    let has_operators = has_chores || plan.operator.access || plan.operator.joins_micros.is_some();
    plan.workload.target == WorkloadKind::Rows && !has_other_keyspaces && !has_operators && !changes_metadata
}

/// Removes the faults that a Raft group cannot survive.
pub(super) fn keep_to_what_a_group_bears(plan: &mut Scenario) {
    let is_basic = is_basic(plan);
    // A fault's damage depends on the other faults: a lying sync is harmless without a power loss.
    let (mut drawn, mut may_lose_a_disk) = (plan.clone(), plan.cluster.node_count >= 3);
    // The metadata log is always synced, whatever the durability of rows.
    drawn.cluster.durability = Durability::Always;
    let are_apart = plan.faults.is_sorted_by(|one, next| match (one.times, next.times) {
        (Start::At { micros: one }, Start::At { micros: next }) => one + REBUILD_MICROS <= next,
        _ => false,
    });
    // A voter that was rolled back is harmless while the others are a majority by themselves and none of them lags.
    let is_undisturbed = plan.faults.len() == 1 && plan.at_least.write > 0 && plan.cluster.node_count >= 5;
    let mut damaged = None;
    plan.faults.retain(|fault| {
        let rots = matches!(fault.action, Fault::BitRot { file: Some(FileKind::Table), .. });
        let is_one_disk = (fault.action.loses_a_disk() || rots) && !matches!(fault.times, Start::Every { .. });
        let is_lone_rollback = is_undisturbed && matches!(fault.action, Fault::RestoreBackup { .. });
        let is_repairable = is_one_disk || is_lone_rollback || is_recognisably_old_copy(&drawn, fault);
        if damage(&drawn, &fault.action).is_none() {
            return true;
        }
        let is_borne = is_basic && is_silent_damage(&drawn, &fault.action);
        // A single node has no majority to keep.
        if is_borne && drawn.cluster.node_count == 1 {
            return true;
        }
        let named =
            Some(fault.action.victims()).filter(|victims| matches!(victims, Victims::One(NodeChoice::Named(_))));
        let is_same_disk = named.is_some() && named == damaged;
        let stays = (is_repairable || (is_borne && named.is_some())) && (may_lose_a_disk || is_same_disk);
        if stays && !is_same_disk {
            (may_lose_a_disk, damaged) = (are_apart, named);
        }
        stays
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_disk_of_a_basic_plan_loses_synced_writes() {
        let lie = |node| format!("{{ at: 1s, lying_sync: {{ node: {node} }} }}");
        let left = |target: &str, faults: &[&str]| {
            let faults = faults.join(", ");
            let text = format!(
                "name: a\nabout: b\nworkload: {{ target: {target} }}\nfaults: [{faults}]\nexpect: {{ lost_writes: 0 }}\n"
            );
            let mut plan = crate::scenario::Scenario::parse("x.yaml", &text).expect("a plan");
            keep_to_what_a_group_bears(&mut plan);
            plan.faults.len()
        };
        let crash = "{ at: 2s, crash: { node: all } }";
        assert_eq!(left("registers", &[&lie("n1")]), 1, "it is harmless without a power loss");
        assert_eq!(left("registers", &[&lie("n1"), crash]), 1);
        assert_eq!(left("rows", &[&lie("n1"), "{ at: 2s, metadata: crash_leader }"]), 1);
        assert_eq!(left("rows", &[&lie("n1"), crash]), 2);
        assert_eq!(left("rows", &[&lie("n1"), &lie("n2"), crash]), 2);
    }
}
