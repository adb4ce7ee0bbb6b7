//! Which compaction strategy keeps a node's disk within the targets.
//!
//! ```text
//!   the node's share of keys and writes ─▶ the compaction model, for each strategy ─┬─▶ bytes and requests per second
//!   its share of reads ─▶ the cache ─▶ blocks from the disk ────────────────────────╯
//! ```

mod advice;
#[cfg(test)]
mod tests;

use cluster::coordinator::Level;
use engine::Options;
use engine::compaction::{LazyLeveled, Leveled, Strategy, Tiered};
use reports::advice::Finding;
use serde::Serialize;
use stormglass_tools::amplify::real::Measures;
use stormglass_tools::amplify::sustained::{Sustained, measure_compressed, sustained};
use stormglass_tools::amplify::{Distribution, Habits, Load, Workload};

use crate::file::WorkloadFile;
use crate::skew;
use crate::source::ROW_OVERHEAD_BYTES;
use crate::work::Work;

/// A record's header in the write-ahead log.
const LOG_OVERHEAD_BYTES: f64 = 40.0;

/// The size of a sequential request, as cloud disks count it.
const SEQUENTIAL_BYTES: f64 = 256.0 * 1024.0;

/// The overwrites fill at least so many memtables, so that small data reaches a steady state too.
const MEMTABLES_MIN: f64 = 200.0;

/// The most memtables that a node's data may fill.
const MEMTABLES_MAX: f64 = 100_000.0;

/// Tiered merges take whole runs, so fewer and larger tables give the same result sooner.
const RUN_TABLES_MAX: f64 = 64.0;

/// One strategy on one node.
#[derive(Debug, Clone, Serialize)]
pub struct Choice {
    /// As `compaction` in `node.yaml`.
    pub compaction: String,
    /// Bytes written to the disk over bytes of keys and values.
    pub write_amplification: f64,
    /// The largest size of the tables over that of the live data.
    pub space_amplification: f64,
    pub peak_bytes: u64,
    pub sorted_runs: f64,
    pub disk_reads_per_read: f64,
    pub bytes_per_second: f64,
    pub iops: f64,
    /// The larger of the shares of the disk's throughput and IOPS; `None` for a disk without limits.
    pub utilisation: Option<f64>,
    /// The targets that it misses.
    pub misses: Vec<&'static str>,
}

#[derive(Debug, Clone, Serialize)]
pub struct Report {
    pub finding: Finding,
    /// A position in `choices`.
    pub recommended: Option<usize>,
    /// The first is the file's own, unless the time limit left it out.
    pub choices: Vec<Choice>,
    /// The strategies that the time limit left out.
    pub unmeasured: usize,
    pub node: NodeLoad,
}

/// What the fullest node does, whatever its strategy.
#[derive(Debug, Clone, Serialize)]
pub struct NodeLoad {
    pub keys: u64,
    pub reads_per_second: f64,
    pub writes_per_second: f64,
    /// The size of compressed tables over that of plain ones.
    pub compression_ratio: f64,
    /// The lowest limits among the machines.
    pub disk_bytes_per_second: Option<u64>,
    pub iops: Option<u64>,
    pub cache_bytes: u64,
}

/// What the file's own strategy costs the disks.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct DiskLoad {
    /// To logs and to tables, for one operation, on all nodes together.
    pub(crate) written_bytes: [f64; 2],
    /// Whether a node's tables exceed the target.
    pub(crate) lacks_space: bool,
    /// At the file's rate; `None` for a disk without limits.
    pub(crate) utilisation: Option<f64>,
}

struct Model<'f> {
    file: &'f WorkloadFile,
    node: NodeLoad,
    workload: Workload,
    options: Options,
    measures: Measures,
}

/// Compares the file's strategy with the usual settings of each kind.
pub fn report(file: &WorkloadFile, work: &Work<'_>) -> Result<Report, String> {
    let model = Model::new(file)?;
    let strategies = strategies(&file.strategy);
    let choices = work.map("strategies", &strategies, |strategy| model.choice(strategy, work));
    let choices: Vec<Choice> = choices.into_iter().flatten().flatten().collect();
    let unmeasured = strategies.len() - choices.len();
    let own = strategy_text(&file.strategy);
    let meeting = choices.iter().enumerate().filter(|(_, choice)| choice.misses.is_empty());
    let recommended =
        meeting.min_by_key(|(_, choice)| (choice.compaction != own, choice.peak_bytes)).map(|(place, _)| place);
    let finding = match recommended {
        Some(_) => Finding::Meets,
        None if unmeasured > 0 => Finding::Undecided,
        None => Finding::Misses,
    };
    Ok(Report { finding, recommended, choices, unmeasured, node: model.node })
}

/// `None` if the time ran out.
pub(crate) fn disk_load(file: &WorkloadFile, work: &Work<'_>) -> Result<Option<DiskLoad>, String> {
    let has_limit =
        file.lowest_limit(|machine| machine.disk_bytes_per_second | machine.iops).or(file.targets.disk_bytes).is_some();
    if !has_limit && file.disk_kilobyte_nanos.iter().all(|nanos| *nanos == [0; 2]) {
        return Ok(Some(DiskLoad::default()));
    }
    (work.progress)("compaction", 0, 1);
    let model = Model::new(file)?;
    let Some(tree) = model.tree(&file.strategy, work) else { return Ok(None) };
    let utilisation = model.cost(&file.strategy, &tree).utilisation;
    let copies = (1.0 - file.shares()[0]) * f64::from(file.scenario.cluster.replication);
    Ok(Some(DiskLoad {
        written_bytes: [log_bytes(file), tree.written_bytes].map(|bytes| bytes * copies),
        lacks_space: file.targets.disk_bytes.is_some_and(|most| tree.year_peak_bytes > most),
        utilisation,
    }))
}

/// The key and the value of an average write or delete.
fn user_bytes(file: &WorkloadFile) -> f64 {
    let [_, writes, deletes] = file.shares();
    file.key_bytes as f64 + file.value_bytes() * if deletes > 0.0 { writes / (writes + deletes) } else { 1.0 }
}

/// What that adds to a replica's write-ahead log.
pub(crate) fn log_bytes(file: &WorkloadFile) -> f64 {
    user_bytes(file) + ROW_OVERHEAD_BYTES as f64 + LOG_OVERHEAD_BYTES
}

fn strategies(own: &Strategy) -> Vec<Strategy> {
    let table_bytes = own.table_bytes();
    let leveled =
        if let Strategy::Leveled(own) = own { own.clone() } else { Leveled { table_bytes, ..Leveled::default() } };
    let leveled = [4, 6, 10, 16].map(|fanout| Strategy::Leveled(Leveled { fanout, ..leveled.clone() }));
    let lazy = [2, 4, 8].map(|runs| Strategy::LazyLeveled(LazyLeveled { runs, table_bytes, ..LazyLeveled::default() }));
    let tiered = [2, 4, 8].map(|runs| Strategy::Tiered(Tiered { runs, table_bytes, ..Tiered::default() }));
    let others = leveled.into_iter().chain(lazy).chain(tiered).filter(|other| other != own);
    [own.clone()].into_iter().chain(others).collect()
}

/// A strategy as a node reads it, with its fan-out or runs, and the other fields that are not at their defaults.
fn strategy_text(strategy: &Strategy) -> String {
    let fields = serde_json::json!(strategy);
    let kind = fields["kind"].as_str().unwrap_or_default();
    let defaults = serde_json::json!(cluster::config::parse_compaction(kind).unwrap_or_default());
    let mut text = kind.replace('_', "-");
    for (name, value) in fields.as_object().into_iter().flatten() {
        if *value != defaults[name] || name == "fanout" || name == "runs" {
            let size = value.as_u64().filter(|_| name.ends_with("_bytes")).map(size_text);
            text += &format!(",{name}={}", size.unwrap_or_else(|| value.to_string()));
        }
    }
    text
}

/// An exact size, as a node reads it.
fn size_text(bytes: u64) -> String {
    if bytes.is_multiple_of(1_000_000) {
        format!("{}MB", bytes / 1_000_000)
    } else {
        stormglass_harness::yaml::units::bytes_text(bytes)
    }
}

impl<'f> Model<'f> {
    fn new(file: &'f WorkloadFile) -> Result<Self, String> {
        let cluster = &file.scenario.cluster;
        let held = file.largest_share()?;
        let [reads, writes, deletes] = file.shares();
        let writes_per_second = file.rate * (writes + deletes) * held;
        let exponent = file.zipf_exponent();
        let mut workload = Workload {
            keys: (file.keys as f64 * held).ceil() as u64,
            load: Load::Random,
            overwrites: 0,
            distribution: if exponent > 0.0 { Distribution::Zipf { exponent } } else { Distribution::Uniform },
            habits: Habits { deletes: if deletes > 0.0 { deletes / (writes + deletes) } else { 0.0 } },
            key_bytes: file.key_bytes.max(8) as usize,
            value_bytes: file.value_bytes() as usize + ROW_OVERHEAD_BYTES as usize,
            rate: (writes_per_second.round() as u64).max(1),
            lives_micros: file.expires_micros,
        };
        let options = Options { memtable_bytes: cluster.memtable_bytes as usize, ..Options::default() };
        let (measures, compression_ratio) = measure_compressed(&workload, &options, file.compressible)
            .map_err(|error| format!("cannot measure the engine: {error}"))?;
        if workload.keys as f64 / measures.keys_a_memtable > MEMTABLES_MAX {
            return Err(format!(
                "a node's data fills over {MEMTABLES_MAX} memtables, which is the model's limit; raise cluster.memtable_bytes or cluster.nodes"
            ));
        }
        let deletes = workload.habits.deletes;
        let puts_a_memtable = measures.versions_a_memtable.max(measures.keys_a_memtable);
        let writes_a_memtable = 1.0 / ((1.0 - deletes) / puts_a_memtable + deletes / measures.tombstones_a_memtable);
        workload.overwrites = (3 * workload.keys).max((MEMTABLES_MIN * writes_a_memtable) as u64);
        let memory_bytes = file.lowest_limit(|machine| machine.memory_bytes).unwrap_or(cluster.memory_bytes);
        let node = NodeLoad {
            keys: workload.keys,
            reads_per_second: file.rate * reads * replicas_read(file) as f64 / f64::from(cluster.replication) * held,
            writes_per_second,
            compression_ratio,
            disk_bytes_per_second: file.lowest_limit(|machine| machine.disk_bytes_per_second),
            iops: file.lowest_limit(|machine| machine.iops),
            cache_bytes: memory_bytes.saturating_sub(cluster.memtable_bytes),
        };
        Ok(Self { file, node, workload, options, measures })
    }

    fn choice(&self, strategy: &Strategy, work: &Work<'_>) -> Option<Choice> {
        Some(self.cost(strategy, &self.tree(strategy, work)?))
    }

    fn tree(&self, strategy: &Strategy, work: &Work<'_>) -> Option<Sustained> {
        let mut options = Options { strategy: strategy.clone(), ..self.options.clone() };
        if let Strategy::Tiered(Tiered { table_bytes, .. }) | Strategy::LazyLeveled(LazyLeveled { table_bytes, .. }) =
            &mut options.strategy
        {
            let data_bytes = self.workload.keys as f64 * self.measures.sizes.value_bytes;
            *table_bytes = (*table_bytes).max((data_bytes / RUN_TABLES_MAX) as u64);
        }
        let mut tree = sustained(&self.workload, &options, &self.measures, &|| work.has_time())?;
        // The model needs writes, but without any no old versions pile up.
        if self.node.writes_per_second == 0.0 {
            tree.year_peak_bytes = tree.live_bytes;
        }
        Some(tree)
    }

    fn cost(&self, strategy: &Strategy, tree: &Sustained) -> Choice {
        let node = &self.node;
        let written_bytes = log_bytes(self.file) + tree.written_bytes;
        // Compactions read through the operating system's cache, which only a machine's memory shows.
        let has_memory = self.file.lowest_limit(|machine| machine.memory_bytes).is_some();
        let read_bytes = if has_memory && tree.year_peak_bytes <= node.cache_bytes { 0.0 } else { tree.read_bytes };
        let sequential_bytes = node.writes_per_second * (written_bytes + read_bytes);
        let disk_reads_per_read = self.disk_reads_per_read(tree);
        let disk_reads = node.reads_per_second * disk_reads_per_read;
        let bytes_per_second = sequential_bytes + disk_reads * self.block_bytes();
        let iops = sequential_bytes / SEQUENTIAL_BYTES + disk_reads * (self.block_bytes() / SEQUENTIAL_BYTES).ceil();
        let throughput_share = node.disk_bytes_per_second.map(|limit| bytes_per_second / limit as f64);
        let iops_share = node.iops.map(|limit| iops / limit as f64);
        let targets = &self.file.targets;
        let misses = [
            (throughput_share.is_some_and(|share| share > targets.disk_utilisation), "throughput"),
            (iops_share.is_some_and(|share| share > targets.disk_utilisation), "IOPS"),
            (targets.disk_bytes.is_some_and(|most| tree.year_peak_bytes > most), "space"),
        ];
        Choice {
            compaction: strategy_text(strategy),
            write_amplification: written_bytes / user_bytes(self.file),
            space_amplification: tree.year_peak_bytes as f64 / tree.live_bytes.max(1) as f64,
            peak_bytes: tree.year_peak_bytes,
            sorted_runs: tree.runs,
            disk_reads_per_read,
            bytes_per_second,
            iops,
            utilisation: throughput_share.into_iter().chain(iops_share).reduce(f64::max),
            misses: misses.into_iter().filter(|(is_missed, _)| *is_missed).map(|(_, target)| target).collect(),
        }
    }

    /// A block holds at least one entry.
    fn block_bytes(&self) -> f64 {
        self.measures.sizes.value_bytes.max(self.options.block_bytes as f64)
    }

    /// The cache holds the filters first, and then the blocks of the hottest keys. Keys are hashed, so a hot key's neighbours are cold.
    fn disk_reads_per_read(&self, tree: &Sustained) -> f64 {
        let cache_bytes = self.node.cache_bytes as f64;
        let filter_bytes = tree.entries * f64::from(self.options.filter_millibits_per_key) / 8_000.0;
        let filter_misses = (1.0 - cache_bytes / filter_bytes.max(1.0)).max(0.0);
        let data_bytes = (cache_bytes - filter_bytes).max(0.0);
        let hottest = (data_bytes / self.block_bytes()) as u64;
        let hot_share = skew::share_of_hottest(hottest, self.node.keys, self.file.zipf_exponent());
        let cached_share = data_bytes / tree.live_bytes.max(1) as f64;
        tree.hit_blocks * (1.0 - hot_share.max(cached_share)).max(0.0) + tree.runs * filter_misses
    }
}

/// How many replicas a read asks.
fn replicas_read(file: &WorkloadFile) -> usize {
    let replication = usize::from(file.scenario.cluster.replication);
    let level = file.scenario.workload.consistency.read;
    let counted = if level == Level::LocalQuorum { replication.div_ceil(file.data_centres()) } else { replication };
    level.required(counted).unwrap_or(counted)
}
