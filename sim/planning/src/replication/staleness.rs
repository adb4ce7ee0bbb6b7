//! The chance that a read misses a write, against the time since the write was acknowledged: the t-visibility of Bailis and others,
//! "Probabilistically Bounded Staleness for Practical Partial Quorums" (VLDB 2012).
//!
//! ```text
//!   write of a new key ──▶ acknowledged ── t ──▶ read through any node: no value? It is stale.
//! ```
//!
//! The paper samples a model of message delays. Here the database itself answers, with its hedged reads, read repair and placement.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use engine::world::Rng;
use reports::statistics::share;
use serde::Serialize;
use stormglass_check::history::{History, OperationKind, Outcome};
use stormglass_runner::scenario::{ListedOperation, Scenario};

use super::quorums::Quorums;
use super::runs::{light_rate, shrink_values};
use crate::file::WorkloadFile;

const WRITES_PER_RUN: u64 = 300;
const READS_PER_WRITE: u64 = 6;
const CLIENTS_PER_NODE: u64 = 16;
const POINTS: u64 = 12;
/// A range of ages with fewer reads joins the next.
pub(super) const POINT_READS_MIN: u64 = 100;
const LIGHT_GAP_MICROS_MAX: u64 = 2_000_000;
const GAP_MICROS: RangeInclusive<u64> = 10_000..=200_000;
/// Larger values would cost memory.
const VALUE_BYTES_MAX: f64 = 16_384.0;

/// The reads of one write: the time since its acknowledgement, and whether they missed it.
pub(super) type Trial = Vec<(u64, bool)>;

/// The reads of a range of ages. The bounds are a 95% confidence interval, which allows for reads of one write being alike.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Point {
    /// Their mean age.
    pub age_micros: u64,
    pub reads: u64,
    pub stale_share: f64,
    pub low: f64,
    pub high: f64,
}

/// A write has almost certainly reached every replica after this long.
pub(super) fn horizon_micros(file: &WorkloadFile) -> u64 {
    let Scenario { network, disk, .. } = &file.scenario;
    let links = network.links.iter().filter_map(|link| link.latency).chain([network.latency]);
    let slowest = links.map(|latency| latency.p99_micros).max().unwrap_or(0);
    let micros = |limit: Option<u64>| limit.map_or(0, |limit| (file.value_bytes() * 1e6 / limit as f64) as u64);
    // The copies share the coordinator's link with each other, and with the replies to reads.
    let sending = micros(file.lowest_limit(|machine| machine.link_bytes_per_second)) * (file.nodes() as u64 + 1).min(6);
    let writing = micros(file.lowest_limit(|machine| machine.disk_bytes_per_second));
    (3 * (slowest + disk.latency.p99_micros + sending + writing) / 2).clamp(1_000, 10_000_000)
}

/// The chance only falls with age, so younger reads give an upper bound for the target's age.
fn ages_of_target(file: &WorkloadFile) -> RangeInclusive<u64> {
    file.targets.stale_micros * 3 / 4..=file.targets.stale_micros
}

/// `write_micros` is how long a write usually takes, by which the reads are timed.
pub(super) fn run(file: &WorkloadFile, quorums: Quorums, write_micros: u64, seed: u64) -> Result<Vec<Trial>, String> {
    let mut scenario = file.scenario.clone();
    quorums.apply(&mut scenario);
    scenario.load.retries = 0;
    let nodes = file.nodes() as u64;
    // Writes that queued behind each other at a disk would not be independent.
    let gap_micros = (4 * scenario.disk.latency.p99_micros).clamp(*GAP_MICROS.start(), *GAP_MICROS.end());
    let light_micros = ((READS_PER_WRITE + 1) as f64 * 1e6 / light_rate(file)) as u64;
    let gap_micros = gap_micros.max(light_micros.min(LIGHT_GAP_MICROS_MAX));
    let value_bytes = shrink_values(file, &mut scenario, VALUE_BYTES_MAX);
    let horizon = horizon_micros(file);
    let target = ages_of_target(file);
    let mut rng = Rng::from_seed(seed).fork("staleness");
    let mut operations = Vec::new();
    for key in 0..WRITES_PER_RUN {
        let write = ListedOperation {
            at_micros: key * gap_micros,
            client: 0,
            kind: OperationKind::Write,
            key: key as u32,
            value_bytes,
            through: None,
        };
        operations.push(write);
        for read in 0..READS_PER_WRITE {
            let delay = if read % 2 == 0 && *target.end() > 0 {
                write_micros + rng.within(*target.start()..*target.end() + 1)
            } else {
                // Denser where the curve is steep, and early enough that fast writes have young reads too.
                write_micros / 2 + rng.below(write_micros + 1) + horizon * rng.below(1_000).pow(2) / 1_000_000
            };
            let at_micros = write.at_micros + delay;
            operations.push(ListedOperation { at_micros, kind: OperationKind::Read, value_bytes: 0, ..write });
        }
    }
    operations.sort_by_key(|operation| operation.at_micros);
    for (operation, number) in operations.iter_mut().zip(0..) {
        operation.client = (number % CLIENTS_PER_NODE * nodes + rng.below(nodes)) as u32;
    }
    scenario.workload.client_count = (CLIENTS_PER_NODE * nodes) as u32;
    scenario.workload.key_count = WRITES_PER_RUN as u32;
    scenario.workload.duration_micros = operations.last().map_or(0, |last| last.at_micros) + 1;
    scenario.workload.operations = operations;
    let seen = scenario.observe(seed);
    if seen.history.operations.is_empty() {
        return Err(format!("the simulation of {quorums} ended early: {}", seen.unsettled.join("; ")));
    }
    Ok(trials(&seen.history))
}

fn trials(history: &History) -> Vec<Trial> {
    let writes = history.operations.iter().filter(|write| write.kind == OperationKind::Write && write.outcome.is_ok());
    let mut by_key: BTreeMap<&str, (u64, Trial)> =
        writes.filter_map(|write| Some((write.key.as_str(), (write.completed_micros?, Trial::new())))).collect();
    for read in history.operations.iter().filter(|read| read.kind == OperationKind::Read) {
        if let Outcome::Ok { value } = &read.outcome
            && let Some((acknowledged, trial)) = by_key.get_mut(read.key.as_str())
            && let Some(age) = read.invoked_micros.checked_sub(*acknowledged)
        {
            trial.push((age, value.is_none()));
        }
    }
    by_key.into_values().map(|(_, trial)| trial).collect()
}

fn point(trials: &[Trial], ages: &RangeInclusive<u64>) -> Option<Point> {
    let count = |trial: &Trial| {
        let reads = trial.iter().filter(|(age, _)| ages.contains(age));
        (reads.clone().filter(|(_, is_stale)| *is_stale).count() as u64, reads.count() as u64)
    };
    let stale = share(&trials.iter().map(count).collect::<Vec<_>>())?;
    let age_sum: u64 = trials.iter().flatten().map(|(age, _)| *age).filter(|age| ages.contains(age)).sum();
    Some(Point {
        age_micros: age_sum / stale.whole,
        reads: stale.whole,
        stale_share: stale.value,
        low: stale.low,
        high: stale.high,
    })
}

pub(super) fn curve(file: &WorkloadFile, trials: &[Trial]) -> Vec<Point> {
    let edge = |step: u64| horizon_micros(file) * step * step / (POINTS * POINTS);
    let mut points = Vec::new();
    let mut youngest = 0;
    for step in 1..=POINTS {
        let point = point(trials, &(youngest..=edge(step) - 1));
        if let Some(point) = point.filter(|point| point.reads >= POINT_READS_MIN) {
            points.push(point);
            youngest = edge(step);
        }
    }
    points
}

/// `None` if the target allows no stale read.
pub(super) fn at_target(file: &WorkloadFile, trials: &[Trial]) -> Option<Point> {
    point(trials, &ages_of_target(file)).filter(|_| file.targets.stale_micros > 0)
}
