//! The workload file, which all three reports take. It is a scenario with `targets` in place of faults and expectations.
//!
//! ```yaml
//! cluster:  { nodes: 6, zones: { n1: eu/a, ... }, compaction: "leveled,fanout=8" }
//! machines: { link: 125MB/s, disk: 250MB/s, iops: 6000, cores: 4 }
//! workload: { from: trace.csv, rate: 20k/s, keys: { count: 100M, distribution: zipf }, value_bytes: 1kB }
//! targets:  { p99: 20ms, staleness: 0s, tolerates: { zones: 1 } }
//! ```
//!
//! The scenario's own validation reads every key that the two formats share.

mod describe;
mod machines;
mod read;
mod targets;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::path::Path;

use cluster::ring::Placement;
use engine::compaction::Strategy;
use stormglass_harness::runtime::Resources;
use stormglass_runner::scenario::{KeyDistribution, Scenario};

pub use self::machines::COST_NAMES;
pub use self::targets::{Domain, Targets};
use crate::skew;
use crate::source::{Format, Opened, Profile, Progress};

#[derive(Debug, Clone)]
pub struct WorkloadFile {
    /// The cluster, the machines and the requests. Its rate, duration and keys are placeholders, which each simulation replaces.
    /// Its machines have thousandths of cores, and costs in nanoseconds.
    pub scenario: Scenario,
    /// For each entry of `machines`, the CPU time for 1,000 bytes that are written to the log, and to tables.
    pub(crate) disk_kilobyte_nanos: Vec<[u64; 2]>,
    pub(crate) has_default_costs: bool,
    /// Whether the file sets the size of the memtable or of the engine's memory.
    pub(crate) has_memory_settings: bool,
    /// The name that commands use.
    pub keyspace: String,
    /// The options that give `stormglass keyspace create` its kind.
    pub kind_options: &'static str,
    /// Operations per second.
    pub rate: f64,
    pub keys: u64,
    pub key_bytes: u64,
    /// The share of each value that compression removes.
    pub compressible: f64,
    pub expires_micros: Option<u64>,
    pub strategy: Strategy,
    pub targets: Targets,
    /// What was assumed or left out.
    pub notes: Vec<String>,
}

impl WorkloadFile {
    /// Reads a workload file, YCSB properties or a trace. The error names the file, and the line if there is one.
    pub fn load(path: &Path, progress: Progress<'_>) -> Result<Self, String> {
        let name = path.display().to_string();
        let named = |why: String| format!("{name}: {why}");
        let opened = Opened::open(path).map_err(named)?;
        if opened.format != Format::Yaml {
            let profile = opened.profile(progress).map_err(named)?;
            return read::read(&name, "workload: { from: this }", &|_| Ok(profile.clone()));
        }
        let folder = path.parent().unwrap_or(Path::new(""));
        read::read(&name, &opened.text().map_err(named)?, &|source| Profile::load(&folder.join(source), progress))
    }

    /// Like [`Self::load`], for a text. `workload.from` is relative to the working directory.
    pub fn parse(name: &str, text: &str) -> Result<Self, String> {
        read::read(name, text, &|source| Profile::load(Path::new(source), &|_| {}))
    }

    /// The shares of reads, writes and deletes.
    pub fn shares(&self) -> [f64; 3] {
        let mix = self.scenario.workload.mix;
        let weights = [mix.read, mix.write, mix.delete].map(f64::from);
        weights.map(|weight| weight / weights.iter().sum::<f64>())
    }

    /// The mean size of a value.
    pub fn value_bytes(&self) -> f64 {
        let Scenario { workload, load, .. } = &self.scenario;
        let large = f64::from(load.large_ppm) / 1e6;
        let usual = f64::from(workload.value_bytes_least).midpoint(f64::from(workload.value_bytes_most));
        usual * (1.0 - large) + load.large_bytes as f64 * large
    }

    pub(crate) fn zipf_exponent(&self) -> f64 {
        match self.scenario.workload.distribution {
            KeyDistribution::Uniform => 0.0,
            KeyDistribution::Zipf { exponent_thousandths } => f64::from(exponent_thousandths) / 1_000.0,
        }
    }

    pub(crate) fn nodes(&self) -> usize {
        self.scenario.cluster.node_count.into()
    }

    pub(crate) fn placement(&self, replication: usize) -> Result<Placement, String> {
        let nodes: Vec<_> = self.scenario.cluster.nodes().collect();
        Placement::new(1, &nodes, replication, self.scenario.cluster.partition_count)
            .and_then(|placement| placement.in_zones(self.scenario.zones.clone()))
            .map_err(|error| error.to_string())
    }

    /// The share of the keys on the fullest node.
    pub(crate) fn largest_share(&self) -> Result<f64, String> {
        let cluster = &self.scenario.cluster;
        let placement = self.placement(cluster.replication.into())?;
        let most = cluster.nodes().map(|node| placement.held_by(node).count()).max().unwrap_or(0);
        Ok(most as f64 / placement.all().count() as f64)
    }

    /// The nodes for `times` the load. A new node relieves only its own zone, so all zones grow.
    pub(crate) fn nodes_for(&self, times: f64) -> usize {
        let zones = self.scenario.zones.values().collect::<BTreeSet<_>>().len().max(1) as f64;
        ((self.nodes() as f64 * times / zones).ceil() * zones) as usize
    }

    /// The lowest limit of any node; `None` if none has it.
    pub(crate) fn lowest_limit(&self, limit: fn(Resources) -> u64) -> Option<u64> {
        let limits = self.scenario.cluster.nodes().map(|node| limit(self.scenario.load.resources(node)));
        limits.filter(|limit| *limit > 0).min()
    }

    pub(crate) fn data_centres(&self) -> usize {
        self.scenario.cluster.nodes().map(|node| self.scenario.data_centre(node)).collect::<BTreeSet<_>>().len()
    }

    /// The scenario with at most `keys_max` keys. Two requests name the same key as often as in the workload, if so few keys allow it.
    pub(crate) fn with_few_keys(&self, keys_max: u64) -> Scenario {
        let mut scenario = self.scenario.clone();
        scenario.workload.key_count = self.keys.min(keys_max) as u32;
        if self.keys > keys_max {
            let exponent = skew::exponent_for(keys_max, skew::collision(self.keys, self.zipf_exponent()));
            scenario.workload.distribution = match (exponent * 1_000.0).round() as u32 {
                0 => KeyDistribution::Uniform,
                exponent_thousandths => KeyDistribution::Zipf { exponent_thousandths },
            };
        }
        scenario
    }
}

/// Adds faults, each a YAML map, to a scenario that has none.
pub(crate) fn with_faults(scenario: &Scenario, faults: &[String]) -> Result<Scenario, String> {
    // Only the faults are read back: scaled machines and rates may be beyond what a file can say.
    let mut frame = Scenario { load: Default::default(), ..scenario.clone() };
    frame.network.links.clear();
    let text = format!("{}faults: [{}]\n", frame.to_yaml(&[]), faults.join(", "));
    let parsed = Scenario::parse(&scenario.file, &text).map_err(|error| error.to_string())?;
    Ok(Scenario { faults: parsed.faults, ..scenario.clone() })
}
