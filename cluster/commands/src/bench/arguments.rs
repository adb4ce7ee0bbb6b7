//! Arguments of `stormglass bench`.
//! It runs against nodes, or with `--data` on a directory.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use stormglass_node::config::{parse_count, parse_duration};
use stormglass_node::coordinator::Level;
use stormglass_server::workload::Workload;

use crate::arguments::engine::{EngineArguments, parse_bytes};

#[derive(Debug, Args)]
#[command(after_help = "Examples against nodes:\n  \
    stormglass bench --node 127.0.0.1:7101 --operations 10000 --acked acked.tsv\n  \
    stormglass bench --node 127.0.0.1:7101 --verify acked.tsv\n  \
    stormglass bench --time 30s --keys 1000 --reads 90\n  \
    stormglass bench --keyspace people --time 30s\n  \
    stormglass bench --time 30s --pool --clients 256 --rate 5000\n\n\
    Rate and latency include failed operations. The exit code is 1 if none succeeded, or if --verify finds a violation.\n\n\
    On a directory, without a server:\n  \
    stormglass bench --data ./b --workload fill-random --keys 1000000\n  \
    stormglass bench --data ./b --workload read-random --keys 1000000 --time 10s --threads 2\n  \
    stormglass bench --data ./b --workload a --keys 1000000 --strategy tiered --memory 64MiB\n\n\
    Workloads: fill-sequential, fill-random, overwrite, read-random, read-missing, seek, and the YCSB mixes:\n  \
    a half reads, half updates   b 95% reads       c reads only\n  \
    d 95% reads of the newest    e 95% short scans f half read-modify-writes\n\
    A workload first loads its keys if they are missing. Values are incompressible unless --compressible is given.")]
pub(crate) struct Bench {
    /// A node to connect to; repeat to spread the clients over several nodes [env: STORMGLASS_NODE] [default: 127.0.0.1:7101].
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) node: Vec<String>,
    /// The keyspace, of any kind. A document is {"value": TEXT}; a cell is the column `bench` of the alphabetically first family.
    /// A keyspace with siblings takes only writes of new keys [default: the default keyspace].
    #[arg(long, value_name = "NAME", conflicts_with = "data")]
    pub(crate) keyspace: Option<String>,
    /// Total number of operations; 10,000 unless --time is given.
    #[arg(long, value_name = "N", value_parser = parse_count)]
    pub(crate) operations: Option<u64>,
    /// Run for this long instead of a fixed number of operations.
    #[arg(long, value_name = "TIME", value_parser = parse_duration, conflicts_with_all = ["operations", "verify"])]
    pub(crate) time: Option<Duration>,
    /// Number of clients, each with one operation in flight.
    #[arg(long, value_name = "N", default_value_t = 16)]
    pub(crate) clients: u64,
    /// Start this many operations per second, in total, instead of as many as possible. Latency then counts from when an operation
    /// was due, so it includes waiting for a free client.
    #[arg(long, value_name = "N", conflicts_with_all = ["data", "verify"], value_parser = parse_rate)]
    pub(crate) rate: Option<u64>,
    /// Let all clients share one pipelined connection to each node, send each request to a replica of its key, and avoid nodes that
    /// do not answer. Not with --history, which names each operation's node.
    #[arg(long, conflicts_with_all = ["data", "verify", "history"])]
    pub(crate) pool: bool,
    /// Number of distinct keys. Against nodes, 0 gives every write a new key; with --data, 0 means 100,000.
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = parse_count)]
    pub(crate) keys: u64,
    /// Value size in bytes. Against nodes, a value has at least about 20.
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = parse_bytes)]
    pub(crate) value_bytes: usize,
    /// Percentage of operations that are reads (requires --keys).
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=100))]
    pub(crate) reads: u8,
    /// Consistency level: one, quorum, local_quorum, all, or a number. The keyspace's default levels do not apply.
    #[arg(long, value_name = "LEVEL", default_value = "quorum")]
    pub(crate) consistency: Level,
    /// Request timeout at the coordinator.
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
    /// Record every key sent and every key acknowledged in this file. Against nodes, requires unique keys (--keys 0).
    #[arg(long, value_name = "FILE")]
    pub(crate) acked: Option<PathBuf>,
    /// Instead of writing, check that every write acknowledged in this file exists, and that no unsent write does.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["acked", "history"])]
    pub(crate) verify: Option<PathBuf>,
    /// Write the operation history as JSON lines, in the format that `storm check` reads. The run then uses keys of its own.
    #[arg(long, value_name = "FILE")]
    pub(crate) history: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) embedded: EmbeddedBench,
}

fn parse_rate(text: &str) -> Result<u64, String> {
    match parse_count(text)? {
        rate @ 1..=100_000_000 => Ok(rate),
        rate => Err(format!("{rate} is not in 1..=100000000")),
    }
}

/// Options for benchmarking a data directory.
#[derive(Debug, Args)]
#[command(next_help_heading = "On a directory, with --data")]
pub(crate) struct EmbeddedBench {
    /// Use this data directory without a server; created if missing.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["node", "verify", "history", "reads"])]
    pub(crate) data: Option<PathBuf>,
    /// The workload to run.
    #[arg(long, value_name = "NAME", default_value = "fill-random", requires = "data")]
    pub(crate) workload: Workload,
    /// Number of tasks, each with one operation in flight.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "data")]
    pub(crate) threads: u64,
    /// Writes per batch, in the fill and overwrite workloads.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "data")]
    pub(crate) batch: u64,
    /// Keys to read after each seek, in the seek and e workloads.
    #[arg(long, value_name = "N", default_value_t = 10, requires = "data")]
    pub(crate) scan: u64,
    /// Percentage of each value that is one repeated byte.
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=100), requires = "data")]
    pub(crate) compressible: u8,
    /// Approximate size at which the WAL starts a new segment.
    #[arg(long, value_name = "SIZE", value_parser = parse_bytes, requires = "data")]
    pub(crate) segment: Option<usize>,
    /// Random seed for keys and values.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "data")]
    pub(crate) seed: u64,
    #[command(flatten)]
    pub(crate) engine: EngineArguments,
}
