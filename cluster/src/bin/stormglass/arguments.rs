//! What can be typed, and the help that teaches it. Values are parsed here as far as they can be without looking at the world;
//! clap refuses the rest with exit code 2.

use std::path::PathBuf;
use std::time::Duration;

use bytes::Bytes;
use clap::{Args, Parser, Subcommand};
use cluster::config::parse_duration;
use cluster::coordinator::Level;

use crate::bench::Workload;
use crate::cluster_arguments::{Cluster, Keyspace, Metadata};
use crate::engine_arguments::{EngineArguments, parse_bytes};
use crate::operator_arguments::{
    Backup, Backups, Checkpoint, ExplainKey, Inspect, Maintain, Restore, Statistics, Verify,
};

/// The node that is asked unless another one is named.
pub(crate) const USUAL_NODE: &str = "127.0.0.1:7101";

/// The variable that names another one for all commands; a flag wins.
pub(crate) const NODE_VARIABLE: &str = "STORMGLASS_NODE";

/// What `--node` is when it was not given, for commands in which only a flag counts as given.
pub(crate) fn usual_node() -> String {
    std::env::var(NODE_VARIABLE).unwrap_or_else(|_| USUAL_NODE.to_string())
}

/// A Dynamo-style database node, and its operator's tools.
#[derive(Debug, Parser)]
#[command(
    name = "stormglass",
    version,
    max_term_width = 100,
    after_help = "Exit codes: 0 done; 1 a check failed, the key \
    has no value, or the node cannot write; 2 bad input or usage; 3 the environment failed (disk full, port taken, no node there); 4 unknown \
    whether it happened: read to find out.\n\nSTORMGLASS_NODE=HOST:PORT names the node to ask for every command with --node; \
    a flag wins."
)]
pub(crate) struct Arguments {
    /// Print JSON, one value a line, for programs.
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
    /// Read and change JSON documents, also a part of them.
    #[command(subcommand)]
    Document(crate::documents::Document),
    /// Read and change cells: rows of families, with versions by time.
    #[command(subcommand)]
    Cell(crate::cells::CellCommand),
    /// Show a node's state and counters; the exit code says whether it can write.
    Status(Health),
    /// Check whether a node can write; the exit code is the answer.
    Health(Health),
    /// Found a cluster, see how it is, change its members.
    #[command(subcommand)]
    Cluster(Cluster),
    /// See and change what all nodes agree on.
    #[command(subcommand)]
    Metadata(Metadata),
    /// Make, change, remove and list keyspaces.
    #[command(subcommand)]
    Keyspace(Keyspace),
    /// Make all replicas equal now, which nodes also do by themselves, and show when they were.
    Repair(crate::repairing::Repair),
    /// Show which keys and partitions are asked for most, and what helps.
    Hot(crate::hot::Hot),
    /// Show how the cluster is: whether writes are safe, which node is unwell and why.
    Top(crate::console::top::Top),
    /// Say why reading a key is slow: coordinator, replicas and their engines in one answer.
    Why(crate::console::why::Why),
    /// Show the system tables of a node: levels, compactions, slow requests, figures of the last hour.
    System(crate::console::tables::System),
    /// Explain where keys live.
    #[command(subcommand)]
    Ring(Ring),
    /// Look at files on disk, damage pointed at. Reads only; works beside a running node.
    #[command(subcommand)]
    Inspect(Inspect),
    /// Read everything of a data directory, and say whether it is sound.
    Verify(Verify),
    /// Say why reading a key costs what it costs, source by source.
    Explain(ExplainKey),
    /// Tell what a data directory holds: levels, memory, amplification, cache, filters.
    #[command(visible_alias = "stats")]
    Statistics(Statistics),
    /// Write everything that is only in the log to a table.
    Flush(Maintain),
    /// Merge everything into the last level: no old version, no tombstone is left.
    Compact(crate::operator_maintenance::Compact),
    /// Check a running node's tables, and rebuild corrupt blocks from the other replicas.
    Scrub(crate::operator_maintenance::Scrub),
    /// Make a copy of a data directory by links.
    Checkpoint(Checkpoint),
    /// Copy what is new in a data directory into a folder of backups.
    Backup(Backup),
    /// List the backups in a folder, verify or remove them.
    Backups(Backups),
    /// Make a data directory of a backup, every byte checked.
    Restore(Restore),
    /// Break and heal a cluster of real processes on this machine, on a page in your browser.
    Demo(crate::demo::Arguments),
    /// Generate load, note what was acknowledged, and verify it later.
    Bench(Bench),
    /// Show on this machine what the engine promises: each experiment's --help says what it teaches.
    #[command(subcommand)]
    Experiment(crate::experiment::Experiment),
}

#[derive(Debug, Args)]
#[command(
    after_help = "A node.yaml:\n\n  node: n1\n  data: ./data/n1\n  nodes:                  # who found the cluster, once, when all are \
    there\n    n1: 127.0.0.1:7101\n    n2: 127.0.0.1:7102\n    n3: 127.0.0.1:7103\n  replication: 3          # replicas of each \
    key\n  partitions: 64          # a power of two; for ever\n  durability: always      # always | interval 10ms | none\n  \
    wal_segment_bytes: 67108864  # the log goes on in a new file at about this length\n  max_clock_offset: 500ms # newer \
    versions from further in the future are refused\n  request_timeout: 1s\n\nor, for a node that is told whose it is (`stormglass \
    cluster init`, `stormglass cluster add`), instead of nodes:\n\n  listen: 127.0.0.1:7101\n\nThe log goes to standard error: time, level \
    (INFO, WARN, ERROR) and reason in each line; JSON with --json.\n\nSIGTERM and SIGINT let the requests that have begun end, \
    for at most request_timeout, and close the data. A second one stops at once (exit code 4): the next start recovers. SIGHUP \
    changes nothing."
)]
pub(crate) struct Serve {
    /// The node's configuration.
    #[arg(long, value_name = "FILE")]
    pub(crate) config: PathBuf,
    /// Keep the backups that `stormglass cluster backup` asks for in a folder of the node's name in this one; default: `backups` beside
    /// the data.
    #[arg(long, value_name = "DIR")]
    pub(crate) backups: Option<PathBuf>,
    /// Remember this much of what another node misses while it is away, for each of them. Of what is beyond only the partitions are
    /// remembered: they are compared first when the node is back. 0: nothing else.
    #[arg(long, value_name = "SIZE", default_value = "128MiB", value_parser = engine::quantity::bytes)]
    pub(crate) hints: u64,
    /// Serve HTTP and JSON here too, as in 127.0.0.1:8101. Whoever reaches this address can read and change everything.
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) http: Option<String>,
    /// Stop when standard input ends, as at SIGTERM. A program that starts nodes and keeps the other end of the pipe takes them with it,
    /// however it ends.
    #[arg(long)]
    pub(crate) end_with_input: bool,
}

/// The node, or the directory, that a command works on.
#[derive(Debug, Clone, Args)]
pub(crate) struct Target {
    /// The node to ask, as HOST:PORT; any node serves any key.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    pub(crate) node: String,
    /// KEY is written in base64, as in key_base64 of --json output: for keys that are not text.
    #[arg(long)]
    pub(crate) key_base64: bool,
    /// Work on this directory without a server (created when missing by put).
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Option<PathBuf>,
    /// The keyspace, made with `stormglass keyspace create`; default: the unnamed one.
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true, conflicts_with = "data")]
    pub(crate) keyspace: String,
    /// How many replicas must answer: one, quorum, local_quorum (of the asked node's data centre), all, or a number; without it, what the keyspace says, and else quorum.
    #[arg(long, value_name = "LEVEL")]
    pub(crate) consistency: Option<Level>,
    /// How long the node may try before it gives up.
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
    /// Show each replica's answer: when it came, with which version, and whether the replica was repaired.
    #[arg(long)]
    pub(crate) report: bool,
    #[command(flatten)]
    pub(crate) engine: EngineArguments,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  stormglass get user1\n  stormglass get portrait > portrait.png   # exactly the bytes that were \
    put\n  stormglass get --key-base64 /wE= --json\n\nOn a terminal the value ends with a line end, and control characters are \
    escaped. With --json, a value that is not UTF-8 text has a field value_base64, and a key key_base64: read these where they \
    are, and value and key where they are not."
)]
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
    /// Take the value from this file instead; `-` is standard input.
    #[arg(long, value_name = "FILE", conflicts_with = "value")]
    pub(crate) file: Option<PathBuf>,
    /// Put the value in the place of those that `get` showed with this context, where the keyspace keeps siblings; without one it stands
    /// beside them.
    #[arg(long, value_name = "CONTEXT", conflicts_with = "data", value_parser = crate::values::context)]
    pub(crate) context: Option<Bytes>,
    #[command(flatten)]
    pub(crate) condition: crate::conditions::OfPut,
    /// Let the value expire after this time, such as 10s or 1h (with --data).
    #[arg(long, value_name = "TIME", value_parser = parse_duration, requires = "data")]
    pub(crate) ttl: Option<Duration>,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
pub(crate) struct Delete {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// Delete the values that `get` showed with this context, where the keyspace keeps siblings; others stay.
    #[arg(long, value_name = "CONTEXT", conflicts_with = "data", value_parser = crate::values::context)]
    pub(crate) context: Option<Bytes>,
    #[command(flatten)]
    pub(crate) condition: crate::conditions::Conditions,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  stormglass scan --prefix user/ --limit 10\n  stormglass scan --from b --until d --data \
    ./data\n  stormglass scan --reverse --limit 1 --data ./data   # the last key\n  stormglass scan --all --json > rows.json\n\nOne row a line: key, tab, \
    value; a line end within a row is shown as \\n. With --json, what is not UTF-8 text has a field key_base64 or value_base64: \
    read these where they are. When the limit was reached and there is more, standard error says where to go on: with --json \
    as {\"more\": true, \"from\": KEY}, or \"until\" with --reverse."
)]
pub(crate) struct Scan {
    /// The first key of interest.
    #[arg(long, value_name = "KEY", default_value = "", allow_negative_numbers = true)]
    pub(crate) from: String,
    /// The first key not of interest; empty for no end.
    #[arg(long, value_name = "KEY", default_value = "", allow_negative_numbers = true)]
    pub(crate) until: String,
    /// Only keys that begin like this.
    #[arg(long, value_name = "PREFIX", default_value = "", allow_negative_numbers = true)]
    pub(crate) prefix: String,
    /// From the last key to the first (with --data).
    #[arg(long, requires = "data")]
    pub(crate) reverse: bool,
    /// Most rows.
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub(crate) limit: usize,
    /// All rows, however many there are.
    #[arg(long, conflicts_with = "limit")]
    pub(crate) all: bool,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Exit codes: 0 the node can write at the default level; 1 it cannot, and the reason is said: its engine has stopped \
    after an I/O error, its disk is full, too few replicas can be reached for a quorum; 3 no node answers.\n\nExamples:\n  \
    stormglass health --node 10.0.0.7:7101 || page-somebody\n  stormglass health --json    # {\"can_write\": false, \
    \"reason\": \"...\", ...}"
)]
pub(crate) struct Health {
    /// The node to ask, as HOST:PORT.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    pub(crate) node: String,
    /// How long the node may wait for the other replicas.
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Ring {
    /// Show for a key: hash -> token -> partition -> nodes.
    Explain(Explain),
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  stormglass ring explain user1 --node 10.0.0.7:7101\n  stormglass ring explain user1 --config n1.yaml\n\n\
    A node.yaml with `nodes:` is enough to know, and no node needs to run. The members of a cluster with `listen:` change: \
    then the node of that file is asked, unless --node names another. Keyspaces with a replication of their own have more or fewer \
    of these replicas."
)]
pub(crate) struct Explain {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// KEY is written in base64, as in key_base64 of --json output.
    #[arg(long)]
    pub(crate) key_base64: bool,
    /// A node.yaml of the cluster.
    #[arg(long, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// The node to ask, as HOST:PORT [env: STORMGLASS_NODE] [default: 127.0.0.1:7101].
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) node: Option<String>,
}

#[derive(Debug, Args)]
#[command(after_help = "On nodes:\n  stormglass bench --node 127.0.0.1:7101 --operations 10000 --acked acked.tsv\n  \
    stormglass bench --node 127.0.0.1:7101 --verify acked.tsv\n  stormglass bench --time 30s --keys 1000 --reads 90\n\nOn a directory, without a server:\n  stormglass bench \
    --data ./b --workload fill-random --keys 1000000\n  stormglass bench --data ./b --workload read-random --keys 1000000 \
    --time 10s --threads 2\n  stormglass bench --data ./b --workload a --keys 1000000 --strategy tiered --memory \
    64MiB\n\nWorkloads: fill-sequential, fill-random, overwrite, read-random, read-missing, seek, and the mixes of YCSB:\n  \
    a half reads, half updates   b 95% reads      c reads only\n  d 95% reads of the newest    e 95% short scans   f half \
    read-modify-writes\nWhat a workload reads is loaded first when it is not there. Values cannot be compressed unless \
    --compressible says so.")]
pub(crate) struct Bench {
    /// The nodes to ask, as HOST:PORT; give it several times to spread the clients over them [env: STORMGLASS_NODE]
    /// [default: 127.0.0.1:7101].
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) node: Vec<String>,
    /// How many operations in all; 10,000 unless --time is given.
    #[arg(long, value_name = "N")]
    pub(crate) operations: Option<u64>,
    /// How long, instead of how many operations.
    #[arg(long, value_name = "TIME", value_parser = parse_duration, conflicts_with_all = ["operations", "verify"])]
    pub(crate) time: Option<Duration>,
    /// Clients, each with one operation in flight.
    #[arg(long, value_name = "N", default_value_t = 16)]
    pub(crate) clients: u64,
    /// Different keys. On nodes, 0 gives every write a key of its own; on a directory, 0 is 100,000.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) keys: u64,
    /// Bytes of each value.
    #[arg(long, value_name = "N", default_value_t = 100)]
    pub(crate) value_bytes: usize,
    /// Reads in a hundred operations (needs --keys).
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=100))]
    pub(crate) reads: u8,
    /// How many replicas must answer: one, quorum, local_quorum, all, or a number.
    #[arg(long, value_name = "LEVEL", default_value = "quorum")]
    pub(crate) consistency: Level,
    /// How long a node may try before it gives up.
    #[arg(long, value_name = "TIME", default_value = "1s", value_parser = parse_duration)]
    pub(crate) timeout: Duration,
    /// Note here every key that is sent, and every one that is acknowledged. On nodes, each key is its own (--keys 0).
    #[arg(long, value_name = "FILE")]
    pub(crate) acked: Option<PathBuf>,
    /// Do not write: check that everything acknowledged in this file is there, and nothing that was never sent.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["acked", "history"])]
    pub(crate) verify: Option<PathBuf>,
    /// Write the history of all operations as JSON lines, in the laboratory's format.
    #[arg(long, value_name = "FILE")]
    pub(crate) history: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) embedded: EmbeddedBench,
}

/// Load on a directory.
#[derive(Debug, Args)]
#[command(next_help_heading = "On a directory, with --data")]
pub(crate) struct EmbeddedBench {
    /// Work on this directory without a server; made when missing.
    #[arg(long, value_name = "DIR", conflicts_with_all = ["node", "verify", "history", "reads"])]
    pub(crate) data: Option<PathBuf>,
    /// What to do.
    #[arg(long, value_name = "NAME", default_value = "fill-random", requires = "data")]
    pub(crate) workload: Workload,
    /// Tasks, each with one operation in flight.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "data")]
    pub(crate) threads: u64,
    /// Writes in a batch, in the fills and in overwrite.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "data")]
    pub(crate) batch: u64,
    /// Keys that seek and workload e read behind the one they look for.
    #[arg(long, value_name = "N", default_value_t = 10, requires = "data")]
    pub(crate) scan: u64,
    /// How much of each value is the same byte, in percent.
    #[arg(long, value_name = "PERCENT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=100), requires = "data")]
    pub(crate) compressible: u8,
    /// Log segments go on in a new file at about this length.
    #[arg(long, value_name = "SIZE", value_parser = parse_bytes, requires = "data")]
    pub(crate) segment: Option<usize>,
    /// What the keys and values are drawn from.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "data")]
    pub(crate) seed: u64,
    #[command(flatten)]
    pub(crate) engine: EngineArguments,
}
