//! `storm calibrate`: measures this machine's CPU costs and sync latency, for a workload file.
//!
//! ```text
//!   three nodes on loopback ◀─ stormglass bench ─▶ their CPU time for each operation ─▶ stormglass_planning::calibration ─▶ YAML
//! ```

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use cluster::launcher::{self, NodeProcess};
use serde_json::json;
use stormglass_planning::calibration::{
    CLIENTS, COMPACTED, Compacted, Fit, KEYS, Measurements, WORKLOADS, Workload, calibrate as fit,
};
use stormglass_planning::file::COST_NAMES;
use stormglass_planning::work::{Progress, Work};

use crate::workload::json_output;
use crate::{Failed, failed_at, print_as};

const NODES: usize = 3;
const START_TIMEOUT: Duration = Duration::from_secs(30);
const SYNCS: usize = 200;

/// A processor's speed drifts, so the workloads take turns.
const ROUNDS: usize = 3;

/// A second cluster has these settings, so that it compacts all the time.
const COMPACTING: &str = "memtable_bytes: 1MiB\n";

/// Writes of random keys, which reach 95% of them.
const FILLING_WRITES: u64 = 3 * KEYS;

/// Linux reports CPU time in hundredths of a second.
const TICK_MICROS: f64 = 10_000.0;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  \
    storm calibrate --data /mnt/disk >> orders.yaml\n\n\
    It starts nodes on loopback, and prints the section `calibration` of a workload file. Run it on a quiet \
    machine of the kind that the nodes will have, with a release build, and add the limits of its link and disk.\n\n\
    Exit codes: 0 success; 2 invalid usage; 3 environment failure.")]
pub(crate) struct Calibrate {
    /// How long the measurements take together; at least 1s.
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = crate::workload::parse_time)]
    time: Duration,
    /// A directory on the disk to measure. Its files are temporary [default: the system's temporary directory].
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The node executable [default: `stormglass` next to this program].
    #[arg(long, value_name = "FILE")]
    stormglass: Option<PathBuf>,
}

/// The processes end when it is dropped, or with their input when this program dies.
struct Nodes {
    program: PathBuf,
    addresses: Vec<String>,
    processes: Vec<NodeProcess>,
}

/// What the runs of one workload have used.
#[derive(Debug, Clone, Copy, Default)]
struct Used {
    operations: f64,
    cpu_micros: f64,
    table_bytes: f64,
}

pub(crate) fn calibrate(arguments: &Calibrate, is_json: bool) -> Result<ExitCode, Failed> {
    if arguments.time < Duration::from_secs(1) {
        return Err(Failed::usage("--time must be at least 1s"));
    }
    let program = arguments.stormglass.clone().map_or_else(crate::syscalls::beside, Ok)?;
    let parent = arguments.data.clone().unwrap_or_else(std::env::temp_dir);
    let folder = tempfile::tempdir_in(&parent).map_err(failed_at(&parent))?;
    let sync_micros = sync_micros(folder.path()).map_err(failed_at(&parent))?;
    let (measured_micros, compacted, fit) = crate::report::with_progress(is_json, |progress| {
        let (measured_micros, compacted) = measure(&program, folder.path(), arguments.time, progress)?;
        let work = Work { jobs: crate::campaign::jobs(None), deadline: None, progress };
        let fit = fit(&Measurements { micros: measured_micros, compacted, sync_micros }, &work)
            .map_err(Failed::environment)?;
        Ok::<_, Failed>((measured_micros, compacted, fit))
    })?;
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let text = yaml(cores, &fit, &measured_micros, sync_micros);
    let mut figures: serde_json::Value = serde_yaml::from_str(&text).map_err(Failed::environment)?;
    figures["workloads"] = json!(WORKLOADS);
    figures["measured_micros"] = json!(measured_micros);
    figures["compacted"] = json!(compacted);
    figures["fitted_micros"] = json!(fit.fitted_micros);
    figures["file"] = json!(text);
    print_as(is_json, figures, &text);
    Ok(ExitCode::SUCCESS)
}

/// The CPU time for an operation of each workload, and of one with compaction.
fn measure(
    program: &Path,
    folder: &Path,
    time: Duration,
    progress: Progress<'_>,
) -> Result<([f64; WORKLOADS.len()], Compacted), Failed> {
    let plain = Nodes::start(program, &folder.join("plain"), "")?;
    let compacting = Nodes::start(program, &folder.join("compacting"), COMPACTING)?;
    let mut turns: Vec<(&Nodes, Workload)> = WORKLOADS.iter().map(|workload| (&plain, *workload)).collect();
    turns.push((&compacting, WORKLOADS[COMPACTED]));
    for (nodes, workload) in turns.iter().filter(|(_, workload)| workload.read_percent == 0) {
        nodes.ask(&["keyspace", "create", &keyspace(*workload)])?;
        nodes.bench(*workload, &format!("--operations={FILLING_WRITES}"))?;
    }
    let steps = ROUNDS * turns.len();
    let mut used = vec![Used::default(); turns.len()];
    for step in 0..steps {
        progress("real nodes", step, steps);
        let (nodes, workload) = turns[step % turns.len()];
        nodes.measure(workload, time / steps as u32, &mut used[step % turns.len()])?;
    }
    let micros = |turn: usize| used[turn].cpu_micros.max(TICK_MICROS) / used[turn].operations;
    let last = WORKLOADS.len();
    let compacted = Compacted { micros: micros(last), table_bytes: used[last].table_bytes / used[last].operations };
    Ok((std::array::from_fn(micros), compacted))
}

/// Each size of values has its own, so that reads find that size.
fn keyspace(workload: Workload) -> String {
    format!("bytes{}", workload.value_bytes)
}

fn yaml(cores: usize, fit: &Fit, measured_micros: &[f64], [median, p99]: [u64; 2]) -> String {
    // The file to which this is appended may lack its last line break.
    let mut text =
        "\n# CPU time of three nodes for one operation:\n#   reads   values   measured     fitted\n".to_string();
    for ((workload, measured), fitted) in WORKLOADS.iter().zip(measured_micros).zip(&fit.fitted_micros) {
        text += &format!(
            "#   {:4}% {:6} B {measured:7.0} us {fitted:7.0} us\n",
            workload.read_percent, workload.value_bytes
        );
    }
    let costs: Vec<String> =
        COST_NAMES.iter().zip(&fit.cost_micros).map(|(name, micros)| format!("    {name}: {micros}us")).collect();
    text + &format!(
        "calibration:\n  cores: {cores}\n  sync: {{ median: {median}us, p99: {p99}us }}\n  costs:\n{}",
        costs.join("\n")
    )
}

/// The median and the p99 of a small append with its sync.
fn sync_micros(folder: &Path) -> std::io::Result<[u64; 2]> {
    let mut file = File::create(folder.join("syncs"))?;
    let mut micros = Vec::new();
    for _ in 0..SYNCS {
        let began = Instant::now();
        file.write_all(&[1; 512])?;
        file.sync_data()?;
        micros.push(began.elapsed().as_micros().max(1) as u64);
    }
    let percentiles = stormglass_check::check::latency::percentiles(micros);
    Ok([percentiles.micros_p50, percentiles.micros_p99])
}

impl Nodes {
    fn start(program: &Path, folder: &Path, settings: &str) -> Result<Self, Failed> {
        fs::create_dir(folder).map_err(failed_at(folder))?;
        let program = program.to_path_buf();
        let addresses = launcher::free_addresses(NODES).map_err(Failed::environment)?;
        let addresses = addresses.iter().map(ToString::to_string).collect();
        let mut nodes = Self { program, addresses, processes: Vec::new() };
        let members: Vec<String> =
            (1..).zip(&nodes.addresses).map(|(node, address)| format!("n{node}: \"{address}\"")).collect();
        for node in 1..=NODES {
            let config = folder.join(format!("n{node}.yaml"));
            let text = format!("node: n{node}\ndata: n{node}\nnodes: {{ {} }}\n{settings}", members.join(", "));
            fs::write(&config, text).map_err(failed_at(&config))?;
            let process = NodeProcess::spawn(&mut launcher::serve(&nodes.program, &config));
            nodes.processes.push(process.map_err(failed_at(&nodes.program))?);
        }
        let deadline = Instant::now() + START_TIMEOUT;
        while let Err(failed) = nodes.ask(&["put", "ready", "yes", "--consistency=all"]) {
            if Instant::now() > deadline || nodes.processes.iter_mut().any(|process| process.exit_status().is_some()) {
                return Err(Failed::environment(format!("the nodes did not start: {}", failed.message)));
            }
            std::thread::sleep(Duration::from_millis(200));
        }
        Ok(nodes)
    }

    fn ask(&self, words: &[&str]) -> Result<serde_json::Value, Failed> {
        let mut command = launcher::command(&self.program);
        command.args(words).arg(format!("--node={}", self.addresses[0]));
        json_output(command)
    }

    /// `length` is the option that ends the run. Returns how many operations succeeded.
    fn bench(&self, workload: Workload, length: &str) -> Result<f64, Failed> {
        let mut command = launcher::command(&self.program);
        command
            .args(["bench", "--pool", "--timeout=10s", length, "--keyspace", &keyspace(workload)])
            .args(self.addresses.iter().map(|address| format!("--node={address}")));
        command.args([format!("--keys={KEYS}"), format!("--clients={CLIENTS}")]);
        command.args([format!("--reads={}", workload.read_percent), format!("--value-bytes={}", workload.value_bytes)]);
        json_output(command)?["ok"]
            .as_f64()
            .filter(|ok| *ok > 0.0)
            .ok_or_else(|| Failed::environment("no operation succeeded"))
    }

    fn measure(&self, workload: Workload, time: Duration, used: &mut Used) -> Result<(), Failed> {
        let table_bytes = self.table_bytes()?;
        let ticks = self.cpu_ticks()?;
        used.operations += self.bench(workload, &format!("--time={}ms", time.as_millis()))?;
        used.cpu_micros += self.cpu_ticks()?.saturating_sub(ticks) as f64 * TICK_MICROS;
        used.table_bytes += self.table_bytes()? - table_bytes;
        Ok(())
    }

    /// What the flushes and compactions of all nodes have written.
    fn table_bytes(&self) -> Result<f64, Failed> {
        let table = self.ask(&["system", "engine", "--all"])?;
        let rows = table.as_array().into_iter().flatten();
        Ok(rows
            .flat_map(|row| [&row["flushes_bytes_out"], &row["compactions_bytes_out"]])
            .filter_map(|bytes| bytes.as_f64())
            .sum())
    }

    fn cpu_ticks(&self) -> Result<u64, Failed> {
        let mut ticks = 0;
        for process in &self.processes {
            let path = PathBuf::from(format!("/proc/{}/stat", process.id()));
            let text = fs::read_to_string(&path).map_err(failed_at(&path))?;
            // `utime` and `stime` are the 12th and 13th field after the name, which may contain spaces.
            let fields = text.rsplit(')').next().unwrap_or_default().split_whitespace();
            ticks += fields.skip(11).take(2).filter_map(|field| field.parse::<u64>().ok()).sum::<u64>();
        }
        Ok(ticks)
    }
}
