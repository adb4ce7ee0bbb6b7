//! `cargo group-peers`: the same puts and linearizable gets on three processes of Stormglass and on three of etcd, driven by the
//! same clients, in turns.
//!
//! ```text
//!   for 1, 16, 64 clients:   stormglass ─ etcd    × rounds; the medians are printed
//! ```
//!
//! `put` and `get` give each client a setting of its own in the metadata group. With `hot-key`, all put one key of a linearizable keyspace.
//!
//! All six processes are on loopback, each of a group with a folder on the same disk; both sync before they acknowledge. Each
//! client has a connection and one request in flight, to the leader's group through one of the three nodes. Only one of the two
//! groups has load at a time; the other only sends heartbeats.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "a program that measures the real world")]

use std::collections::BTreeMap;
use std::error::Error;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use clap::{Parser, ValueEnum};
use cluster::client::Client;
use cluster::metadata::{Command as Change, Request};
use cluster::world::ClientId;
use cluster::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};
use engine::world::World;
use engine::world::real::RealWorld;
use hdrhistogram::Histogram;

type Failure = Box<dyn Error + Send + Sync>;

/// The name of the linearizable keyspace, and of its only key.
const HOT: &str = "hot";

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Load {
    Put,
    Get,
    HotKey,
}

/// Puts and linearizable gets on Stormglass and on etcd.
#[derive(Debug, Clone, Parser)]
struct Arguments {
    /// The program to measure.
    #[arg(long, value_name = "FILE", default_value = "target/release/stormglass")]
    stormglass: PathBuf,
    /// The peer (on Debian: apt-get install etcd-server).
    #[arg(long, value_name = "FILE", default_value = "etcd")]
    etcd: PathBuf,
    /// What to measure.
    #[arg(long, value_name = "LOAD,...", value_delimiter = ',', default_value = "put,get,hot-key")]
    loads: Vec<Load>,
    /// Concurrent clients.
    #[arg(long, value_name = "N,...", value_delimiter = ',', default_value = "1,16,64")]
    clients: Vec<u64>,
    /// Seconds of each measurement.
    #[arg(long, value_name = "N", default_value_t = 3)]
    seconds: u64,
    /// Measurements of each kind; the median is reported.
    #[arg(long, value_name = "N", default_value_t = 3)]
    rounds: usize,
    /// Work in this folder, on the disk to measure.
    #[arg(long, value_name = "DIR", default_value = "target/group-peers")]
    dir: PathBuf,
}

/// Processes that end with this program.
struct Processes(Vec<Child>);

impl Drop for Processes {
    fn drop(&mut self) {
        for process in &mut self.0 {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

fn free_addresses(count: usize) -> Result<Vec<String>, Failure> {
    let listeners: Vec<TcpListener> = (0..count).map(|_| TcpListener::bind("127.0.0.1:0")).collect::<Result<_, _>>()?;
    listeners.iter().map(|listener| Ok(listener.local_addr()?.to_string())).collect()
}

fn start(program: &Path, arguments: &[String], log: &Path) -> Result<Child, Failure> {
    let log = std::fs::File::create(log)?;
    let child = Command::new(program).args(arguments).stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).spawn();
    child.map_err(|error| format!("{}: {error}", program.display()).into())
}

fn start_stormglass(program: &Path, folder: &Path) -> Result<(Processes, Vec<String>), Failure> {
    let addresses = free_addresses(3)?;
    let mut processes = Processes(Vec::new());
    let mut init = vec!["cluster".to_string(), "init".to_string()];
    for (number, address) in (1..).zip(&addresses) {
        let config = folder.join(format!("n{number}.yaml"));
        std::fs::write(&config, format!("node: n{number}\ndata: storm-{number}\nlisten: {address}\n"))?;
        let arguments = ["serve".to_string(), "--config".to_string(), config.display().to_string()];
        processes.0.push(start(program, &arguments, &folder.join(format!("storm-{number}.log")))?);
        init.push(format!("n{number}={address}"));
    }
    std::thread::sleep(Duration::from_secs(1));
    let create = ["keyspace", "create", HOT, "--conflict", "linearizable", "--node", &addresses[0]];
    for command in [init, create.map(String::from).to_vec()] {
        if !Command::new(program).args(&command).stdout(Stdio::null()).stderr(Stdio::null()).status()?.success() {
            return Err(format!("`stormglass {}` failed", command.join(" ")).into());
        }
    }
    Ok((processes, addresses))
}

fn start_etcd(program: &Path, folder: &Path) -> Result<(Processes, Vec<String>), Failure> {
    let (clients, peers) = (free_addresses(3)?, free_addresses(3)?);
    let members = |(number, address): (usize, &String)| format!("e{number}=http://{address}");
    let cluster: Vec<String> = peers.iter().enumerate().map(members).collect();
    let mut processes = Processes(Vec::new());
    for (number, (client, peer)) in clients.iter().zip(&peers).enumerate() {
        let (client, peer) = (format!("http://{client}"), format!("http://{peer}"));
        let data = folder.join(format!("etcd-{number}")).display().to_string();
        let pairs = [
            ("--name", format!("e{number}")),
            ("--data-dir", data),
            ("--listen-client-urls", client.clone()),
            ("--advertise-client-urls", client),
            ("--listen-peer-urls", peer.clone()),
            ("--initial-advertise-peer-urls", peer),
            ("--initial-cluster", cluster.join(",")),
        ];
        let arguments: Vec<String> = pairs.into_iter().flat_map(|(name, value)| [name.to_string(), value]).collect();
        processes.0.push(start(program, &arguments, &folder.join(format!("etcd-{number}.log")))?);
    }
    std::thread::sleep(Duration::from_secs(4));
    Ok((processes, clients))
}

/// A client of either system.
enum Session {
    Stormglass(Box<Client<RealClusterWorld>>),
    Etcd(Box<etcd_client::Client>),
}

impl Session {
    async fn stormglass(address: &str) -> Result<Self, Failure> {
        let world = RealWorld::new();
        let identity = ClientId(world.rng("client").next_u64());
        let settings = TcpSettings::new(0, world.rng("reconnect"));
        let network = TcpNetwork::client(identity, BTreeMap::new(), settings);
        let node = network.dial(address).await.map_err(|error| format!("{address}: {error}"))?;
        Ok(Self::Stormglass(Box::new(Client::new(RealClusterWorld::new(world, network), node).in_keyspace(HOT))))
    }

    async fn etcd(address: &str) -> Result<Self, Failure> {
        Ok(Self::Etcd(Box::new(etcd_client::Client::connect([address], None).await?)))
    }

    async fn put(&mut self, key: &str, value: &str) -> Result<(), Failure> {
        match self {
            Self::Stormglass(client) if key == HOT => {
                let written = client.put(HOT.into(), value.to_string().into(), None, Duration::from_secs(5)).await;
                written.result.map(drop).map_err(Into::into)
            }
            Self::Stormglass(client) => {
                let (name, value) = (key.to_string(), Some(value.to_string()));
                let request = Request::Change(Change::Set { name, value, expected: None });
                client.metadata(&request, Duration::from_secs(5)).await.map(drop).map_err(Into::into)
            }
            Self::Etcd(client) => client.put(key, value, None).await.map(drop).map_err(Into::into),
        }
    }

    async fn get(&mut self, key: &str) -> Result<(), Failure> {
        match self {
            Self::Stormglass(client) => {
                let request = Request::Read { prefix: format!("setting/{key}"), after: String::new(), stale: false };
                client.metadata(&request, Duration::from_secs(5)).await.map(drop).map_err(Into::into)
            }
            Self::Etcd(client) => client.get(key, None).await.map(drop).map_err(Into::into),
        }
    }
}

/// Operations per second, and p50 and p99 latency in microseconds.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
struct Measured {
    per_second: f64,
    median: u64,
    p99: u64,
}

async fn measure(addresses: &[String], is_etcd: bool, load: Load, clients: u64, seconds: u64) -> Result<Measured, Failure> {
    let mut tasks = Vec::new();
    for number in 0..clients {
        let address = addresses[number as usize % addresses.len()].clone();
        let mut session =
            if is_etcd { Session::etcd(&address).await? } else { Session::stormglass(&address).await? };
        tasks.push(tokio::spawn(async move {
            let mut latencies = Histogram::<u64>::new(3)?;
            let key = if load == Load::HotKey { HOT.to_string() } else { format!("key{number:08}") };
            let value = "v".repeat(100);
            session.put(&key, &value).await?;
            let until = Instant::now() + Duration::from_secs(seconds);
            while Instant::now() < until {
                let began = Instant::now();
                if load == Load::Get { session.get(&key).await? } else { session.put(&key, &value).await? }
                latencies.record(began.elapsed().as_micros() as u64)?;
            }
            Ok::<_, Failure>(latencies)
        }));
    }
    let mut all = Histogram::<u64>::new(3)?;
    for task in tasks {
        all.add(task.await??)?;
    }
    let per_second = all.len() as f64 / seconds as f64;
    Ok(Measured { per_second, median: all.value_at_quantile(0.5), p99: all.value_at_quantile(0.99) })
}

fn middle(mut measured: Vec<Measured>) -> Measured {
    measured.sort_by(|one, other| one.per_second.total_cmp(&other.per_second));
    measured[measured.len() / 2]
}

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let arguments = Arguments::parse();
    let _ = std::fs::remove_dir_all(&arguments.dir);
    std::fs::create_dir_all(&arguments.dir)?;
    let folder = arguments.dir.canonicalize()?;
    let (_storm, storm_addresses) = start_stormglass(&arguments.stormglass.canonicalize()?, &folder)?;
    let (_etcd, etcd_addresses) = start_etcd(&arguments.etcd, &folder)?;
    println!("{:<8}{:>8}{:>14}{:>10}{:>10}{:>14}{:>10}{:>10}{:>8}", "", "clients", "stormglass/s", "p50 us", "p99 us", "etcd/s", "p50 us", "p99 us", "ratio");
    for load in arguments.loads {
        for clients in &arguments.clients {
            let (mut ours, mut theirs) = (Vec::new(), Vec::new());
            for _ in 0..arguments.rounds {
                ours.push(measure(&storm_addresses, false, load, *clients, arguments.seconds).await?);
                theirs.push(measure(&etcd_addresses, true, load, *clients, arguments.seconds).await?);
            }
            let (ours, theirs) = (middle(ours), middle(theirs));
            println!(
                "{:<8}{clients:>8}{:>14.0}{:>10}{:>10}{:>14.0}{:>10}{:>10}{:>8.2}",
                load.to_possible_value().ok_or("every load has a name")?.get_name(),
                ours.per_second,
                ours.median,
                ours.p99,
                theirs.per_second,
                theirs.median,
                theirs.p99,
                ours.per_second / theirs.per_second
            );
        }
    }
    Ok(())
}
