//! Words the comparison of compaction strategies.
//! It decides nothing.

use reports::advice::{Advice, Finding, Plot, Section, bytes};
use stormglass_runner::scenario::WorkloadKind;

use super::{Choice, Report, size_text, strategy_text};
use crate::file::WorkloadFile;
use crate::words::{percent, rounded};

impl Report {
    pub fn advice(&self, file: &WorkloadFile, command: String) -> Advice {
        let steps = self.recommended.iter().map(|place| {
            let mut settings = format!("compaction: {}", self.choices[*place].compaction);
            // Defaults are left out, because they would replace sizes that the file does not know of.
            if file.has_memory_settings {
                let cluster = &file.scenario.cluster;
                let sizes = [cluster.memtable_bytes, cluster.memory_bytes.max(cluster.memtable_bytes)];
                let [memtable, memory] = sizes.map(size_text);
                settings += &format!("\nmemtable_bytes: {memtable}\nmemory_bytes: {memory}");
            }
            (
                "Each node's configuration needs this. If that is a change, restart the nodes one at a time:"
                    .to_string(),
                settings,
            )
        });
        Advice {
            title: format!("Compaction for {}", file.scenario.name),
            finding: self.finding,
            recommendation: self.recommendation(file),
            steps: steps.collect(),
            sections: vec![self.comparison(), self.costs(), file.section(), self.uncertainty(file)],
            command,
        }
    }

    fn recommendation(&self, file: &WorkloadFile) -> String {
        if let Some(choice) = self.recommended.map(|place| &self.choices[place]) {
            let (verb, why) = if choice.compaction == strategy_text(&file.strategy) {
                ("Keep", "")
            } else {
                ("Use", ", which needs the least space of those that fit")
            };
            return format!("{verb} {}{why}: {}.", choice.compaction, needs(choice));
        }
        if self.finding == Finding::Undecided {
            return "The time ran out before a strategy that meets the targets was found; raise --time.".to_string();
        }
        let targets = &file.targets;
        let excess = |choice: &Choice| {
            let space = targets.disk_bytes.map_or(0.0, |most| choice.peak_bytes as f64 / most as f64);
            space.max(choice.utilisation.unwrap_or(0.0) / targets.disk_utilisation)
        };
        let closest = self.choices.iter().min_by(|one, other| excess(one).total_cmp(&excess(other)));
        let closest = closest.expect("a report that misses has measured every strategy");
        format!(
            "No strategy meets the targets. The closest is {}, which exceeds the disk's {}: {}. Use better disks, or about {} nodes.",
            closest.compaction,
            closest.misses.join(" and "),
            needs(closest),
            file.nodes_for(excess(closest))
        )
    }

    fn comparison(&self) -> Section {
        let row = |choice: &Choice| {
            vec![
                choice.compaction.clone(),
                format!("{}/s", bytes(choice.bytes_per_second)),
                rounded(choice.iops.ceil()),
                choice.utilisation.map_or("-".to_string(), percent),
                bytes(choice.peak_bytes as f64),
                if choice.misses.is_empty() { "nothing".to_string() } else { choice.misses.join(", ") },
            ]
        };
        let node = &self.node;
        let mut paragraphs = vec![format!(
            "The fullest node holds {} keys, and takes {} writes and {} reads a second.",
            rounded(node.keys as f64),
            rounded(node.writes_per_second),
            rounded(node.reads_per_second)
        )];
        if node.iops.or(node.disk_bytes_per_second).is_none() {
            paragraphs.push("The file sets no machines.disk or machines.iops, so any load fits the disk.".to_string());
        }
        Section {
            heading: "The disk of one node",
            paragraphs,
            columns: vec!["compaction", "#throughput", "#IOPS", "#busy", "#tables", "misses"],
            rows: self.choices.iter().map(row).collect(),
            ..Section::default()
        }
    }

    fn costs(&self) -> Section {
        let row = |choice: &Choice| {
            let figures = [choice.write_amplification, choice.space_amplification, choice.disk_reads_per_read];
            let figures = figures.into_iter().map(|figure| format!("{figure:.2}"));
            [choice.compaction.clone()]
                .into_iter()
                .chain(figures)
                .chain([format!("{:.1}", choice.sorted_runs)])
                .collect()
        };
        let line = |kind: &str| {
            let choices = self.choices.iter().filter(|choice| choice.compaction.starts_with(kind));
            let mut points: Vec<_> =
                choices.map(|choice| (choice.write_amplification, choice.space_amplification)).collect();
            points.sort_by(|one, other| one.0.total_cmp(&other.0));
            (kind.to_string(), points)
        };
        Section {
            heading: "Amplification",
            paragraphs: vec![format!(
                "Write amplification includes the log. Space amplification is the peak size of the tables over the live data. \
                 Compression leaves {} of a table. The caches of the engine and the operating system have {}.",
                percent(self.node.compression_ratio),
                bytes(self.node.cache_bytes as f64)
            )],
            plots: vec![Plot {
                title: "Fewer bytes written cost more space".to_string(),
                axes: ("write amplification", "space amplification"),
                lines: ["leveled", "lazy-leveled", "tiered"].map(line).to_vec(),
            }],
            columns: vec!["compaction", "#write", "#space", "#disk reads per read", "#sorted runs"],
            rows: self.choices.iter().map(row).collect(),
            is_detail: true,
            ..Section::default()
        }
    }

    fn uncertainty(&self, file: &WorkloadFile) -> Section {
        let mut notes = [
            "Writes and space come from the engine's own compaction picker, once the data has stopped growing. \
             `storm amplify --against engine` measures that model's error. A running compaction needs more space for its output.",
            "Tiered compaction keeps old versions in each level that it reaches, so its space is the peak within a year of writes.",
            "Disk reads are an estimate that has not been compared with the engine. It assumes that the hottest keys stay cached.",
            "IOPS count sequential I/O in requests of 256 KiB. They leave out the log's syncs, which group commit makes as rare \
             as the disk requires.",
            "Latency, staleness and faults are not judged here: see `storm report cap` and `storm report capacity`.",
        ]
        .map(String::from)
        .to_vec();
        if file.scenario.workload.target != WorkloadKind::Rows {
            notes.push("Each write counts as one row. Consensus, siblings and indexes write more.".to_string());
        }
        if file.nodes() > usize::from(file.scenario.cluster.replication) {
            notes.push(
                "The placement is that of a new cluster. `stormglass cluster rebalance` may relieve its fullest node."
                    .to_string(),
            );
        }
        if self.unmeasured > 0 {
            notes.insert(0, format!("The time limit left out {} of the strategies.", self.unmeasured));
        }
        Section { heading: "Uncertainty", notes, ..Section::default() }
    }
}

fn needs(choice: &Choice) -> String {
    let busy = choice.utilisation.map(|share| format!(", and its disk is {} busy", percent(share))).unwrap_or_default();
    format!(
        "each node needs {}/s, {} IOPS and {} of space{busy}",
        bytes(choice.bytes_per_second),
        rounded(choice.iops.ceil()),
        bytes(choice.peak_bytes as f64)
    )
}
