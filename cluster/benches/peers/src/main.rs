//! `cargo group-peers`: the same load on Stormglass, etcd, MongoDB and Valkey, from the same client program, in turns.
//!
//! ```text
//!   loads      what is compared with what      servers   starts each system on loopback      session   one client of a system
//!   measure    throughput, CPU and latency     report    the table, JSON and the chart        spike     overload, with `--spike`
//! ```
//!
//! Every system syncs a write before it acknowledges it, to the same disk. Each client has one request in flight. Only one system has
//! load at a time. The clients share the machine with the servers, so throughput includes the cost of each client library.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "a program that measures the real world")]

#[path = "../../../../engine/benches/peers/src/chart.rs"]
mod chart;
mod loads;
mod measure;
mod report;
mod servers;
mod session;
mod spike;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;

use self::loads::Load;
use self::measure::{Measured, Pace, measure};
use self::report::Row;
use self::servers::{Programs, Servers};

type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Measures Stormglass beside etcd, MongoDB and Valkey.
#[derive(Debug, Parser)]
#[command(after_help = "Example:\n  cargo group-peers --loads quorum-put,single-get --clients 64\n\n\
    Exit codes: 0 measured; 1 a server or a request failed; 2 invalid usage.")]
struct Arguments {
    #[command(flatten)]
    programs: Programs,
    /// What to measure [default: all].
    #[arg(long, value_name = "LOAD,...", value_delimiter = ',')]
    loads: Vec<Load>,
    /// Instead of the loads, offer three times the peak throughput for ten seconds [default: all traffic].
    #[arg(long, value_name = "TRAFFIC,...", value_delimiter = ',', conflicts_with_all = ["loads", "clients", "rounds"])]
    #[arg(num_args = 0..=1, default_missing_value = "quorum,linearizable,dynamodb,etcd")]
    spike: Vec<spike::Traffic>,
    /// Concurrent clients.
    #[arg(long, value_name = "N,...", value_delimiter = ',', default_value = "1,16,64", value_parser = clap::value_parser!(u64).range(1..=1_000))]
    clients: Vec<u64>,
    /// Seconds of each measurement.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
    /// Measurements of each kind; the median is reported.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=100))]
    rounds: u64,
    /// Work in a new folder inside this one, on the disk to measure.
    #[arg(long, value_name = "DIR", default_value = "target/group-peers")]
    dir: PathBuf,
    /// Write an SVG chart of the results to this file.
    #[arg(long, value_name = "FILE")]
    chart: Option<PathBuf>,
    /// Print JSON, one row per line.
    #[arg(long)]
    json: bool,
}

#[tokio::main]
async fn main() -> ExitCode {
    match compare(&Arguments::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("group-peers: {error}");
            ExitCode::FAILURE
        }
    }
}

async fn compare(arguments: &Arguments) -> Result<(), Failure> {
    if !arguments.spike.is_empty() {
        return spike::compare(arguments).await;
    }
    let loads = if arguments.loads.is_empty() { <Load as clap::ValueEnum>::value_variants() } else { &arguments.loads };
    let mut rows = Vec::new();
    for loads in loads.chunk_by(|one, next| one.systems() == next.systems()) {
        let mut running = Vec::new();
        for system in loads[0].systems() {
            let servers = Servers::start(*system, &arguments.programs, &arguments.dir).await?;
            eprintln!("{}: {}", servers.version, system.guarantee());
            running.push(servers);
        }
        if !arguments.json {
            println!("{}", report::HEADER);
        }
        for (load, clients) in loads.iter().flat_map(|load| arguments.clients.iter().map(|clients| (*load, *clients))) {
            for row in compare_once(&running, load, clients, arguments).await? {
                println!("{}", if arguments.json { serde_json::to_string(&row)? } else { row.to_string() });
                rows.push(row);
            }
        }
    }
    arguments.chart.as_ref().map_or(Ok(()), |file| report::chart(&rows, file))
}

/// Measures each system at full speed, and then all at one arrival rate: half of the slowest one's throughput.
async fn compare_once(
    running: &[Servers],
    load: Load,
    clients: u64,
    arguments: &Arguments,
) -> Result<Vec<Row>, Failure> {
    let medians = async |pace, key: fn(&Measured) -> f64| {
        let mut rounds = vec![Vec::new(); running.len()];
        for _ in 0..arguments.rounds {
            for (servers, rounds) in running.iter().zip(&mut rounds) {
                let measured = measure(servers, load, clients, pace, Duration::from_secs(arguments.seconds)).await;
                rounds.push(measured.map_err(|error| format!("{}: {error}", servers.version))?);
            }
        }
        let median = |mut rounds: Vec<Measured>| {
            rounds.sort_by(|one, other| key(one).total_cmp(&key(other)));
            rounds[rounds.len() / 2]
        };
        Ok::<Vec<Measured>, Failure>(rounds.into_iter().map(median).collect())
    };
    let fastest = medians(Pace::Closed, |it| it.per_second).await?;
    let arrival_rate = (fastest.iter().map(|it| it.per_second).fold(f64::INFINITY, f64::min) / 2.0).max(1.0);
    let paced = medians(Pace::PerSecond(arrival_rate), |it| it.p99_micros as f64).await?;
    let row = |(index, servers): (usize, &Servers)| Row {
        load: load.name(),
        clients,
        system: servers.system.name(),
        version: servers.version.clone(),
        per_second: fastest[index].per_second,
        ratio: (index > 0).then(|| fastest[0].per_second / fastest[index].per_second),
        cpu_micros: fastest[index].cpu_micros,
        arrival_rate,
        p50_micros: paced[index].p50_micros,
        p99_micros: paced[index].p99_micros,
    };
    Ok(running.iter().enumerate().map(row).collect())
}
