//! How much load the machines carry: goodput and p99 against offered load, healthy and with faults.
//!
//! ```text
//!   raise the load until it saturates ─▶ a curve for each condition ─▶ p99 at full speed ─┬─▶ the highest load that meets the targets
//!   the compaction model: what the disk sustains once the data exceeds the memory ────────╯
//! ```

mod advice;
#[cfg(test)]
mod tests;
pub(crate) mod trial;

use reports::advice::Finding;
use serde::Serialize;
use stormglass_harness::runtime::Meters;

pub use self::trial::Condition;
use self::trial::{Outcome, Trial, simulated_rate};
use crate::compaction::{lowest_limit, own_choice};
use crate::file::WorkloadFile;
use crate::work::Work;

/// The offered loads, as shares of the estimated capacity.
const LOADS: [f64; 7] = [0.2, 0.4, 0.55, 0.7, 0.85, 1.0, 1.5];
const SEARCH_STEPS_MAX: usize = 10;
const RATE_MAX: f64 = 1e8;

/// A load is served if at most this share of its requests fail, and this share of it comes out again.
const FAILED_SHARE_MAX: f64 = 0.01;
const GOODPUT_SHARE_MIN: f64 = 0.95;

/// Replies come in bursts between the pages of a rebuild, so a window counts more or fewer of them.
const REBUILD_GOODPUT_SHARE_MIN: f64 = 0.85;

/// A resource that is less busy than this at the capacity is not what limits it.
const SATURATED_MIN: f64 = 0.6;

#[derive(Debug, Clone, Serialize)]
pub struct Point {
    /// Operations per second.
    pub offered: f64,
    pub goodput: f64,
    pub failed_share: f64,
    pub is_served: bool,
    pub p99_micros: Option<u64>,
    /// Whether the p99 is that of slowed machines, and so too high.
    pub is_p99_a_bound: bool,
    /// Of the busiest link, disk and CPU.
    pub utilisation: [f64; 3],
    /// The share of the measurement for which a rebuild lasted.
    pub rebuilding_share: f64,
}

#[derive(Debug, Clone, Serialize)]
pub struct Curve {
    pub condition: Condition,
    pub points: Vec<Point>,
    /// The highest goodput.
    pub capacity: f64,
    /// `link`, `disk` or `CPU`; `None` if all have room at the capacity.
    pub bottleneck: Option<&'static str>,
    /// The highest load that meets the targets, as all lower ones do.
    pub within_targets: f64,
}

#[derive(Debug, Clone, Default, Serialize)]
pub struct Report {
    /// The file's own load, in operations per second.
    pub rate: f64,
    /// The healthy one is the first. Empty if the time ran out at once.
    pub curves: Vec<Curve>,
    /// The load at which compaction and reads fill the disk; `None` if it has no limits.
    pub disk_capacity: Option<f64>,
    /// The highest load that meets every target.
    pub sustainable: f64,
    /// The condition that sets it; `None` if the disk does.
    pub limited_by: Option<Condition>,
    /// How many times slower the simulated machines were.
    pub scale: u64,
    /// The runs that the time limit left out.
    pub unmeasured: usize,
}

/// A first estimate of the healthy capacity.
struct Estimate {
    capacity: f64,
    requests_per_operation: f64,
}

pub fn report(file: &WorkloadFile, seed: u64, work: &Work<'_>) -> Result<Report, String> {
    if lowest_limit(file, |machine| machine.link_bytes_per_second | machine.disk_bytes_per_second | machine.cores)
        .is_none()
    {
        return Err(
            "capacity needs the limits of the machines, as in `machines: { link: 125MB/s, disk: 250MB/s, cores: 4 }`; \
                    `storm calibrate` measures this machine's"
                .to_string(),
        );
    }
    let mut report = Report { rate: file.rate, ..Report::default() };
    let Some(estimate) = search(file, seed, work)? else { return Ok(Report { unmeasured: 1, ..report }) };
    report.scale = scale(file, estimate.capacity);
    let trials = trials(file, estimate.capacity);
    let outcomes = work.map("load", &trials, |trial| trial.run(file, seed));
    let mut points = Vec::new();
    for (trial, outcome) in trials.into_iter().zip(outcomes) {
        match outcome.transpose()? {
            Some(outcome) => points.push((trial, point(trial, &outcome, estimate.requests_per_operation))),
            None => report.unmeasured += 1,
        }
    }
    report.unmeasured += measure_latency(file, &mut points, seed, work)?;
    for condition in conditions(file) {
        let points = points.iter().filter(|(trial, _)| trial.condition == condition).map(|(_, point)| point.clone());
        report.curves.push(curve(file, condition, points.collect()));
    }
    if lowest_limit(file, |machine| machine.disk_bytes_per_second | machine.iops).is_some() {
        (work.progress)("compaction", 0, 1);
        let choice = own_choice(file, work)?;
        report.unmeasured += usize::from(choice.is_none());
        report.disk_capacity =
            choice.and_then(|choice| choice.utilisation).filter(|share| *share > 0.0).map(|share| file.rate / share);
    }
    report.set_limit(file);
    Ok(report)
}

fn scale(file: &WorkloadFile, rate: f64) -> u64 {
    ((rate / simulated_rate(file)).round() as u64).max(1)
}

/// `None` if the time ran out.
fn search(file: &WorkloadFile, seed: u64, work: &Work<'_>) -> Result<Option<Estimate>, String> {
    let mut offered = simulated_rate(file) / 8.0;
    let mut requests_per_operation = None;
    let mut capacity = 0.0_f64;
    for step in 0..SEARCH_STEPS_MAX {
        if !work.has_time() {
            return Ok(None);
        }
        (work.progress)("search", step, SEARCH_STEPS_MAX);
        let trial = Trial { condition: Condition::Healthy, offered, scale: scale(file, offered), is_short: false };
        let outcome = trial.run(file, seed)?;
        let is_plain = file.scenario.workload.target == stormglass_runner::scenario::WorkloadKind::Rows;
        let requests = *requests_per_operation.get_or_insert(if is_plain {
            1.0
        } else {
            (outcome.sent_per_second / offered).max(1.0)
        });
        let point = point(trial, &outcome, requests);
        capacity = capacity.max(point.goodput);
        if point.goodput >= 0.9 * offered {
            let busiest = point.utilisation.into_iter().fold(0.0, f64::max);
            offered *= (1.25 / busiest).clamp(1.4, 50.0);
        } else if capacity >= 0.5 * offered {
            return Ok(Some(Estimate { capacity, requests_per_operation: requests }));
        } else {
            // Far beyond its capacity, a cluster serves less than that.
            offered = (1.6 * capacity).max(offered / 4.0);
        }
        if !(2.0..RATE_MAX).contains(&offered) {
            break;
        }
    }
    Err(if offered < simulated_rate(file) {
        "the simulated cluster serves hardly any requests; check the machines' limits, and the latencies against cluster.timeout".to_string()
    } else {
        "no limit of the machines is reached at any load; set machines.cores and machines.link".to_string()
    })
}

/// Fewer than three nodes have no metadata quorum without one of them.
fn conditions(file: &WorkloadFile) -> Vec<Condition> {
    let mut conditions = vec![Condition::Healthy];
    if file.nodes() >= 3 && file.scenario.cluster.replication > 1 {
        conditions.extend([Condition::NodeDown, Condition::Rebuild]);
    }
    conditions.push(Condition::AfterPause);
    conditions
}

fn trials(file: &WorkloadFile, capacity: f64) -> Vec<Trial> {
    let mut loads: Vec<f64> = LOADS.iter().map(|share| share * capacity).collect();
    // The verdict is about the file's own load, so that is measured too, in place of a neighbour.
    if (0.02..1.0).contains(&(file.rate / capacity)) {
        loads.retain(|load| *load >= capacity || (load - file.rate).abs() > 0.05 * capacity);
        loads.insert(loads.partition_point(|load| *load < file.rate), file.rate);
    }
    let mut trials = Vec::new();
    for condition in conditions(file) {
        let loads = loads.iter().filter(|load| condition != Condition::AfterPause || **load <= capacity);
        trials.extend(loads.map(|&offered| Trial {
            condition,
            offered,
            scale: scale(file, capacity),
            is_short: false,
        }));
    }
    trials
}

fn point(trial: Trial, outcome: &Outcome, requests_per_operation: f64) -> Point {
    let share_min = if trial.condition == Condition::Rebuild { REBUILD_GOODPUT_SHARE_MIN } else { GOODPUT_SHARE_MIN };
    Point {
        offered: trial.offered,
        goodput: outcome.served_per_second / requests_per_operation,
        failed_share: outcome.failed_share,
        is_served: outcome.failed_share <= FAILED_SHARE_MAX
            && outcome.served_per_second >= share_min * outcome.sent_per_second,
        p99_micros: outcome.latency.map(|latency| latency.p99_micros),
        is_p99_a_bound: trial.scale > 1,
        utilisation: outcome.utilisation,
        rebuilding_share: outcome.rebuilding_share,
    }
}

/// Repeats the served loads at full speed. A rebuild is too short then. Returns how many runs the time limit left out.
fn measure_latency(
    file: &WorkloadFile,
    points: &mut [(Trial, Point)],
    seed: u64,
    work: &Work<'_>,
) -> Result<usize, String> {
    let is_repeated = |(trial, point): &&mut (Trial, Point)| {
        trial.scale > 1 && point.is_served && matches!(trial.condition, Condition::Healthy | Condition::NodeDown)
    };
    let repeated: Vec<&mut (Trial, Point)> = points.iter_mut().filter(is_repeated).collect();
    let outcomes =
        work.map("latency", &repeated, |(trial, _)| Trial { scale: 1, is_short: true, ..*trial }.run(file, seed));
    let mut unmeasured = 0;
    for ((_, point), outcome) in repeated.into_iter().zip(outcomes) {
        match outcome.transpose()? {
            Some(Outcome { latency: Some(latency), failed_share: ..=FAILED_SHARE_MAX, .. }) => {
                point.p99_micros = Some(latency.p99_micros);
                point.is_p99_a_bound = false;
            }
            Some(_) => {}
            None => unmeasured += 1,
        }
    }
    Ok(unmeasured)
}

fn curve(file: &WorkloadFile, condition: Condition, points: Vec<Point>) -> Curve {
    let peak = points.iter().max_by(|one, other| one.goodput.total_cmp(&other.goodput));
    let busiest = peak.and_then(|peak| {
        peak.utilisation.into_iter().zip(Meters::RESOURCES).max_by(|one, other| one.0.total_cmp(&other.0))
    });
    let p99_target = file.targets.p99_micros.filter(|_| matches!(condition, Condition::Healthy | Condition::NodeDown));
    let meets = |point: &&Point| {
        point.is_served && p99_target.is_none_or(|target| point.p99_micros.is_some_and(|p99| p99 <= target))
    };
    Curve {
        condition,
        capacity: peak.map_or(0.0, |peak| peak.goodput),
        bottleneck: busiest.filter(|(share, _)| *share >= SATURATED_MIN).map(|(_, resource)| resource),
        within_targets: points.iter().take_while(meets).last().map_or(0.0, |point| point.offered),
        points,
    }
}

impl Report {
    fn set_limit(&mut self, file: &WorkloadFile) {
        let counts = |curve: &&Curve| curve.condition == Condition::Healthy || !file.targets.tolerates.is_empty();
        let limits = self.curves.iter().filter(counts).map(|curve| (curve.within_targets, Some(curve.condition)));
        let disk = self.disk_capacity.map(|capacity| (capacity * file.targets.disk_utilisation, None));
        (self.sustainable, self.limited_by) =
            limits.chain(disk).min_by(|one, other| one.0.total_cmp(&other.0)).unwrap_or_default();
    }

    pub fn finding(&self) -> Finding {
        if self.unmeasured > 0 {
            Finding::Undecided
        } else if self.rate <= self.sustainable {
            Finding::Meets
        } else {
            Finding::Misses
        }
    }
}
