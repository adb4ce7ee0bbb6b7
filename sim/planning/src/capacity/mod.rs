//! How much load the machines carry: goodput and p99 against offered load, healthy and with faults.
//!
//! ```text
//!   the capacity in each condition ─▶ loads around it ─▶ their p99 at full speed ─┬─▶ the highest load that meets the targets
//!   the compaction model: what the disk sustains with all of the data ────────────╯
//! ```

mod accuracy;
mod advice;
pub(crate) mod machines;
mod outage;
pub(crate) mod saturation;
#[cfg(test)]
mod tests;
mod trial;

use reports::advice::Finding;
use serde::Serialize;

pub use self::outage::Condition;
use self::saturation::Saturation;
use self::trial::{Outcome, Trial};
use crate::compaction::{DiskLoad, disk_load};
use crate::file::WorkloadFile;
use crate::replication::certain_misses;
use crate::work::Work;

/// The offered loads, as shares of a condition's capacity.
const LOADS: [f64; 7] = [0.15, 0.35, 0.55, 0.7, 0.82, 0.94, 1.4];

/// Machines are not slowed so much that a load has fewer operations a second.
const SIMULATED_LOAD_MIN: f64 = 100.0;

/// A load is served if at most this share of its requests fail, and this share of it comes out again.
const FAILED_SHARE_MAX: f64 = 0.01;
const GOODPUT_SHARE_MIN: f64 = 0.95;

/// Replies come in bursts between the pages of a rebuild, so a window counts more or fewer of them.
const REBUILD_GOODPUT_SHARE_MIN: f64 = 0.85;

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
    /// The most operations a second in the workload's mix. `None` after a pause, where only the recovery counts.
    pub capacity: Option<f64>,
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
    /// `None` if the disk has no limits.
    pub disk: Option<DiskLimit>,
    /// Of the healthy cluster, or of its disks if that is lower.
    pub capacity: f64,
    /// The resource that is saturated then.
    pub bottleneck: Option<&'static str>,
    /// The highest load that meets every target.
    pub sustainable: f64,
    /// The condition that sets it; `None` if the disk does.
    pub limited_by: Option<Condition>,
    /// The targets that the file's replication and levels miss at any load.
    pub replication_misses: Vec<&'static str>,
    /// Whether the tables of the file's compaction exceed the target.
    pub lacks_space: bool,
    /// How many times slower the simulated machines were.
    pub scale: u64,
    /// The runs that the time limit left out.
    pub unmeasured: usize,
}

/// The loads that the disks allow, with compaction and reads.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct DiskLimit {
    /// The load that fills a disk on which compaction keeps up.
    pub capacity: f64,
    pub within_targets: f64,
}

/// Measures the healthy cluster, and with `has_faults` the other conditions too.
pub fn report(file: &WorkloadFile, seed: u64, has_faults: bool, work: &Work<'_>) -> Result<Report, String> {
    if file
        .lowest_limit(|machine| machine.link_bytes_per_second | machine.disk_bytes_per_second | machine.cores)
        .is_none()
    {
        return Err(
            "capacity needs the limits of the machines, as in `machines: { link: 125MB/s, disk: 250MB/s, cores: 4 }`; \
                    `storm calibrate` measures this machine's"
                .to_string(),
        );
    }
    let mut report = Report { rate: file.rate, replication_misses: certain_misses(file)?, ..Report::default() };
    let Some(disk_load) = disk_load(file, work)? else { return Ok(Report { unmeasured: 1, ..report }) };
    report.lacks_space = disk_load.lacks_space;
    report.disk = DiskLimit::of(file, &disk_load);
    let Some((file, healthy)) = healthy_capacity(file, &disk_load, seed, work)? else {
        return Ok(Report { unmeasured: 1, ..report });
    };
    let file = &file;
    report.scale = healthy.scale;

    let conditions = conditions(file, has_faults);
    let saturations = work.map("capacity", &conditions, |condition| match condition {
        Condition::Healthy | Condition::AfterPause => Ok(healthy),
        _ => saturation::measure(file, *condition, healthy.capacity() * expected_share(file, *condition), seed),
    });
    let mut measured = vec![(Condition::Healthy, healthy)];
    for (condition, saturation) in conditions.into_iter().zip(saturations).skip(1) {
        match saturation.transpose()? {
            Some(saturation) => measured.push((condition, saturation)),
            None => report.unmeasured += 1,
        }
    }

    let trials: Vec<Trial> =
        measured.iter().flat_map(|(condition, saturation)| report.trials(*condition, saturation, &healthy)).collect();
    let outcomes = work.map("load", &trials, |trial| trial.run(file, seed));
    let mut points = Vec::new();
    for (trial, outcome) in trials.into_iter().zip(outcomes) {
        match outcome.transpose()? {
            Some(outcome) => points.push((trial, point(trial, &outcome))),
            None => report.unmeasured += 1,
        }
    }
    report.unmeasured += measure_latency(file, &mut points, seed, work)?;
    for (condition, saturation) in measured {
        let points = points.iter().filter(|(trial, _)| trial.condition == condition).map(|(_, point)| point.clone());
        report.curves.push(curve(file, condition, &saturation, points.collect()));
    }
    report.set_limits(file);
    Ok(report)
}

/// Returns the file whose machines also pay for the bytes on their disks, and its capacity. `None` if the time ran out.
fn healthy_capacity(
    file: &WorkloadFile,
    disk_load: &DiskLoad,
    seed: u64,
    work: &Work<'_>,
) -> Result<Option<(WorkloadFile, Saturation)>, String> {
    let Some(found) = saturation::search(file, saturation::guess(file), seed, work)? else { return Ok(None) };
    let charged = machines::charge_for_disks(file, disk_load, found.kilobytes);
    if charged.scenario.load == file.scenario.load {
        return Ok(Some((charged, found)));
    }
    let expected = found.capacity().min(saturation::guess(&charged) * 2.0);
    Ok(saturation::search(&charged, expected, seed, work)?.map(|found| (charged, found)))
}

/// Fewer than three nodes have no metadata quorum without one of them.
fn conditions(file: &WorkloadFile, has_faults: bool) -> Vec<Condition> {
    let mut conditions = vec![Condition::Healthy];
    if has_faults && file.nodes() >= 3 && file.scenario.cluster.replication > 1 {
        conditions.extend([Condition::NodeDown, Condition::Rebuild]);
    }
    if has_faults {
        conditions.push(Condition::AfterPause);
    }
    conditions
}

/// Of the healthy capacity, if it is in proportion to the coordinators.
fn expected_share(file: &WorkloadFile, condition: Condition) -> f64 {
    f64::from(condition.coordinators(file)) / file.nodes() as f64
}

impl DiskLimit {
    fn of(file: &WorkloadFile, load: &DiskLoad) -> Option<Self> {
        let utilisation = load.utilisation.filter(|share| *share > 0.0)?;
        Some(Self {
            capacity: file.rate / utilisation,
            within_targets: file.rate / utilisation * file.targets.disk_utilisation,
        })
    }
}

fn point(trial: Trial, outcome: &Outcome) -> Point {
    let share_min = if trial.condition == Condition::Rebuild { REBUILD_GOODPUT_SHARE_MIN } else { GOODPUT_SHARE_MIN };
    Point {
        offered: trial.offered,
        goodput: outcome.served_per_second,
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
    let repeated = points.iter_mut().filter(is_repeated);
    let repeated: Vec<(Trial, &mut Point)> =
        repeated.map(|(trial, point)| (trial.at_full_speed(file), point)).collect();
    let outcomes = work.map("latency", &repeated, |(trial, _)| trial.run(file, seed));
    let mut unmeasured = 0;
    for ((trial, point), outcome) in repeated.into_iter().zip(outcomes) {
        let Some(outcome) = outcome.transpose()? else {
            unmeasured += 1;
            continue;
        };
        // Waits that do not depend on the machines, such as those for a hot key, only show at full speed.
        point.failed_share = point.failed_share.max(outcome.failed_share);
        point.is_served = point.failed_share <= FAILED_SHARE_MAX;
        point.p99_micros = outcome.latency.map(|latency| latency.p99_micros);
        point.is_p99_a_bound = trial.scale > 1;
    }
    Ok(unmeasured)
}

fn curve(file: &WorkloadFile, condition: Condition, saturation: &Saturation, points: Vec<Point>) -> Curve {
    let p99_target = file.targets.p99_micros.filter(|_| matches!(condition, Condition::Healthy | Condition::NodeDown));
    let meets = |point: &&Point| {
        point.is_served
            && point.offered <= saturation.capacity()
            && p99_target.is_none_or(|target| point.p99_micros.is_some_and(|p99| p99 <= target))
    };
    let saturation = (condition != Condition::AfterPause).then_some(saturation);
    Curve {
        condition,
        capacity: saturation.map(Saturation::capacity),
        bottleneck: saturation.and_then(Saturation::bottleneck),
        within_targets: points.iter().take_while(meets).last().map_or(0.0, |point| point.offered),
        points,
    }
}

impl Report {
    fn trials(&self, condition: Condition, saturation: &Saturation, healthy: &Saturation) -> Vec<Trial> {
        let saturation = if saturation.goodput > 0.0 { saturation } else { healthy };
        let capacity = saturation.capacity();
        let mut loads: Vec<f64> = LOADS.iter().map(|share| (share * capacity).round().max(1.0)).collect();
        loads.dedup();
        loads.retain(|load| condition != Condition::AfterPause || *load < capacity);
        // The verdict is about the file's own load, so that is measured too, in place of a neighbour.
        if self.rate < capacity {
            loads.retain(|load| (load - self.rate).abs() > 0.05 * capacity);
            loads.insert(loads.partition_point(|load| *load < self.rate), self.rate);
        }
        // If the disks allow less than any of these, it matters whether that load meets the other targets.
        if let Some(disk) = self.disk.filter(|disk| (1.0..loads[0]).contains(&disk.within_targets.ceil())) {
            loads.insert(0, disk.within_targets.ceil());
        }
        let trial = |offered: f64| {
            let scale = saturation.scale.min((offered / SIMULATED_LOAD_MIN) as u64).max(1);
            Trial { condition, offered, scale, is_short: false }
        };
        loads.into_iter().map(trial).collect()
    }

    fn set_limits(&mut self, file: &WorkloadFile) {
        let counts = |curve: &&Curve| curve.condition == Condition::Healthy || !file.targets.tolerates.is_empty();
        let limits = self.curves.iter().filter(counts).map(|curve| (curve.within_targets, Some(curve.condition)));
        let disk = self.disk.map(|disk| (disk.within_targets, None));
        (self.sustainable, self.limited_by) =
            limits.chain(disk).min_by(|one, other| one.0.total_cmp(&other.0)).unwrap_or_default();
        let healthy = self.curves.first().and_then(|curve| Some((curve.capacity?, curve.bottleneck)));
        let disk = self.disk.map(|disk| (disk.capacity, Some("disk")));
        (self.capacity, self.bottleneck) =
            healthy.into_iter().chain(disk).min_by(|one, other| one.0.total_cmp(&other.0)).unwrap_or_default();
    }

    pub fn finding(&self) -> Finding {
        if self.unmeasured > 0 {
            Finding::Undecided
        } else if self.rate <= self.sustainable && self.replication_misses.is_empty() && !self.lacks_space {
            Finding::Meets
        } else {
            Finding::Misses
        }
    }
}
