//! `storm calibrate`: measures this machine's CPU costs and sync latency, for a workload file.
//!
//! ```text
//!   three nodes on loopback ◀─ stormglass bench ─▶ their CPU time for each operation ─▶ stormglass_planning::calibration ─▶ YAML
//! ```

use std::fs::{self, File};
use std::io::Write as _;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use clap::Args;
use serde_json::json;
use stormglass_planning::calibration::{COST_NAMES, Fit, KEYS, WORKLOADS, Workload, calibrate as fit};
use stormglass_planning::work::Work;

use crate::workload::json_output;
use crate::{Failed, failed_at, print_as};

const NODES: usize = 3;
const START_TIMEOUT: Duration = Duration::from_secs(30);
const SYNCS: usize = 200;

/// Linux reports CPU time in hundredths of a second.
const TICK_MICROS: f64 = 10_000.0;

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  \
    storm calibrate --data /mnt/disk >> orders.yaml\n\n\
    It starts three nodes on loopback, and prints the sections `machines` and `disk` of a workload file. Run it on a quiet \
    machine of the kind that the nodes will have, with a release build, and add the limits of its link and disk.\n\n\
    Exit codes: 0 success; 2 invalid usage; 3 environment failure.")]
pub(crate) struct Calibrate {
    /// How long the nodes are under load, in all; at least 1s.
    #[arg(long, value_name = "TIME", default_value = "20s", value_parser = crate::workload::parse_time)]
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
    processes: Vec<Child>,
}

pub(crate) fn calibrate(arguments: &Calibrate, is_json: bool) -> Result<ExitCode, Failed> {
    if arguments.time < Duration::from_secs(1) {
        return Err(Failed::usage("--time must be at least 1s"));
    }
    let program = arguments.stormglass.clone().map_or_else(crate::syscalls::beside, Ok)?;
    let parent = arguments.data.clone().unwrap_or_else(std::env::temp_dir);
    let folder = tempfile::tempdir_in(&parent).map_err(failed_at(&parent))?;
    let sync_micros = sync_micros(folder.path()).map_err(failed_at(&parent))?;
    let (measured_micros, fit) = crate::report::with_progress(is_json, |progress| {
        let nodes = Nodes::start(program, folder.path())?;
        let mut measured_micros = Vec::new();
        for workload in WORKLOADS {
            progress("real nodes", measured_micros.len(), WORKLOADS.len());
            measured_micros.push(nodes.cpu_micros_per_operation(workload, arguments.time / WORKLOADS.len() as u32)?);
        }
        drop(nodes);
        let work = Work { jobs: crate::campaign::jobs(None), deadline: None, progress };
        let fit = fit(&measured_micros, &work).map_err(Failed::environment)?;
        Ok::<_, Failed>((measured_micros, fit))
    })?;
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let text = yaml(cores, &fit, &measured_micros, sync_micros);
    let mut figures: serde_json::Value = serde_yaml::from_str(&text).map_err(Failed::environment)?;
    figures["workloads"] = json!(WORKLOADS);
    figures["measured_micros"] = json!(measured_micros);
    figures["fitted_micros"] = json!(fit.fitted_micros);
    figures["file"] = json!(text);
    print_as(is_json, figures, &text);
    Ok(ExitCode::SUCCESS)
}

fn yaml(cores: usize, fit: &Fit, measured_micros: &[f64], [median, p99]: [u128; 2]) -> String {
    let mut text =
        "# CPU time of three nodes for one operation:\n#   reads   values   measured     fitted\n".to_string();
    for ((workload, measured), fitted) in WORKLOADS.iter().zip(measured_micros).zip(&fit.fitted_micros) {
        text += &format!(
            "#   {:4}% {:6} B {measured:7.0} us {fitted:7.0} us\n",
            workload.read_percent, workload.value_bytes
        );
    }
    let costs: Vec<String> =
        COST_NAMES.iter().zip(fit.cost_micros).map(|(name, micros)| format!("{name}: {micros}us")).collect();
    text + &format!(
        "disk: {{ latency: {{ median: {median}us, p99: {p99}us }} }}\nmachines:\n  cores: {cores}\n  costs: {{ {} }}",
        costs.join(", ")
    )
}

/// The median and the p99 of a small append with its sync.
fn sync_micros(folder: &Path) -> std::io::Result<[u128; 2]> {
    let mut file = File::create(folder.join("syncs"))?;
    let mut micros = Vec::new();
    for _ in 0..SYNCS {
        let began = Instant::now();
        file.write_all(&[1; 512])?;
        file.sync_data()?;
        micros.push(began.elapsed().as_micros().max(1));
    }
    micros.sort_unstable();
    Ok([50, 99].map(|percent| micros[SYNCS * percent / 100 - 1]))
}

impl Nodes {
    fn start(program: PathBuf, folder: &Path) -> Result<Self, Failed> {
        let listeners: Result<Vec<_>, _> = (0..NODES).map(|_| TcpListener::bind("127.0.0.1:0")).collect();
        let addresses =
            listeners.and_then(|all| all.iter().map(|listener| Ok(listener.local_addr()?.to_string())).collect());
        let mut nodes = Self { program, addresses: addresses.map_err(Failed::environment)?, processes: Vec::new() };
        let members: Vec<String> =
            (1..).zip(&nodes.addresses).map(|(node, address)| format!("n{node}: \"{address}\"")).collect();
        for node in 1..=NODES {
            let config = folder.join(format!("n{node}.yaml"));
            let text =
                format!("node: n{node}\ndata: n{node}\nend_with_input: true\nnodes: {{ {} }}\n", members.join(", "));
            fs::write(&config, text).map_err(failed_at(&config))?;
            let mut command = nodes.command();
            command
                .args(["serve", "--config"])
                .arg(config)
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                .stderr(Stdio::null());
            nodes.processes.push(command.spawn().map_err(failed_at(&nodes.program))?);
        }
        let deadline = Instant::now() + START_TIMEOUT;
        // This also warms them up.
        while let Err(failed) = nodes.bench(WORKLOADS[0], Duration::from_millis(200)) {
            if Instant::now() > deadline
                || nodes.processes.iter_mut().any(|process| !matches!(process.try_wait(), Ok(None)))
            {
                return Err(Failed::environment(format!("the nodes did not start: {}", failed.message)));
            }
            std::thread::sleep(Duration::from_millis(200));
        }
        Ok(nodes)
    }

    /// Without the user's settings, which are meant for another cluster.
    fn command(&self) -> Command {
        let mut command = Command::new(&self.program);
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("STORMGLASS_")) {
            command.env_remove(name);
        }
        command
    }

    /// Returns how many operations succeeded.
    fn bench(&self, workload: Workload, time: Duration) -> Result<f64, Failed> {
        let mut command = self.command();
        command
            .args(["bench", "--pool", "--clients=64"])
            .args(self.addresses.iter().map(|address| format!("--node={address}")));
        command.args([format!("--keys={KEYS}"), format!("--time={}ms", time.as_millis())]);
        command.args([format!("--reads={}", workload.read_percent), format!("--value-bytes={}", workload.value_bytes)]);
        json_output(command)?["ok"]
            .as_f64()
            .filter(|ok| *ok > 0.0)
            .ok_or_else(|| Failed::environment("no operation succeeded"))
    }

    fn cpu_micros_per_operation(&self, workload: Workload, time: Duration) -> Result<f64, Failed> {
        let before = self.cpu_ticks()?;
        let operations = self.bench(workload, time)?;
        Ok(self.cpu_ticks()?.saturating_sub(before).max(1) as f64 * TICK_MICROS / operations)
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

impl Drop for Nodes {
    fn drop(&mut self) {
        for process in &mut self.processes {
            // It may have ended already.
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
