//! Words the capacity of a cluster.
//! It decides nothing.

use std::collections::BTreeMap;

use reports::advice::{Advice, Finding, Plot, Section, duration};
use stormglass_harness::runtime::Meters;
use stormglass_runner::scenario::WorkloadKind;

use super::outage::{PAUSE_MICROS, RECOVERY_MICROS, retries};
use super::{Condition, Curve, Point, Report, accuracy};
use crate::file::WorkloadFile;
use crate::words::{percent, plural, rounded};

const OFFERED: &str = "offered load (operations per second)";

/// The most commands that a recommendation lists.
const ADDED_NODES_MAX: usize = 12;

impl Condition {
    fn name(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::NodeDown => "a node down",
            Self::Rebuild => "during a rebuild",
            Self::AfterPause => "after a pause",
        }
    }
}

impl Report {
    pub fn advice(&self, file: &WorkloadFile, command: String) -> Advice {
        let mut sections = vec![file.section(), self.uncertainty(file), accuracy::section()];
        if !self.curves.is_empty() {
            sections.splice(..0, [self.limits(file), self.plots()]);
            sections.push(self.points());
        }
        Advice {
            title: format!("Capacity for {}", file.scenario.name),
            finding: self.finding(),
            recommendation: self.recommendation(file),
            steps: self.steps(file),
            sections,
            command,
        }
    }

    /// If capacity grows in proportion to the nodes. `None` if no load meets the targets.
    fn nodes_needed(&self, file: &WorkloadFile) -> Option<usize> {
        (self.sustainable > 0.0).then(|| file.nodes_for(self.rate / self.sustainable))
    }

    /// What has to change before the load matters.
    fn wrong_setting(&self) -> Option<String> {
        if !self.replication_misses.is_empty() {
            return Some(format!(
                "Change the replication or the levels first, with `storm report cap`: the file's miss the targets for {} at any load.",
                self.replication_misses.join(" and ")
            ));
        }
        let space = "Make room first, with `storm report amplification`: a node's tables exceed the target for space.";
        self.lacks_space.then(|| space.to_string())
    }

    fn recommendation(&self, file: &WorkloadFile) -> String {
        if self.finding() == Finding::Undecided {
            return "The time ran out before every load was measured; raise --time.".to_string();
        }
        let capacity = rounded(self.capacity);
        let saturates = match self.bottleneck {
            Some(resource) => format!("The {resource} saturates first, at {capacity} a second."),
            None => format!("Goodput peaks at {capacity} a second, before any resource saturates."),
        };
        let unless = if self.curves.len() == 1 { " while all are healthy" } else { "" };
        let rate = rounded(self.rate);
        let sustainable = rounded(self.sustainable);
        let nodes = plural(file.nodes(), "node");
        if let Some(wrong) = self.wrong_setting() {
            return format!(
                "{wrong} The other targets allow {sustainable} operations a second, and the workload has {rate}. {saturates}"
            );
        }
        let cause = match self.limited_by {
            None => "once compaction and reads load the disks",
            Some(Condition::Healthy) => "even when healthy",
            Some(Condition::NodeDown) => "with a node down",
            Some(condition) => condition.name(),
        };
        match self.nodes_needed(file) {
            _ if self.finding() == Finding::Meets => format!(
                "Keep {nodes}: the workload's {rate} operations a second meet the targets{unless}, as does any load up to \
                 {sustainable}. {saturates}"
            ),
            Some(needed) => format!(
                "Grow to about {needed} nodes: the workload's {rate} operations a second miss the targets {cause}, and the limit for \
                 {nodes} is {sustainable}. {saturates}"
            ),
            None => format!(
                "No measured load meets the targets {cause}: {}. More nodes may not help; `storm report cap` compares other levels. \
                 {saturates}",
                self.lowest_miss(file)
            ),
        }
    }

    /// What is wrong with the lowest load of the condition that sets the limit.
    fn lowest_miss(&self, file: &WorkloadFile) -> String {
        let curve = self.curves.iter().find(|curve| Some(curve.condition) == self.limited_by);
        let Some(point) = curve.and_then(|curve| curve.points.first()) else { return "the disks are full".to_string() };
        let offered = rounded(point.offered);
        match point.p99_micros.zip(file.targets.p99_micros) {
            Some((p99, target)) if point.is_served && p99 > target => {
                format!("at {offered} a second, the p99 is {}", duration(p99))
            }
            _ if point.failed_share > 0.0 => format!("at {offered} a second, {} fail", percent(point.failed_share)),
            _ => format!("even at {offered} a second, the cluster falls behind"),
        }
    }

    fn steps(&self, file: &WorkloadFile) -> Vec<(String, String)> {
        match (self.finding(), self.nodes_needed(file)) {
            (Finding::Meets, _) => confirmation(file),
            (Finding::Misses, Some(needed)) if self.wrong_setting().is_none() => {
                let added = (file.nodes() + 1..=needed).take(ADDED_NODES_MAX);
                let mut zones = BTreeMap::<&String, usize>::new();
                for zone in file.scenario.zones.values() {
                    *zones.entry(zone).or_default() += 1;
                }
                let and_zones = if zones.is_empty() { "" } else { " and these zones" };
                // Each new node joins the smallest zone.
                let add = |node: usize| {
                    let zone = zones.iter_mut().min_by_key(|(_, nodes)| **nodes).map(|(zone, nodes)| {
                        *nodes += 1;
                        format!(" --zone {}", reports::shell_word(zone))
                    });
                    format!("stormglass cluster add n{node} HOST:PORT{}", zone.unwrap_or_default())
                };
                let commands: Vec<String> = added.map(add).collect();
                let rest = if needed - file.nodes() > ADDED_NODES_MAX { ", and so on" } else { "" };
                let first = if self.limited_by.is_none() {
                    "Another compaction may suffice: see `storm report amplification`. If not, run"
                } else {
                    "Run"
                };
                let place = format!(
                    "{first} this report again with `nodes: {needed}`{and_zones}. Then start the new nodes, and add them{rest}:"
                );
                vec![(place, commands.join("\n") + "\nstormglass cluster rebalance")]
            }
            _ => Vec::new(),
        }
    }

    fn limits(&self, file: &WorkloadFile) -> Section {
        let row = |curve: &Curve| {
            vec![
                curve.condition.name().to_string(),
                rounded(curve.within_targets),
                curve.capacity.map_or("-".to_string(), rounded),
                curve.bottleneck.unwrap_or("-").to_string(),
            ]
        };
        let mut rows: Vec<Vec<String>> = self.curves.iter().filter(|curve| !curve.points.is_empty()).map(row).collect();
        if let Some(disk) = self.disk {
            let figures = [disk.within_targets, disk.capacity].map(rounded);
            rows.push([&["compaction and reads".to_string()], &figures[..], &["disk".to_string()]].concat());
        }
        let pause = format!(
            "A load recovers from a pause if it is served again {} s after one node stood still for {} s, with clients that retry up to {}.",
            RECOVERY_MICROS / 1_000_000,
            PAUSE_MICROS / 1_000_000,
            plural(retries(file) as usize, "time")
        );
        let targets = "A load is within the targets if 99% of it is served, with the target's p99 when healthy and with a node down.";
        let capacity = "The capacity is the load that fills the busiest resource, in the workload's mix.";
        let faults = if self.curves.len() == 1 { "No fault was measured.".to_string() } else { pause };
        Section {
            heading: "Operations per second",
            columns: vec!["condition", "#within targets", "#capacity", "saturated"],
            rows,
            notes: vec![targets.to_string(), capacity.to_string(), faults],
            ..Section::default()
        }
    }

    fn plots(&self) -> Section {
        let line = |curve: &Curve, value: &dyn Fn(&Point) -> Option<f64>| -> Vec<(f64, f64)> {
            curve.points.iter().filter_map(|point| Some((point.offered, value(point)?))).collect()
        };
        let lines = |value: &dyn Fn(&Point) -> Option<f64>| {
            let lines = self.curves.iter().map(|curve| (curve.condition.name().to_string(), line(curve, value)));
            lines.filter(|(_, points)| !points.is_empty()).collect()
        };
        let p99 = |point: &Point, is_a_bound: bool| {
            point
                .p99_micros
                .filter(|_| point.is_served && point.is_p99_a_bound == is_a_bound)
                .map(|micros| micros as f64 / 1e3)
        };
        let resources = Meters::RESOURCES.iter().enumerate().map(|(resource, name)| {
            (name.to_string(), line(&self.curves[0], &|point| Some(100.0 * point.utilisation[resource])))
        });
        let mut plots = vec![
            Plot {
                title: "Goodput".to_string(),
                axes: (OFFERED, "served per second"),
                lines: lines(&|point| Some(point.goodput)),
            },
            Plot {
                title: "p99 latency of the loads that are served".to_string(),
                axes: (OFFERED, "p99 (ms)"),
                lines: lines(&|point| p99(point, false)),
            },
            Plot {
                title: "Upper bounds of the p99, where only slower machines were simulated".to_string(),
                axes: (OFFERED, "p99 at most (ms)"),
                lines: lines(&|point| p99(point, true)),
            },
            Plot {
                title: "The busiest node of the healthy cluster".to_string(),
                axes: (OFFERED, "busy (%)"),
                lines: resources.collect(),
            },
        ];
        plots.retain(|plot| plot.lines.iter().any(|(_, points)| !points.is_empty()));
        let mut paragraphs = vec![
            "Beyond its capacity a cluster refuses costly operations first, so that goodput has another mix."
                .to_string(),
        ];
        if let Some(disk) = self.disk.filter(|_| self.bottleneck == Some("disk")) {
            paragraphs.push(format!(
                "Here the disks only write the log. With compaction and reads, they are full at {} a second.",
                rounded(disk.capacity)
            ));
        }
        Section { heading: "Against offered load", paragraphs, plots, is_detail: true, ..Section::default() }
    }

    fn points(&self) -> Section {
        let mut rows = Vec::new();
        for curve in &self.curves {
            for point in &curve.points {
                let bound = if point.is_p99_a_bound { "≤ " } else { "" };
                let p99 = point.p99_micros.map_or("-".to_string(), |micros| format!("{bound}{}", duration(micros)));
                let first = [
                    curve.condition.name().to_string(),
                    rounded(point.offered),
                    rounded(point.goodput),
                    percent(point.failed_share),
                    p99,
                ];
                rows.push(first.into_iter().chain(point.utilisation.map(percent)).collect());
            }
        }
        Section {
            heading: "Every measurement",
            columns: vec!["condition", "#offered", "#goodput", "#failed", "#p99", "#link", "#disk", "#CPU"],
            rows,
            is_detail: true,
            ..Section::default()
        }
    }

    fn uncertainty(&self, file: &WorkloadFile) -> Section {
        let mut notes = vec![accuracy::sentence()];
        if self.bottleneck == Some("disk") {
            notes.push(
                "The disk's capacity assumes that compaction keeps up. If the writes in flight are as large as a memtable, it falls \
                 behind and merges more at a time, so real nodes may serve more, with higher latency."
                    .to_string(),
            );
        }
        if file.has_default_costs {
            notes.push(
                "The CPU costs are defaults, which describe no real machine; `storm calibrate` measures them."
                    .to_string(),
            );
        }
        if file.lowest_limit(|machine| machine.cores).is_some_and(|millicores| millicores > 1_000) {
            notes.push("Cores count as if a node used them all without contention.".to_string());
        }
        notes.extend([
            "Loads are measured in steps of up to a fifth of the capacity, once each, so a limit may be up to a step higher.".to_string(),
            "The simulated data fits in memory. Compaction and reads from the disk come from the model of `storm report \
             amplification`, and add no latency here."
                .to_string(),
        ]);
        if self.scale > 1 {
            notes.push(format!(
                "Goodput is simulated on machines {} times slower, and scaled up. The p99 of a served load comes from a short run at \
                 full speed, except where it is marked as a bound. Slower machines also wait longer behind the pages of a \
                 rebuild, which understates that limit.",
                self.scale
            ));
        }
        if crate::replication::victims(file).len() > 1 {
            notes.push(format!("Only one node fails here. The loss of {} may leave less.", file.tolerated()));
        }
        if file.targets.stale_micros > 0 {
            notes.push("Staleness is not judged here: see `storm report cap`.".to_string());
        }
        let rebuild =
            self.curves.iter().filter(|curve| curve.condition == Condition::Rebuild).flat_map(|curve| &curve.points);
        if let Some(share) = rebuild.map(|point| point.rebuilding_share).reduce(f64::min).filter(|share| *share < 0.8) {
            notes.push(format!(
                "At some loads the rebuild lasted for only {} of the measurement, so a long one may cost more.",
                percent(share)
            ));
        }
        if self.unmeasured > 0 {
            notes.insert(0, "The time limit left out some runs, so the limits may be wrong.".to_string());
        }
        Section { heading: "Uncertainty", notes, ..Section::default() }
    }
}

/// The commands that offer the workload to a real cluster, as nearly as `stormglass bench` can.
fn confirmation(file: &WorkloadFile) -> Vec<(String, String)> {
    let workload = &file.scenario.workload;
    let levels = workload.consistency;
    let [reads, ..] = file.shares();
    let (keys, level, caveat) = if workload.target == WorkloadKind::Carts {
        ("--keys 0".to_string(), levels.write, "With siblings, this only writes new keys")
    } else {
        let keys = format!("--reads {:.0} --keys {}", 100.0 * reads, file.keys);
        let level = if reads > 0.5 { levels.read } else { levels.write };
        (keys, level, "This uses one level, and reads find only the keys that it has written")
    };
    let create = format!(
        "stormglass keyspace create trial --replication {}{}",
        file.scenario.cluster.replication, file.kind_options
    );
    let bench = format!(
        "stormglass bench --keyspace trial --pool --clients 256 --time 30s \\\n--rate {} {keys} \\\n--value-bytes {:.0} --consistency {level}",
        file.rate,
        file.value_bytes()
    );
    vec![
        ("To confirm it, create a keyspace on a test cluster:".to_string(), create),
        (format!("Then offer the load. {caveat}:"), bench),
    ]
}
