//! Starts the processes of a system on loopback, in a new folder, and stops them.
//!
//! Apart from addresses and durability, every system has its default settings.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use tokio::sync::OnceCell;

use crate::error::Failed;
use crate::launcher::{self, NodeProcess};
use crate::loads::{Load, System};
use crate::session::{Connections, LINEARIZABLE, Session, WITH_FEED};

const START: Duration = Duration::from_secs(60);

/// The unit of CPU times in `/proc`.
const TICK_MICROS: u64 = 10_000;

/// The programs to measure.
#[derive(Debug, clap::Args)]
pub(crate) struct Programs {
    /// The program to measure.
    #[arg(long, value_name = "FILE", default_value = "target/release/stormglass")]
    stormglass: PathBuf,
    /// Also measure this build of Stormglass, such as the last release.
    #[arg(long, value_name = "FILE", conflicts_with = "spike")]
    baseline: Option<PathBuf>,
    /// On Debian: apt-get install etcd-server.
    #[arg(long, value_name = "FILE", default_value = "etcd")]
    etcd: PathBuf,
    /// From the conda-forge package mongodb.
    #[cfg(feature = "mongodb")]
    #[arg(long, value_name = "FILE", default_value = "mongod")]
    mongod: PathBuf,
    /// From the conda-forge package valkey-server.
    #[arg(long, value_name = "FILE", default_value = "valkey-server")]
    valkey: PathBuf,
    /// Confine the servers to these processors with `taskset`, e.g. 1-3.
    #[arg(long, value_name = "LIST")]
    server_cpus: Option<String>,
    /// The `memory_limit` of each Stormglass node, e.g. 512MiB.
    #[arg(long, value_name = "SIZE")]
    memory_limit: Option<String>,
}

/// A running system. Dropping it kills its processes and, unless it failed to start, removes their folder.
pub(crate) struct Servers {
    pub(crate) system: System,
    /// What the table calls it.
    pub(crate) name: &'static str,
    pub(crate) version: String,
    pub(crate) addresses: Vec<String>,
    /// The HTTP addresses of Stormglass, or the peer addresses of etcd.
    pub(crate) others: Vec<String>,
    /// The DynamoDB addresses of Stormglass.
    pub(crate) endpoints: Vec<String>,
    /// Whether every random key has a value.
    pub(crate) is_filled: AtomicBool,
    connections: OnceCell<Connections>,
    program: PathBuf,
    folder: PathBuf,
    processes: Vec<NodeProcess>,
    has_started: bool,
}

impl Servers {
    pub(crate) async fn start(system: System, programs: &Programs, parent: &Path) -> Result<Self, Failed> {
        let program = match system {
            System::Cluster | System::Single => &programs.stormglass,
            System::Etcd => &programs.etcd,
            #[cfg(feature = "mongodb")]
            System::Mongo => &programs.mongod,
            System::Valkey => &programs.valkey,
        };
        Self::start_program(system, (system.name(), program), programs, parent).await
    }

    /// Starts the other build of Stormglass, if there is one.
    pub(crate) async fn start_baseline(
        system: System,
        programs: &Programs,
        parent: &Path,
    ) -> Result<Option<Self>, Failed> {
        let Some(program) = &programs.baseline else { return Ok(None) };
        Self::start_program(system, ("baseline", program), programs, parent).await.map(Some)
    }

    async fn start_program(
        system: System,
        (name, program): (&'static str, &Path),
        programs: &Programs,
        parent: &Path,
    ) -> Result<Self, Failed> {
        let count = if matches!(system, System::Single | System::Valkey) { 1 } else { 3 };
        let version = output(program, &["--version"])?;
        let number =
            version.split([' ', '=', '\n']).map(|word| word.trim_start_matches('v')).find(|word| word.contains('.'));
        let version = format!("{name} {}", number.unwrap_or_default());
        let folder = std::path::absolute(parent)?.join(format!("{name}-{system:?}-{}", std::process::id()));
        fs::create_dir_all(parent).and_then(|()| fs::create_dir(&folder))?;
        let mut addresses: Vec<String> = launcher::free_addresses(3 * count)?.iter().map(ToString::to_string).collect();
        let endpoints = addresses.split_off(2 * count);
        let (others, program, is_filled) = (addresses.split_off(count), program.to_path_buf(), AtomicBool::new(false));
        let mut servers = Self {
            system,
            name,
            version,
            addresses,
            others,
            endpoints,
            is_filled,
            connections: OnceCell::new(),
            program,
            folder,
            processes: Vec::new(),
            has_started: false,
        };
        (0..count).try_for_each(|member| servers.spawn(member, programs))?;
        let started = servers.form().await;
        started
            .map_err(|error| format!("{} did not start: {error}; see {}", servers.version, servers.folder.display()))?;
        servers.has_started = true;
        Ok(servers)
    }

    fn spawn(&mut self, member: usize, programs: &Programs) -> Result<(), Failed> {
        let (name, address, other) = (format!("n{}", member + 1), &self.addresses[member], &self.others[member]);
        let (data, port) = (self.folder.join(&name), address.rsplit(':').next().unwrap_or_default());
        fs::create_dir(&data)?;
        let mut command = launcher::command(&self.program);
        if let Some(cpus) = &programs.server_cpus {
            command = launcher::command(Path::new("taskset"));
            command.args(["--cpu-list", cpus]).arg(&self.program);
        }
        match self.system {
            System::Cluster | System::Single => {
                let config = self.folder.join(format!("{name}.yaml"));
                let nodes = (1..).zip(&self.addresses).map(|(number, address)| format!("  n{number}: {address}\n"));
                let limit =
                    programs.memory_limit.as_ref().map(|size| format!("memory_limit: {size}\n")).unwrap_or_default();
                fs::write(
                    &config,
                    format!("node: {name}\ndata: {name}\n{limit}nodes:\n{}", nodes.collect::<String>()),
                )?;
                command.args(["serve", "--end-with-input", "--http", other, "--config"]).arg(config);
                // An earlier release has no such endpoint.
                if output(&self.program, &["serve", "--help"])?.contains("--dynamodb") {
                    command.args(["--dynamodb", &self.endpoints[member]]);
                }
                &mut command
            }
            System::Etcd => {
                let members = (1..).zip(&self.others).map(|(number, peer)| format!("n{number}=http://{peer}"));
                let (client, peer) = (format!("http://{address}"), format!("http://{other}"));
                command.args(["--name", &name, "--initial-cluster", &members.collect::<Vec<_>>().join(",")]);
                command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
                command
                    .args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer, "--data-dir"])
                    .arg(data)
            }
            #[cfg(feature = "mongodb")]
            System::Mongo => command
                .args(["--replSet", "peers", "--bind_ip", "127.0.0.1", "--port", port, "--nounixsocket", "--dbpath"])
                .arg(data),
            System::Valkey => command
                .args(["--bind", "127.0.0.1", "--port", port, "--appendonly", "yes", "--appendfsync", "always"])
                .args(["--save", "", "--dir"])
                .arg(data),
        };
        let log = File::create(self.folder.join(format!("{name}.log")))?;
        command.stdin(Stdio::piped()).stdout(log.try_clone()?).stderr(log);
        self.processes.push(NodeProcess::spawn(&mut command)?);
        Ok(())
    }

    /// Waits until a write through every member succeeds.
    async fn form(&self) -> Result<(), Failed> {
        #[cfg(feature = "mongodb")]
        if self.system == System::Mongo {
            retry(async || crate::mongo::Mongo::initiate(&self.addresses).await).await?;
        }
        for client in 0..self.addresses.len() as u64 {
            retry(async || Session::open(self, Load::QuorumPut, client).await?.put("ready", "yes").await).await?;
        }
        if self.system == System::Cluster {
            let node = &self.addresses[0];
            for name in [LINEARIZABLE, WITH_FEED] {
                output(&self.program, &["keyspace", "create", name, "--conflict", "linearizable", "--node", node])?;
            }
            // An earlier release has no feeds, and can still run the other loads.
            if output(&self.program, &["--help"])?.contains("watch") {
                output(&self.program, &["keyspace", "feed", "enable", WITH_FEED, "--node", node])?;
            }
        }
        Ok(())
    }

    pub(crate) async fn connections(&self) -> Result<&Connections, Failed> {
        self.connections.get_or_try_init(|| Connections::open(self.system, &self.addresses)).await
    }

    /// The most memory that any of its processes has had.
    pub(crate) fn resident_bytes_max(&self) -> Result<u64, Failed> {
        let mut most = 0;
        for process in &self.processes {
            let status = fs::read_to_string(format!("/proc/{}/status", process.id()))?;
            let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).ok_or("a server has exited")?;
            most = most.max(peak.trim_end_matches("kB").trim().parse::<u64>()? << 10);
        }
        Ok(most)
    }

    /// The user and system time of all its processes so far.
    pub(crate) fn cpu_micros(&self) -> Result<u64, Failed> {
        let mut ticks = 0;
        for process in &self.processes {
            let stat = fs::read_to_string(format!("/proc/{}/stat", process.id()))?;
            // Fields 14 and 15 of proc_pid_stat(5). The second one, in parentheses, may contain spaces.
            for field in stat.rsplit(") ").next().unwrap_or_default().split(' ').skip(11).take(2) {
                ticks += field.parse::<u64>()?;
            }
        }
        Ok(ticks * TICK_MICROS)
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        self.processes.clear();
        if self.has_started {
            let _ = fs::remove_dir_all(&self.folder);
        }
    }
}

fn output(program: &Path, arguments: &[&str]) -> Result<String, Failed> {
    let output = launcher::command(program).args(arguments).output();
    let output = output.map_err(|error| format!("cannot run {}: {error}; see --help", program.display()))?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(format!("{}: {}", program.display(), String::from_utf8_lossy(&output.stderr)).into()),
    }
}

async fn retry(attempt: impl AsyncFn() -> Result<(), Failed>) -> Result<(), Failed> {
    let deadline = Instant::now() + START;
    loop {
        match attempt().await {
            Err(_) if Instant::now() < deadline => tokio::time::sleep(Duration::from_millis(200)).await,
            result => return result,
        }
    }
}
