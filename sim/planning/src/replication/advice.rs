//! Words the comparison of replication factors and levels.
//! It decides nothing.

use reports::advice::{Advice, Finding, LINES_MAX, Plot, Section, duration};

use super::{Choice, Latency, Report, runs};
use crate::file::{Domain, WorkloadFile};
use crate::words::{percent, plural};

impl Report {
    pub fn advice(&self, file: &WorkloadFile, command: String) -> Advice {
        let steps = self.recommended.iter().flat_map(|place| {
            let Choice { replication, read, write, .. } = &self.choices[*place];
            let settings = format!("--replication {replication} \\\n--read {read} --write {write}");
            let name = &file.keyspace;
            [
                ("For a new keyspace:", format!("stormglass keyspace create {name} {settings}{}", file.kind_options)),
                ("For one that exists:", format!("stormglass keyspace alter {name} {settings}")),
            ]
        });
        let sections = [
            Some(self.comparison()),
            Some(self.costs(file)),
            self.staleness(file),
            Some(file.section()),
            Some(self.uncertainty(file)),
        ];
        Advice {
            title: format!("Replication for {}", file.scenario.name),
            finding: self.finding,
            recommendation: self.recommendation(file),
            steps: steps.map(|(place, code)| (place.to_string(), code)).collect(),
            sections: sections.into_iter().flatten().collect(),
            command,
        }
    }

    fn recommendation(&self, file: &WorkloadFile) -> String {
        if let Some(choice) = self.recommended.map(|place| &self.choices[place]) {
            let stale = match choice.staleness_at_target {
                Some(point) => format!(
                    "at most {} of reads are stale after {}",
                    percent(point.high),
                    duration(file.targets.stale_micros)
                ),
                None => "no read is stale".to_string(),
            };
            let survives = match (file.targets.tolerates.is_empty(), choice.guarantees.is_durable) {
                (true, _) => String::new(),
                (false, true) => format!(" It survives the loss of {}.", file.tolerated()),
                (false, false) => {
                    format!(" It survives the loss of {}, but may then lose recent writes.", file.tolerated())
                }
            };
            return format!("Use {}: {}, and {stale}.{survives}", setting(choice), latencies(choice));
        }
        let distance = |choice: &&Choice| (choice.misses.len(), choice.undecided.len(), choice.cost(file));
        let closest = self.choices.iter().min_by_key(distance).expect("the file's own setting is a choice");
        if self.finding == Finding::Undecided {
            let remedy = if self.unmeasured > 0 { "--time" } else { "--runs" };
            return format!(
                "No setting is shown to meet the targets. The closest is {}, but its samples are too few to judge its {}; raise {remedy}.",
                setting(closest),
                closest.undecided.join(" and ")
            );
        }
        format!(
            "No setting meets the targets. The closest is {}, which misses those for {}: {}.",
            setting(closest),
            closest.misses.join(" and "),
            latencies(closest)
        )
    }

    fn comparison(&self) -> Section {
        let row = |choice: &Choice| {
            let undecided = choice.undecided.iter().map(|target| format!("{target}?"));
            let misses: Vec<String> = choice.misses.iter().map(ToString::to_string).chain(undecided).collect();
            let misses = if misses.is_empty() { "nothing".to_string() } else { misses.join(", ") };
            vec![choice.quorums.to_string(), p99(choice.reads), p99(choice.writes), misses]
        };
        Section {
            heading: "Settings",
            paragraphs: vec![
                "Of those that miss nothing, fewer replicas win, then stronger guarantees, then the lower median latency. A target \
                 with a question mark has too few samples."
                    .to_string(),
            ],
            columns: vec!["replicas, read/write", "#read p99", "#write p99", "misses"],
            rows: self.choices.iter().map(row).collect(),
            ..Section::default()
        }
    }

    fn costs(&self, file: &WorkloadFile) -> Section {
        let interval = |latency: Option<Latency>| {
            latency.map_or("-".to_string(), |latency| {
                format!("{} to {}", duration(latency.p99_low_micros), duration(latency.p99_high_micros))
            })
        };
        let row = |choice: &Choice| {
            let stale = match choice.staleness_at_target {
                _ if choice.guarantees.is_fresh => "never".to_string(),
                Some(point) => format!("{} (at most {})", percent(point.stale_share), percent(point.high)),
                None => "possible".to_string(),
            };
            vec![
                choice.quorums.to_string(),
                choice.runs.to_string(),
                interval(choice.reads),
                interval(choice.writes),
                stale,
                choice.degraded_served_share.map_or("-".to_string(), percent),
                p99(choice.degraded),
                choice.lost_writes.map_or("-".to_string(), |lost| format!("{:.1}", lost as f64 / choice.runs as f64)),
            ]
        };
        let victims: Vec<String> = runs::victims(file).iter().map(ToString::to_string).collect();
        let mut paragraphs =
            vec!["The ranges are 95% confidence intervals. Stale reads are those at the target's age.".to_string()];
        if !victims.is_empty() {
            paragraphs.push(format!(
                "Each run stops {} for three seconds, and counts the requests through the other nodes.",
                victims.join(", ")
            ));
        }
        paragraphs.push(
            "The lost writes are those of a run in which one node is cut off for 300 ms, and then loses its disk."
                .to_string(),
        );
        Section {
            heading: "What each setting costs",
            paragraphs,
            columns: vec![
                "replicas, read/write",
                "#runs",
                "#read p99",
                "#write p99",
                "#stale reads",
                "#served while down",
                "#p99 while down",
                "#lost writes",
            ],
            rows: self.choices.iter().map(row).collect(),
            is_detail: true,
            ..Section::default()
        }
    }

    fn staleness(&self, file: &WorkloadFile) -> Option<Section> {
        let mut stale: Vec<&Choice> = self.choices.iter().filter(|choice| !choice.staleness.is_empty()).collect();
        stale.sort_by_key(|choice| (choice.replication, choice.finding()));
        let line = |choice: &&Choice| {
            let points =
                choice.staleness.iter().map(|point| (point.age_micros as f64 / 1e3, 100.0 * point.stale_share));
            (format!("{}/{}", choice.read, choice.write), points.collect())
        };
        let groups =
            stale.chunk_by(|one, other| one.replication == other.replication).flat_map(|group| group.chunks(LINES_MAX));
        let plot = |group: &[&Choice]| Plot {
            title: format!("Stale reads with {}, by read/write level", plural(group[0].replication, "replica")),
            axes: ("time since the write was acknowledged (ms)", "stale reads (%)"),
            lines: group.iter().map(line).collect(),
        };
        let plots: Vec<Plot> = groups.map(plot).collect();
        let text = format!(
            "The chance that a read through any node misses a write, in a healthy cluster of {} (Bailis and others, \
             \"Probabilistically Bounded Staleness\"). A partition or a slow replica makes reads stale for as long as it lasts. \
             Settings whose quorums always meet have no curve. Each point has at least {} reads.",
            plural(file.nodes(), "node"),
            super::staleness::POINT_READS_MIN
        );
        (!plots.is_empty()).then(|| Section {
            heading: "Staleness",
            paragraphs: vec![text],
            plots,
            is_detail: true,
            ..Section::default()
        })
    }

    fn uncertainty(&self, file: &WorkloadFile) -> Section {
        let mut notes = vec![
            format!(
                "Latencies are simulated at a light load of {} requests a second, half of them writes, with the file's network and disks. \
                 Each client is next to its coordinator, so add the round trip of yours. \
                 `storm report capacity` shows what load adds.",
                runs::rate(file)
            ),
            "Fresh reads, service and loss follow from the placement, for any one of the tolerated losses. They assume synchronised clocks."
                .to_string(),
        ];
        if let Some(choice) = self.recommended.map(|place| &self.choices[place])
            && let Some((_, slowest)) = choice.used(file).max_by_key(|(_, latency)| latency.p99_high_micros)
        {
            let is_near = file.targets.p99_micros.is_some_and(|target| slowest.p99_high_micros > target);
            notes.push(format!(
                "The higher p99 of the recommendation is between {} and {}, with 95% confidence.{}",
                duration(slowest.p99_low_micros),
                duration(slowest.p99_high_micros),
                if is_near { " That includes the target; raise --runs to narrow it." } else { "" }
            ));
        }
        if file
            .targets
            .tolerates
            .iter()
            .any(|(domain, count)| *domain == Domain::DataCentre && 2 * count >= file.data_centres())
        {
            notes.push("The loss of that many data centres may stop the metadata group, and with it changes of members and keyspaces.".to_string());
        }
        if file.scenario.cluster.durability != stormglass_runner::scenario::Durability::Always {
            notes.push(
                "The log is not synced before a reply, so a power loss on several nodes can lose writes at any level."
                    .to_string(),
            );
        }
        if self.unmeasured > 0 {
            notes.insert(0, format!("The time limit left out {}.", plural(self.unmeasured, "run")));
        }
        Section { heading: "Uncertainty", notes, ..Section::default() }
    }
}

fn setting(choice: &Choice) -> String {
    format!("{} with reads at {} and writes at {}", plural(choice.replication, "replica"), choice.read, choice.write)
}

fn latencies(choice: &Choice) -> String {
    if choice.runs == 0 {
        return "its latency was not measured".to_string();
    }
    format!("the p99 is {} for reads and {} for writes", p99(choice.reads), p99(choice.writes))
}

fn p99(latency: Option<Latency>) -> String {
    latency.map_or("-".to_string(), |latency| duration(latency.p99_micros))
}
