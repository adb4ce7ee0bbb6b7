//! The shrinking passes, in order: remove what the violation does not involve, then what makes the run long, then sources of
//! noise, then individual operations.
//!
//! ```text
//!   violation ▸ expectations ▸ faults ▸ duration ▸ rate ▸ network ▸ disk ▸ clocks ▸ knobs ▸ nodes ▸ clients ▸ keys
//!       ▸ operations ▸ lengths ▸ times ▸ triggers       repeat until a round removes nothing
//! ```
//!
//! Short runs are cheap, and runs with little noise are stable under further edits, so later passes need fewer runs and seeds.
//! Operations come late because only then are there few enough to list.

use super::concrete::{concrete, is_concrete};
use super::edit::{
    edited, first_micros, moments, rounded, sooner, with_clients, with_duration, with_listed, with_nodes,
    without_an_upgrade,
};
use super::listed::{with_dense_keys, with_fewer_clients};
use super::search::Search;
use super::triggers::triggers;
use crate::scenario::{
    ClusterPlan, GC_GRACE_MICROS, KeyDistribution, Latency, PerKind, Scenario, Start, Survival, TimeRange,
};
use cluster::world::NodeId;

/// A pass: its name, and what it does.
pub(super) type Pass = (&'static str, fn(&mut Search<'_>));

/// Every pass, in order.
pub(super) const PASSES: [Pass; 17] = [
    ("parts unrelated to the violation", violation),
    ("expectations", expectations),
    ("faults", faults),
    ("duration", duration),
    ("rate", rate),
    ("network", network),
    ("disk", disk),
    ("clocks", clocks),
    ("keyspaces, operator and buggify sites", background),
    ("knobs", knobs),
    ("nodes", nodes),
    ("clients", clients),
    ("keys", keys),
    ("operations", operations),
    ("lengths", lengths),
    ("times", times),
    ("triggers", triggers),
];

/// Extra seeds to try for an edit that shifts all random choices.
const SEEDS_MANY: u64 = 6;
/// Extra seeds to try for an edit that shifts few of them.
const SEEDS_FEW: u64 = 2;
/// Maximum number of listed operations that fit in a scenario file.
const LISTED_MAX: usize = 700;
/// A slice of n operations is tried with this many seeds divided by n, within bounds.
const SLICE_SEEDS: u64 = 3_000;
const SLICE_SEEDS_LEAST: u64 = 4;
const SLICE_SEEDS_MOST: u64 = 150;
/// Fractions of a duration or rate to try, in sixteenths, smallest first.
const SIXTEENTHS: [u64; 5] = [1, 2, 4, 8, 12];

/// Makes the faults independent of the seed.
fn settle_faults(search: &mut Search<'_>) {
    if !is_concrete(search.plan()) {
        let concrete = concrete(search.plan());
        search.one_of(&[concrete], SEEDS_MANY);
    }
}

fn violation(search: &mut Search<'_>) {
    settle_faults(search);
    // A truncated run is identical up to the violation.
    if let Some(at_micros) = search.evidence().at_micros {
        let until = with_duration(search.plan(), (at_micros + 1).next_multiple_of(1_000));
        let shorter = until.filter(|plan| plan.workload.duration_micros < search.plan().workload.duration_micros);
        search.one_of(shorter.as_slice(), 0);
    }
    for slice in search.evidence().slices(search.operations()) {
        if slice.len() > LISTED_MAX || search.is_spent() {
            break;
        }
        // If operations are already listed, a slice is just another way to remove some.
        let seeds = match search.plan().workload.operations.is_empty() {
            // Its many faults and settings must go first, and the later passes need the time.
            true if search.plan().is_generated => SLICE_SEEDS_LEAST,
            true => (SLICE_SEEDS / slice.len() as u64).clamp(SLICE_SEEDS_LEAST, SLICE_SEEDS_MOST),
            false => SEEDS_FEW,
        };
        if search.one_of(&[search.plan().with_operations(slice)], seeds).is_some() {
            break;
        }
    }
}

/// Removes expectations that the smaller run no longer violates, or that duplicate another symptom.
fn expectations(search: &mut Search<'_>) {
    search.minimize(search.plan().expect.clone(), SEEDS_FEW, |base, expect| {
        (!expect.is_empty()).then(|| Scenario { expect, ..base.clone() })
    });
}

fn faults(search: &mut Search<'_>) {
    settle_faults(search);
    // A trigger that waits for another fault to end prevents the removal of that fault.
    search.change(SEEDS_FEW, &|plan| {
        for fault in &mut plan.faults {
            if let Start::When(trigger) = &mut fault.times {
                trigger.after = None;
            }
        }
    });
    search.minimize(search.plan().faults.clone(), SEEDS_FEW, |base, faults| Some(Scenario { faults, ..base.clone() }));
}

fn duration(search: &mut Search<'_>) {
    search.repeat(SEEDS_MANY, |plan| {
        let present = plan.workload.duration_micros;
        // Round up to whole milliseconds.
        let shorter = SIXTEENTHS.into_iter().map(|part| (present * part / 16).next_multiple_of(1_000));
        shorter.filter(|micros| *micros < present).filter_map(|micros| with_duration(plan, micros)).collect()
    });
    let waits = first_micros(search.plan());
    let plan = search.plan();
    let candidates: Vec<Scenario> = [waits, waits * 3 / 4, waits / 2]
        .into_iter()
        .filter(|micros| *micros > 1_000)
        .map(|micros| sooner(plan, micros - micros % 1_000))
        .collect();
    search.one_of(&candidates, SEEDS_FEW);
}

fn rate(search: &mut Search<'_>) {
    if !search.plan().workload.operations.is_empty() {
        return;
    }
    search.repeat(SEEDS_MANY, |plan| {
        let present = plan.workload.operations_per_second;
        let lower = SIXTEENTHS.into_iter().map(|part| (present * part / 16).max(1)).filter(|rate| *rate < present);
        lower.map(|rate| edited(plan, |plan| plan.workload.operations_per_second = rate)).collect()
    });
}

fn steady(latency: &mut Latency) {
    latency.p99_micros = latency.median_micros;
}

fn network(search: &mut Search<'_>) {
    let calm = |plan: &mut Scenario| {
        plan.network.loss_ppm = 0;
        plan.network.duplicate_ppm = 0;
        plan.network.links.clear();
        steady(&mut plan.network.latency);
    };
    if search.change(SEEDS_FEW, &calm) {
        return;
    }
    search.change(SEEDS_FEW, &|plan| plan.network.loss_ppm = 0);
    search.change(SEEDS_FEW, &|plan| plan.network.duplicate_ppm = 0);
    search.change(SEEDS_FEW, &|plan| steady(&mut plan.network.latency));
    search.minimize(search.plan().network.links.clone(), SEEDS_FEW, |base, links| {
        Some(edited(base, |plan| plan.network.links = links))
    });
}

fn disk(search: &mut Search<'_>) {
    search.change(SEEDS_FEW, &|plan| plan.disk.nodes.clear());
    search.change(SEEDS_FEW, &|plan| steady(&mut plan.disk.latency));
    search.change(SEEDS_FEW, &|plan| plan.disk.survival = Survival::Nothing);
}

fn clocks(search: &mut Search<'_>) {
    search.minimize(search.plan().clocks.clone(), SEEDS_FEW, |base, clocks| Some(Scenario { clocks, ..base.clone() }));
}

/// A plan with every setting at its default.
fn defaults() -> Scenario {
    let text = "name: defaults\nabout: defaults\nexpect: { linearizable: true }\n";
    Scenario::parse("defaults", text).expect("all required keys are present")
}

fn background(search: &mut Search<'_>) {
    search.change(SEEDS_MANY, &|plan| plan.version = None);
    search.repeat(SEEDS_FEW, without_an_upgrade);
    search.change(SEEDS_FEW, &|plan| plan.keyspaces.clear());
    for model in search.plan().models.clone() {
        search.change(SEEDS_FEW, &|plan| _ = plan.models.remove(&model));
    }
    for component in search.plan().components.clone() {
        search.change(SEEDS_FEW, &|plan| _ = plan.components.remove(&component));
    }
    search.change(SEEDS_FEW, &|plan| plan.workload.races = false);
    search.change(SEEDS_FEW, &|plan| plan.operator.foreign_node = false);
    search.change(SEEDS_FEW, &|plan| plan.operator.accepts_loss = false);
    search.change(SEEDS_FEW, &|plan| plan.operator.reopens = false);
    search.change(SEEDS_FEW, &|plan| plan.operator.clone = false);
    search.change(SEEDS_FEW, &|plan| plan.operator.swaps_addresses = false);
    search.change(SEEDS_FEW, &|plan| plan.operator.access = false);
    search.change(SEEDS_FEW, &|plan| plan.operator.disasters = false);
    search.change(SEEDS_FEW, &|plan| plan.operator.skips_chores = plan.cluster.buggify);
    search.change(SEEDS_FEW, &|plan| plan.operator.backups = plan.operator.backups.map(|_| false));
    search.change(SEEDS_FEW, &|plan| plan.gc_grace_micros = plan.gc_grace_micros.map(|_| GC_GRACE_MICROS));
    search.change(SEEDS_FEW, &|plan| plan.buggify_sites.iter_mut().for_each(|sites| sites.clear()));
    for site in search.plan().buggify_sites.clone().unwrap_or_default() {
        search.change(SEEDS_FEW, &|plan| plan.buggify_sites.iter_mut().for_each(|sites| _ = sites.remove(&site)));
    }
}

fn knobs(search: &mut Search<'_>) {
    let defaults = defaults();
    let all = |plan: &mut Scenario| {
        let ClusterPlan { node_count, replication, .. } = plan.cluster;
        plan.cluster = ClusterPlan { node_count, replication, ..defaults.cluster.clone() };
        plan.workload.client_timeout_micros = defaults.workload.client_timeout_micros;
        plan.workload.consistency = defaults.workload.consistency;
        plan.zones.clear();
        plan.clear_background();
    };
    search.change(SEEDS_FEW, &all);
    let (cluster, workload) = (&defaults.cluster, &defaults.workload);
    search.change(SEEDS_MANY, &|plan| {
        plan.cluster.buggify = cluster.buggify;
        plan.operator.skips_chores = false;
        plan.buggify_sites = None;
    });
    search.change(SEEDS_FEW, &|plan| plan.cluster.durability = cluster.durability);
    search.change(SEEDS_FEW, &|plan| plan.cluster.partition_count = cluster.partition_count);
    search.change(SEEDS_FEW, &|plan| plan.cluster.memtable_bytes = cluster.memtable_bytes);
    search.change(SEEDS_FEW, &|plan| plan.cluster.memory_bytes = cluster.memory_bytes);
    search.change(SEEDS_FEW, &|plan| plan.cluster.compaction = cluster.compaction);
    search.change(SEEDS_FEW, &|plan| plan.cluster.wal_segment_bytes = cluster.wal_segment_bytes);
    search.change(SEEDS_FEW, &|plan| plan.cluster.max_clock_offset_micros = cluster.max_clock_offset_micros);
    search.change(SEEDS_FEW, &|plan| plan.cluster.coordinator_timeout_micros = cluster.coordinator_timeout_micros);
    search.change(SEEDS_FEW, &|plan| plan.workload.client_timeout_micros = workload.client_timeout_micros);
    search.change(SEEDS_FEW, &|plan| plan.zones.clear());
    search.change(SEEDS_FEW, &|plan| plan.workload.read_by = workload.read_by);
    search.change(SEEDS_FEW, &|plan| plan.workload.read_all_one_in = 0);
    search.change(SEEDS_FEW, &|plan| plan.workload.compressible = workload.compressible);
    search.change(SEEDS_FEW, &|plan| plan.workload.consistency.read = workload.consistency.read);
    search.change(SEEDS_FEW, &|plan| plan.workload.consistency.write = workload.consistency.write);
    search.change(SEEDS_FEW, &|plan| plan.workload.consistency.delete = plan.workload.consistency.write);
    if search.plan().workload.operations.is_empty() {
        search.change(SEEDS_FEW, &|plan| plan.workload.coordinators = workload.coordinators);
        search.change(SEEDS_FEW, &|plan| plan.workload.burst = 1);
        search.change(SEEDS_FEW, &|plan| plan.workload.distribution = KeyDistribution::Uniform);
        search.change(SEEDS_FEW, &|plan| plan.workload.value_bytes_most = plan.workload.value_bytes_least);
        search.change(SEEDS_FEW, &|plan| plan.workload.mix = PerKind { delete: 0, ..plan.workload.mix });
    }
}

fn nodes(search: &mut Search<'_>) {
    let plan = search.plan();
    let all: Vec<NodeId> = plan.cluster.nodes().collect();
    let candidates: Vec<Scenario> = (1..all.len()).map(|count| with_nodes(plan, &all[..count])).collect();
    search.one_of(&candidates, SEEDS_MANY);
    search.repeat(SEEDS_FEW, |plan| {
        let without = |gone| plan.cluster.nodes().filter(move |node| *node != gone).collect::<Vec<_>>();
        plan.cluster.nodes().map(without).filter(|left| !left.is_empty()).map(|left| with_nodes(plan, &left)).collect()
    });
    search.change(SEEDS_FEW, &|plan| plan.cluster.replication = 1);
}

fn clients(search: &mut Search<'_>) {
    let plan = search.plan();
    let workload = &plan.workload;
    let candidates: Vec<Scenario> = if workload.operations.is_empty() {
        let fewer = [1, 2, 3, 4, workload.client_count / 2];
        let fewer = fewer.into_iter().filter(|count| (1..workload.client_count).contains(count));
        fewer.map(|count| with_clients(plan, count)).collect()
    } else {
        let merged = [true, false].map(|merged| {
            let operations = with_fewer_clients(&workload.operations, plan.cluster.node_count, merged);
            let clients = operations.iter().map(|operation| operation.client + 1).max().unwrap_or(1);
            with_clients(&plan.with_operations(operations), clients)
        });
        merged.into_iter().filter(|candidate| candidate != plan).collect()
    };
    search.one_of(&candidates, SEEDS_FEW);
}

fn keys(search: &mut Search<'_>) {
    let plan = search.plan();
    let workload = &plan.workload;
    let with_count = |plan: &Scenario, count| edited(plan, |plan| plan.workload.key_count = count);
    let candidates: Vec<Scenario> = if workload.operations.is_empty() {
        let fewer = [1, 2, 4, workload.key_count / 2];
        let fewer = fewer.into_iter().filter(|count| (1..workload.key_count).contains(count));
        fewer.map(|count| with_count(plan, count)).collect()
    } else {
        let highest = workload.operations.iter().map(|operation| operation.key + 1).max().unwrap_or(1);
        let (operations, count) = with_dense_keys(&workload.operations);
        let renamed = with_count(&plan.with_operations(operations), count);
        // Renumbered keys hash to other ring positions. If that matters, only keys above those in use can be removed.
        let kept = with_count(plan, highest);
        [renamed, kept].into_iter().filter(|candidate| candidate != plan).collect()
    };
    search.one_of(&candidates, SEEDS_FEW);
}

fn operations(search: &mut Search<'_>) {
    let sent = search.operations().to_vec();
    if search.plan().workload.operations.is_empty() {
        if sent.is_empty() || sent.len() > LISTED_MAX {
            return;
        }
        let listed = search.plan().with_operations(sent);
        if search.one_of(&[listed], SEEDS_MANY).is_none() {
            return;
        }
    }
    search.minimize(search.plan().workload.operations.clone(), 1, with_listed);
    search.change(1, &|plan| {
        plan.workload.operations.iter_mut().for_each(|operation| operation.value_bytes = operation.value_bytes.min(16));
    });
}

/// Shortens fault durations.
fn lengths(search: &mut Search<'_>) {
    for place in 0..search.plan().faults.len() {
        search.repeat(1, |plan| {
            let shorter = |part: u64| {
                let mut plan = plan.clone();
                let fault = &mut plan.faults[place];
                let shorten = |range: &mut TimeRange| {
                    *range = TimeRange::fixed((range.least_micros * part / 16).max(1_000).min(range.least_micros));
                };
                fault.lasts.iter_mut().for_each(shorten);
                fault.action.down_mut().into_iter().for_each(shorten);
                plan
            };
            SIXTEENTHS.into_iter().map(shorter).filter(|other| other != plan).collect()
        });
    }
}

/// Rounds times as coarsely as possible while keeping distinct operation times distinct.
fn times(search: &mut Search<'_>) {
    let plan = search.plan();
    let candidates: Vec<Scenario> = [1_000_000, 100_000, 10_000, 1_000]
        .map(|unit| rounded(plan, unit))
        .into_iter()
        .filter(|candidate| candidate != plan && moments(candidate) == moments(plan))
        .collect();
    search.one_of(&candidates, 1);
}
