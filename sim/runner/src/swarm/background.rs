//! Generates background activity: tombstone GC, buggify sites, cold keyspaces, data models, backups and accepted losses.
//!
//! Each choice is written into the plan, so a saved scenario means the same with every seed. Earlier choices stay.

use cluster::metadata::CLUSTER_VERSION;
use engine::world::Rng;

use crate::fault::dice::one_of;
use crate::scenario::{
    ColdKeyspace, Component, DataModel, Fault, GC_GRACE_MICROS, KeyspaceKind, SHORT_GC_GRACE_MICROS, Scenario, damage,
};
use crate::world::BUGGIFY_SITES;

/// Sites that multiply the disk calls of a run, and are therefore active less often.
const COSTLY: [&str; 9] = [
    "a flush makes several small tables",
    "a memtable is switched before it is full",
    "a merge makes many small tables",
    "bytes in a metadata WAL segment",
    "bytes in a metadata memtable",
    "bytes in a read of the WAL",
    "bytes in a step of a WAL segment copy",
    "everything is merged though nobody asked",
    "the log goes on in a new segment early",
];

pub(super) fn draw(plan: &mut Scenario, rng: &Rng) {
    let purges = plan.cluster.coordinator_timeout_micros * 4 <= SHORT_GC_GRACE_MICROS && rng.fork("gc").chance(3, 4);
    let keyspaces = cold_keyspaces(plan, &mut rng.fork("keyspaces"));
    let mut backups = rng.fork("backups");
    plan.gc_grace_micros.get_or_insert(if purges { SHORT_GC_GRACE_MICROS } else { GC_GRACE_MICROS });
    plan.keyspaces.extend(keyspaces);
    plan.models.extend(DataModel::ALL.iter().filter(|(name, _)| rng.fork(name).chance(1, 2)).map(|(_, model)| model));
    plan.operator.reopens = true;
    plan.operator.access = rng.fork("access").chance(1, 6);
    let backs_up = *plan.operator.backups.get_or_insert(backups.chance(1, 3));
    plan.operator.foreign_node = backs_up && backups.chance(1, 8);
    let chosen = plan.buggify_sites.take().unwrap_or_default();
    draw_sites(plan, &rng.fork("sites"));
    if let Some(sites) = &mut plan.buggify_sites {
        sites.extend(chosen);
    }
    let loses_disks = plan.faults.iter().any(|fault| fault.action.replaces_a_disk());
    plan.operator.accepts_loss |= loses_disks && rng.fork("loss").chance(3, 4);
}

/// Whether the workload leaves a cluster that is fit for disasters, and whose members reach an empty founder while it listens.
pub(super) fn bears_disasters(plan: &Scenario) -> bool {
    let is_undamaged = plan.faults.iter().all(|fault| damage(plan, &fault.action).is_none());
    let is_quick = plan.network.latency.p99_micros <= 100_000 && plan.network.loss_ppm <= 50_000;
    let is_upgraded = plan
        .version
        .as_ref()
        .is_none_or(|version| version.upgrades.last().is_some_and(|last| last.to == CLUSTER_VERSION));
    plan.operator.allows_disasters(&plan.cluster) && is_undamaged && is_quick && is_upgraded && plan.clocks_in_step()
}

/// Activates a quarter or half of the sites, so that sites do not mask each other.
pub(super) fn draw_sites(plan: &mut Scenario, rng: &Rng) {
    let tests_engine = plan.components.contains(&Component::Engine);
    let one_in = if tests_engine { 2 } else { one_of(&mut rng.fork("share"), &[2, 4, 4, 4, 4]) };
    let is_active = |site: &&&str| rng.fork(site).chance(1, if COSTLY.contains(site) { 4 * one_in } else { one_in });
    let sites = BUGGIFY_SITES.iter().filter(is_active).map(ToString::to_string);
    let sites = plan.cluster.buggify.then(|| sites.collect());
    plan.buggify_sites = sites;
}

fn cold_keyspaces(plan: &Scenario, rng: &mut Rng) -> Vec<ColdKeyspace> {
    // The only replica of a corrupt block waits for `scrub --accept-loss`, which the simulated operator runs only to unblock a rebuild.
    let factors: &[u16] = if has_bit_rot(plan) { &[2, 3, 3, 5] } else { &[1, 1, 2, 3, 3, 5] };
    let count = one_of(rng, &[0, 0, 1, 1, 2, 3]);
    let keyspace = |_| ColdKeyspace {
        kind: one_of(rng, &KeyspaceKind::ALL).1,
        replication: one_of(rng, factors).min(plan.cluster.node_count),
    };
    (0..count).map(keyspace).collect()
}

pub(super) fn has_bit_rot(plan: &Scenario) -> bool {
    plan.faults.iter().any(|fault| matches!(fault.action, Fault::BitRot { .. }))
}
