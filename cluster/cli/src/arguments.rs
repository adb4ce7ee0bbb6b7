//! Command-line arguments and their help text.
//! Values are parsed here as far as possible without I/O; clap rejects invalid ones with exit code 2.

use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use clap::{Args, Parser, Subcommand};
use stormglass_node::config::parse_duration;
use stormglass_node::coordinator::Level;

use crate::bench::Workload;
use crate::cluster_arguments::{Cluster, Keyspace, Metadata};
use crate::engine_arguments::{EngineArguments, parse_bytes};
use crate::operator_arguments::{
    Backup, Backups, Checkpoint, ExplainKey, Inspect, Maintain, Restore, Statistics, Verify,
};

/// The default for `--node`.
pub(crate) const USUAL_NODE: &str = "127.0.0.1:7101";

/// The environment variable that overrides the default node. A flag takes precedence.
pub(crate) const NODE_VARIABLE: &str = "STORMGLASS_NODE";

/// The default node, for commands that must know whether `--node` was given as a flag.
pub(crate) fn usual_node() -> String {
    std::env::var(NODE_VARIABLE).unwrap_or_else(|_| USUAL_NODE.to_string())
}

/// A Dynamo-style database node and its administration tools.
#[derive(Debug, Parser)]
#[command(
    name = "stormglass",
    version,
    max_term_width = 100,
    after_help = "Exit codes: 0 success; 1 a check failed, the key has no value, or the node cannot write; 2 invalid input or usage; 3 \
    environment failure (disk full, port in use, node unreachable); 4 outcome unknown: read to find out.\n\n\
    STORMGLASS_NODE=HOST:PORT sets the default for --node in every command.\n\n\
    Examples:\n  \
    stormglass serve --config n1.yaml\n  \
    stormglass put user1 Ada\n  \
    stormglass get user1"
)]
pub(crate) struct Arguments {
    /// Print JSON, one value per line.
    #[arg(long, global = true)]
    pub(crate) json: bool,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a node until it is interrupted.
    Serve(Serve),
    /// Read a key's value.
    Get(Get),
    /// Store a value under a key.
    Put(Put),
    /// Delete a key.
    Delete(Delete),
    /// List keys in order.
    Scan(Scan),
    /// Read, write, patch and query JSON documents.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  \
        stormglass keyspace create users --kind document\n  \
        stormglass document put ada '{\"name\": \"Ada\"}' --keyspace users")]
    Document(crate::documents::Document),
    /// Read and write timestamped cells in wide-column keyspaces.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  \
        stormglass keyspace create metrics --kind wide --family readings\n  \
        stormglass cell put station-7 readings:temperature 21.4 --keyspace metrics")]
    Cell(crate::cells::CellCommand),
    /// Show a node's state and counters; the exit code says whether it can write.
    #[command(
        after_help = "Exit codes: 0 the node can write at the default consistency level; 1 it cannot; 3 it does not respond.\n\n\
        Example:\n  \
        stormglass status --node 10.0.0.7:7101"
    )]
    Status(Health),
    /// Check whether a node can write; the exit code is the answer.
    Health(Health),
    /// Initialize a cluster, show its status and change its membership.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  \
        stormglass cluster init n1=127.0.0.1:7101 n2=127.0.0.1:7102 n3=127.0.0.1:7103\n  \
        stormglass cluster status")]
    Cluster(Cluster),
    /// Read and change the cluster metadata.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass metadata get member/")]
    Metadata(Metadata),
    /// Create, alter, drop and list keyspaces.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  stormglass keyspace create users --kind document\n  stormglass keyspace list")]
    Keyspace(Keyspace),
    /// Run anti-entropy repair now, or show the results of the last repair.
    Repair(crate::repairing::Repair),
    /// Show the most requested keys and partitions, with advice.
    Hot(crate::hot::Hot),
    /// Show cluster health: whether writes are safe, which nodes are unhealthy and why.
    Top(crate::console::top::Top),
    /// Diagnose a slow read across the coordinator, the replicas and their storage engines.
    Why(crate::console::why::Why),
    /// Show a node's system tables: levels, compactions, slow requests, metrics for the last hour.
    System(crate::console::tables::System),
    /// Show how keys are placed on the ring.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass ring explain user1")]
    Ring(Ring),
    /// Dump on-disk files and locate corruption. Read-only; safe while the node is running.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass inspect tree ./data")]
    Inspect(Inspect),
    /// Check a whole data directory for corruption.
    Verify(Verify),
    /// Break down the cost of reading a key by memtable and table.
    Explain(ExplainKey),
    /// Show statistics for a data directory: levels, memory, amplification, cache, filters.
    #[command(visible_alias = "stats")]
    Statistics(Statistics),
    /// Flush all data that is only in the write-ahead log to a table.
    #[command(after_help = "Example:\n  stormglass flush --data ./data")]
    Flush(Maintain),
    /// Compact everything into the last level, dropping old versions and tombstones.
    Compact(crate::operator_maintenance::Compact),
    /// Check a running node's tables, and rebuild corrupt blocks from the other replicas.
    Scrub(crate::operator_maintenance::Scrub),
    /// Copy a data directory using hard links.
    Checkpoint(Checkpoint),
    /// Back up a data directory incrementally.
    Backup(Backup),
    /// List, verify or remove the backups in a folder.
    Backups(Backups),
    /// Restore a backup into a new data directory, verifying all checksums.
    Restore(Restore),
    /// Run a local cluster and inject failures from a page in your browser.
    Demo(crate::demo::Arguments),
    /// Generate load, record acknowledged writes, and verify them later.
    Bench(Bench),
    /// Measure the database's behavior on this machine. Each experiment's --help says what it shows.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass experiment filters --keys 100000")]
    Experiment(crate::experiment::Experiment),
}

#[derive(Debug, Args)]
#[command(after_help = "A node.yaml:\n\n  \
    node: n1\n  \
    data: ./data/n1\n  \
    nodes:                  # initial members; the cluster forms once all are up\n    \
    n1: 127.0.0.1:7101\n    \
    n2: 127.0.0.1:7102\n    \
    n3: 127.0.0.1:7103\n  \
    replication: 3          # replicas of each key\n  \
    partitions: 64          # a power of two; cannot be changed later\n  \
    durability: always      # always | interval 10ms | none\n  \
    wal_segment_bytes: 67108864  # approximate size of a WAL segment\n  \
    max_clock_offset: 500ms # timestamps further in the future are rejected\n  \
    request_timeout: 1s\n\n\
    For a node that joins through `stormglass cluster init` or `stormglass cluster add`, replace `nodes` with:\n\n  \
    listen: 127.0.0.1:7101\n\n\
    The log goes to standard error. Each line has a time, a level (INFO, WARN, ERROR) and a message; with --json it is \
    JSON.\n\n\
    On SIGTERM or SIGINT, the node waits up to request_timeout for in-flight requests and closes its data. A second \
    signal stops it at once (exit code 4), and the next start recovers. SIGHUP is ignored.\n\n\
    Example:\n  \
    stormglass serve --config n1.yaml --http 127.0.0.1:8101")]
pub(crate) struct Serve {
    /// The node's configuration file.
    #[arg(long, value_name = "FILE")]
    pub(crate) config: PathBuf,
    /// Store backups from `stormglass cluster backup` in DIR/NODE [default: `backups` next to the data directory].
    #[arg(long, value_name = "DIR")]
    pub(crate) backups: Option<PathBuf>,
    /// Hinted handoff limit for each node that is down. Beyond it, only the affected partitions are recorded, and they are repaired first
    /// when the node returns. 0 records only partitions.
    #[arg(long, value_name = "SIZE", default_value = "128MiB", value_parser = engine::quantity::bytes)]
    pub(crate) hints: u64,
    /// Also serve the HTTP/JSON API at this address, such as 127.0.0.1:8101. There is no authentication: anyone who can reach it can read
    /// and change all data.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) http: Option<String>,
    /// Shut down, as on SIGTERM, when standard input closes. A parent process that holds the pipe then stops the node however it exits.
    #[arg(long)]
    pub(crate) end_with_input: bool,
}

/// The node, or the directory, that a command works on.
#[derive(Debug, Clone, Args)]
pub(crate) struct Target {
    /// The node to connect to; any node can serve any key.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    pub(crate) node: String,
    /// KEY is base64, as in the key_base64 field of --json output. Use this for binary keys.
    #[arg(long)]
    pub(crate) key_base64: bool,
    /// Use this data directory without a server (put creates it if it is missing).
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Option<PathBuf>,
    /// A keyspace created with `stormglass keyspace create` [default: the default keyspace].
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true, conflicts_with = "data")]
    pub(crate) keyspace: String,
    /// Consistency level: one, quorum, local_quorum (in the coordinator's data centre), all, or a number [default: the keyspace's level, or
    /// quorum].
    #[arg(long, value_name = "LEVEL")]
    pub(crate) consistency: Option<Level>,
    /// Request timeout at the coordinator.
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
    /// Show each replica's response: latency, version, and whether it was read-repaired.
    #[arg(long)]
    pub(crate) report: bool,
    #[command(flatten)]
    pub(crate) engine: EngineArguments,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass get user1\n  \
    stormglass get portrait > portrait.png   # the exact bytes that were stored\n  \
    stormglass get --key-base64 /wE= --json\n\n\
    On a terminal, control characters are escaped and a newline is added. With --json, a value or key that is not UTF-8 \
    also has a value_base64 or key_base64 field; use that field when it is present.")]
pub(crate) struct Get {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  stormglass put user1 '{\"name\": \"Ada\"}'\n  stormglass put user1 --file portrait.png \
    --node 10.0.0.7:7101\n  stormglass put session7 token --ttl 30m --data ./data\n  stormglass put ada '{}' --keyspace users\n  stormglass put leader n1 --keyspace locks --if-absent\n  stormglass put temperature -5\n  stormglass put \
    note -- --json            # after -- nothing is a flag"
)]
pub(crate) struct Put {
    /// The key: 1 to 32,768 bytes.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// The value: at most 4 MiB.
    #[arg(required_unless_present = "file", allow_hyphen_values = true)]
    pub(crate) value: Option<String>,
    /// Read the value from this file instead; `-` is standard input.
    #[arg(long, value_name = "FILE", conflicts_with = "value")]
    pub(crate) file: Option<PathBuf>,
    /// Replace the siblings that `get` returned with this causal context. In a keyspace that keeps siblings, a put without a context adds a
    /// sibling.
    #[arg(long, value_name = "CONTEXT", conflicts_with = "data", value_parser = crate::values::context)]
    pub(crate) context: Option<Bytes>,
    #[command(flatten)]
    pub(crate) condition: crate::conditions::OfPut,
    /// Expire the value after this time, such as 10s or 1h (with --data).
    #[arg(long, value_name = "TIME", value_parser = parse_duration, requires = "data")]
    pub(crate) ttl: Option<Duration>,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass delete user1\n  \
    stormglass delete leader --keyspace locks --if-value n1")]
pub(crate) struct Delete {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// Delete only the siblings that `get` returned with this causal context (in a keyspace that keeps siblings).
    #[arg(long, value_name = "CONTEXT", conflicts_with = "data", value_parser = crate::values::context)]
    pub(crate) context: Option<Bytes>,
    #[command(flatten)]
    pub(crate) condition: crate::conditions::Conditions,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass scan --prefix user/ --limit 10\n  \
    stormglass scan --from b --until d --data ./data\n  \
    stormglass scan --reverse --limit 1 --data ./data   # the last key\n  \
    stormglass scan --all --json > rows.json\n\n\
    Each line is one row: key, tab, value. A newline within a row is shown as \\n. With --json, a key or value that is \
    not UTF-8 also has a key_base64 or value_base64 field; use that field when it is present. If rows remain at the \
    limit, the resume key is printed to standard error: with --json as {\"more\": true, \"from\": KEY}, or \"until\" with \
    --reverse.")]
pub(crate) struct Scan {
    /// Start key, inclusive.
    #[arg(long, value_name = "KEY", default_value = "", allow_negative_numbers = true)]
    pub(crate) from: String,
    /// End key, exclusive; empty for no limit.
    #[arg(long, value_name = "KEY", default_value = "", allow_negative_numbers = true)]
    pub(crate) until: String,
    /// Only keys with this prefix.
    #[arg(long, value_name = "PREFIX", default_value = "", allow_negative_numbers = true)]
    pub(crate) prefix: String,
    /// Scan in descending key order (with --data).
    #[arg(long, requires = "data")]
    pub(crate) reverse: bool,
    /// Maximum number of rows.
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub(crate) limit: usize,
    /// Return all rows.
    #[arg(long, conflicts_with = "limit")]
    pub(crate) all: bool,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 the node can write at the default consistency level; 1 it cannot, and the reason is printed (its engine \
    stopped after an I/O error, its disk is full, or it cannot reach a quorum); 3 it does not respond.\n\n\
    Examples:\n  \
    stormglass health --node 10.0.0.7:7101 || page-somebody\n  \
    stormglass health --json    # {\"can_write\": false, \"reason\": \"...\", ...}"
)]
pub(crate) struct Health {
    /// The node to connect to.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    pub(crate) node: String,
    /// How long the node waits for the other replicas.
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Ring {
    /// Show a key's placement: hash -> token -> partition -> nodes.
    Explain(Explain),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass ring explain user1 --node 10.0.0.7:7101\n  \
    stormglass ring explain user1 --config n1.yaml\n\n\
    With --config, the node in that file is queried, unless --node names another. If it is down and the file has \
    `nodes:`, the cluster's initial placement is shown. Keyspaces with their own replication factor use more or fewer of \
    these replicas.")]
pub(crate) struct Explain {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// KEY is base64, as in the key_base64 field of --json output.
    #[arg(long)]
    pub(crate) key_base64: bool,
    /// The node.yaml of any node in the cluster.
    #[arg(long, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// The node to connect to [env: STORMGLASS_NODE] [default: 127.0.0.1:7101].
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) node: Option<String>,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples against nodes:\n  \
    stormglass bench --node 127.0.0.1:7101 --operations 10000 --acked acked.tsv\n  \
    stormglass bench --node 127.0.0.1:7101 --verify acked.tsv\n  \
    stormglass bench --time 30s --keys 1000 --reads 90\n\n\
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
    /// Total number of operations; 10,000 unless --time is given.
    #[arg(long, value_name = "N")]
    pub(crate) operations: Option<u64>,
    /// Run for this long instead of a fixed number of operations.
    #[arg(long, value_name = "TIME", value_parser = parse_duration, conflicts_with_all = ["operations", "verify"])]
    pub(crate) time: Option<Duration>,
    /// Number of clients, each with one operation in flight.
    #[arg(long, value_name = "N", default_value_t = 16)]
    pub(crate) clients: u64,
    /// Number of distinct keys. Against nodes, 0 gives every write a new key; with --data, 0 means 100,000.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) keys: u64,
    /// Value size in bytes.
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub(crate) value_bytes: usize,
    /// Percentage of operations that are reads (requires --keys).
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=100))]
    pub(crate) reads: u8,
    /// Consistency level: one, quorum, local_quorum, all, or a number.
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
    /// Write the operation history as JSON lines, in the format that `storm check` reads.
    #[arg(long, value_name = "FILE")]
    pub(crate) history: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) embedded: EmbeddedBench,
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
