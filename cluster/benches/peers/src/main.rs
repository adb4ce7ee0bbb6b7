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
mod error;
mod loads;
mod measure;
#[cfg(feature = "mongodb")]
mod mongo;
mod output;
mod report;
mod servers;
mod session;
mod spike;

// The launcher, the load and the table of `stormglass` itself. Depending on its packages would compile the whole database again.
#[allow(dead_code, unreachable_pub, reason = "this program uses a part")]
#[path = "../../../node/src/launcher.rs"]
mod launcher;
#[allow(dead_code, reason = "this program uses a part")]
#[path = "../../../commands/src/load.rs"]
mod load;
#[allow(dead_code, reason = "this program uses a part")]
#[path = "../../../commands/src/experiment/table.rs"]
mod table;

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;

use self::error::Failed;
use self::loads::Load;
use self::measure::{Work, fill, measure};
use self::report::Row;
use self::servers::{Programs, Servers};
use self::table::Table;

/// Measures Stormglass beside etcd and Valkey, and with `--features mongodb` beside MongoDB.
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
    /// The number of keys from which the loads choose at random.
    #[arg(long, value_name = "N", default_value_t = 1_000_000, conflicts_with = "spike")]
    #[arg(value_parser = clap::value_parser!(u64).range(2..=100_000_000))]
    keys: u64,
    /// Seconds of each measurement.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
    /// Measurements of throughput; the median and the spread are reported.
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

async fn compare(arguments: &Arguments) -> Result<(), Failed> {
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
        running.extend(Servers::start_baseline(loads[0].systems()[0], &arguments.programs, &arguments.dir).await?);
        let table = Table::new(report::ABOUT, report::COLUMNS, arguments.json);
        for (load, clients) in loads.iter().flat_map(|load| arguments.clients.iter().map(|clients| (*load, *clients))) {
            let work = Work { load, clients, keys: arguments.keys, time: Duration::from_secs(arguments.seconds) };
            for row in compare_once(&running, work, arguments.rounds).await? {
                table.row(&row.cells());
                rows.push(row);
            }
        }
    }
    arguments.chart.as_ref().map_or(Ok(()), |file| report::chart(&rows, file))
}

/// Measures the systems in turn at full speed, and then once at one arrival rate: half of the slowest one's throughput.
async fn compare_once(running: &[Servers], work: Work, rounds: u64) -> Result<Vec<Row>, Failed> {
    let named = |servers: &Servers, error: Failed| format!("{}: {error}", servers.version);
    for servers in running {
        fill(servers, work).await.map_err(|error| named(servers, error))?;
    }
    let mut measured = vec![Vec::new(); running.len()];
    for _ in 0..rounds {
        for (servers, rounds) in running.iter().zip(&mut measured) {
            rounds.push(measure(servers, work, None).await.map_err(|error| named(servers, error))?);
        }
    }
    for rounds in &mut measured {
        rounds.sort_by(|one, other| one.per_second.total_cmp(&other.per_second));
    }
    let medians: Vec<_> = measured.iter().map(|rounds| rounds[rounds.len() / 2]).collect();
    let arrival_rate =
        (medians.iter().map(|median| median.per_second).fold(f64::INFINITY, f64::min) / 2.0).max(1.0) as u64;
    let mut rows = Vec::new();
    for (index, servers) in running.iter().enumerate() {
        let paced = measure(servers, work, Some(arrival_rate)).await.map_err(|error| named(servers, error))?;
        let (rounds, median) = (&measured[index], medians[index]);
        rows.push(Row {
            load: work.load.name(),
            clients: work.clients,
            system: servers.name,
            version: servers.version.clone(),
            per_second: median.per_second,
            slowest_per_second: rounds[0].per_second,
            fastest_per_second: rounds[rounds.len() - 1].per_second,
            ratio: (index > 0).then(|| medians[0].per_second / median.per_second),
            cpu_micros: median.cpu_micros,
            arrival_rate,
            p50_micros: paced.p50_micros,
            p99_micros: paced.p99_micros,
        });
    }
    Ok(rows)
}
