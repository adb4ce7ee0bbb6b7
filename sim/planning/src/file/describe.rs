//! States a workload file in words, for the pages of all reports.
//! It shows the values that were used, including defaults.

use reports::advice::{Section, bytes, duration};
use stormglass_harness::load::MachinePlan;
use stormglass_runner::scenario::Latency;

use super::{COST_NAMES, WorkloadFile};
use crate::words::{percent, period, plural, size};

impl WorkloadFile {
    pub(crate) fn section(&self) -> Section {
        let machines: Vec<String> = self
            .scenario
            .load
            .machines
            .iter()
            .zip(&self.disk_kilobyte_nanos)
            .map(|(plan, nanos)| machine(plan, *nanos))
            .collect();
        let facts = vec![
            ("requests", self.requests()),
            ("data", self.data()),
            ("cluster", self.cluster()),
            ("machines", if machines.is_empty() { "unlimited".to_string() } else { machines.join("; ") }),
            ("latencies", self.latencies()),
            ("targets", self.targets_text()),
        ];
        Section { heading: "Workload", facts, notes: self.notes.clone(), ..Section::default() }
    }

    fn requests(&self) -> String {
        let kinds = self.shares().into_iter().zip(["reads", "writes", "deletes"]).filter(|(share, _)| *share > 0.0);
        let kinds: Vec<String> = kinds.map(|(share, name)| format!("{} {name}", percent(share))).collect();
        format!("{} a second: {}", reports::count(self.rate as u64), kinds.join(", "))
    }

    fn data(&self) -> String {
        let exponent = self.zipf_exponent();
        let skew = if exponent > 0.0 { format!("zipf {exponent}") } else { "uniform".to_string() };
        let mut text = format!(
            "{} keys of {} bytes ({skew}); values of {}, {} compressible",
            reports::count(self.keys),
            self.key_bytes,
            bytes(self.value_bytes()),
            percent(self.compressible)
        );
        if let Some(micros) = self.expires_micros {
            text += &format!(", which expire after {}", period(micros));
        }
        text
    }

    fn cluster(&self) -> String {
        let levels = self.scenario.workload.consistency;
        format!(
            "{} in {}; replication {}, reads at {}, writes at {}",
            plural(self.nodes(), "node"),
            plural(self.data_centres(), "data centre"),
            self.scenario.cluster.replication,
            levels.read,
            levels.write
        )
    }

    fn latencies(&self) -> String {
        let text =
            |latency: Latency| format!("{} (p99 {})", duration(latency.median_micros), duration(latency.p99_micros));
        let network = &self.scenario.network;
        let slowest = network.links.iter().filter_map(|link| link.latency).max_by_key(|latency| latency.median_micros);
        let slowest = slowest.map(|latency| format!(", slowest link {}", text(latency))).unwrap_or_default();
        format!("network {}{slowest}, sync {}", text(network.latency), text(self.scenario.disk.latency))
    }

    /// As in `1 node or 1 zone`.
    pub(crate) fn tolerated(&self) -> String {
        let losses: Vec<String> =
            self.targets.tolerates.iter().map(|(domain, count)| plural(*count, domain.noun())).collect();
        losses.join(" or ")
    }

    fn targets_text(&self) -> String {
        let targets = &self.targets;
        let mut parts: Vec<String> =
            targets.p99_micros.iter().map(|micros| format!("p99 within {}", duration(*micros))).collect();
        parts.push(match targets.stale_micros {
            0 => "no stale reads".to_string(),
            micros => {
                format!("at most {} of reads stale {} after a write", percent(targets.stale_share), duration(micros))
            }
        });
        if !targets.tolerates.is_empty() {
            let loss =
                if targets.may_lose_recent_writes { "all but recent writes" } else { "every acknowledged write" };
            parts.push(format!("service and {loss} survive the loss of {}", self.tolerated()));
        }
        parts.push(format!("disks at most {} busy", percent(targets.disk_utilisation)));
        parts.extend(targets.disk_bytes.map(|most| format!("at most {} of tables on a node", size(most))));
        parts.join("; ")
    }
}

fn machine(plan: &MachinePlan, [log_nanos, table_nanos]: [u64; 2]) -> String {
    let resources = plan.resources;
    let nanos = [
        resources.poll_micros,
        resources.message_micros,
        resources.kilobyte_micros,
        resources.engine_call_micros,
        log_nanos,
        table_nanos,
    ];
    let cost = |(name, nanos): (&&str, u64)| format!("{} {} µs", name.replace('_', " "), nanos as f64 / 1e3);
    let costs: Vec<String> = COST_NAMES.iter().zip(nanos).filter(|(_, nanos)| *nanos > 0).map(cost).collect();
    let cores = format!("{} core{}", resources.cores as f64 / 1e3, if resources.cores == 1_000 { "" } else { "s" });
    let limits = [
        (resources.link_bytes_per_second, format!("link {}/s", bytes(resources.link_bytes_per_second as f64))),
        (resources.disk_bytes_per_second, format!("disk {}/s", bytes(resources.disk_bytes_per_second as f64))),
        (resources.iops, format!("{} IOPS", reports::count(resources.iops))),
        (resources.memory_bytes, format!("memory {}", size(resources.memory_bytes))),
        (resources.cores, format!("{cores} ({})", costs.join(", "))),
    ];
    let limits: Vec<String> = limits.into_iter().filter(|(limit, _)| *limit > 0).map(|(_, text)| text).collect();
    let limits = if limits.is_empty() { "unlimited".to_string() } else { limits.join(", ") };
    let nodes: Vec<String> = plan.nodes.iter().map(ToString::to_string).collect();
    if nodes.is_empty() { limits } else { format!("{}: {limits}", nodes.join(" ")) }
}
