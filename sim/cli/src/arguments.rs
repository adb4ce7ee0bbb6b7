//! Command-line arguments and their help text.
//! Invalid arguments are usage errors: clap reports them and exits with code 2.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};
use stormglass_tools::campaign::Shard;

/// Deterministic simulation testing for Stormglass: runs the real database code with faults chosen by a seed.
#[derive(Debug, Parser)]
#[command(
    name = "storm",
    version,
    max_term_width = 100,
    after_help = "Exit codes: 0 all checks passed; 1 an expectation failed, or too little happened to prove anything; 2 invalid input \
    or usage; 3 environment failure; 4 undecided within the given bound.\n\n\
    Examples:\n  \
    storm list\n  \
    storm run standard --seed 42"
)]
pub(crate) struct Arguments {
    /// Print JSON.
    #[arg(long, global = true)]
    pub(crate) json: bool,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Replay one scenario with one seed, and print the verdict.
    Run(Run),
    /// Run scenarios over many seeds on all cores, and shrink the failures.
    Fuzz(crate::fuzz::Fuzz),
    /// Minimize a failing scenario while preserving its failure.
    Shrink(crate::shrink::Shrink),
    /// Show what led to a failure, and when it became inevitable.
    Explain(crate::explain::Explain),
    /// Check that rerunning the same seeds, in this process and in another, gives identical traces.
    Determinism(crate::determinism::Determinism),
    /// Show where two runs diverge.
    Diff(crate::diff::Diff),
    /// Serve DynamoDB's protocol from a simulated cluster, and run an application's tests against its faults.
    Dynamodb(crate::dynamodb::Dynamodb),
    /// Simulate power loss at every I/O boundary of the storage engine, and check recovery.
    Crashes(Crashes),
    /// Check an operation history from any database for linearizability.
    Check(crate::check::Check),
    /// Generate a linearizable or non-linearizable history for testing checkers.
    Generate(crate::generate::Generate),
    /// Trace the system calls of any program, or of stormglass, simulate power loss between them, and check recovery.
    Syscalls(crate::syscalls::Syscalls),
    /// Stress-test the engine with real threads on a real disk.
    Threads(crate::threads::Threads),
    /// Test the engine's concurrent transactions, or check a transaction history.
    Transactions(crate::transactions::Transactions),
    /// Check Raft's safety properties in randomized executions, or exhaustively for a small group.
    Consensus(crate::consensus::Consensus),
    /// Model-check the replica set protocol, and show why each of its rules is needed.
    ReplicaSets(crate::replica_sets::ReplicaSets),
    /// Predict the write, read and space amplification of a workload under a compaction strategy.
    Amplify(crate::amplify::Amplify),
    /// List the scenario library by topic.
    List(List),
    /// Write a standalone HTML report on a run, a campaign, quorum trade-offs or amplification.
    #[command(after_help = "Example:\n  storm report run standard --seed 42 --out out/run")]
    Report(crate::report::Report),
    /// Mutation testing: build known bugs into a copy of the source tree, and measure which of them are found.
    Museum(crate::museum::Museum),
    /// List the engine and cluster functions that no simulated run reaches, largest first.
    Coverage(crate::coverage::Coverage),
}

#[derive(Debug, Args)]
#[command(
    after_help = "The same scenario and seed give the same trace hash on every machine, in debug and release builds. The verdict is \
    `holds`, `fails`, `vacuous` (too little happened to prove anything) or `undecided`.\n\n\
    With --real, each node is a `stormglass serve` process behind a proxy that cuts and delays its links, and crashes \
    kill processes. Clock faults, disk faults and the loss of single frames are omitted; a scenario with no other faults \
    is rejected (exit code 2). The seed determines the requests and faults, but not their timing on the machine, so runs \
    differ.\n\n\
    Examples:\n  \
    storm run network-minority-partition --seed 42\n  \
    storm run network-minority-partition --real"
)]
pub(crate) struct Run {
    /// A file, a library scenario (see `storm list`), or `swarm` to generate a scenario from the seed.
    #[arg(value_name = "SCENARIO.yaml")]
    pub(crate) scenario: PathBuf,
    /// The seed [default: the scenario's own].
    #[arg(long, value_name = "N")]
    pub(crate) seed: Option<u64>,
    /// Write report.html, report.md, report.json, charts and the history to this directory.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Also print the last N events of the trace.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) events: usize,
    /// Print every trace event as it happens: virtual time in microseconds, source, kind, and data in hexadecimal.
    #[arg(long)]
    pub(crate) trace: bool,
    /// Print the scenario as YAML instead of running it. Settings at their default value may be omitted. For `swarm`, it lacks
    /// the faults that a replay adds: `storm fuzz swarm --seeds N --out DIR` saves a failing replay.
    #[arg(long)]
    pub(crate) print: bool,
    /// Run with real node processes on this machine, in real time. Unsupported faults are listed first.
    #[arg(long, conflicts_with_all = ["events", "trace", "print"])]
    pub(crate) real: bool,
    /// The node executable for --real [default: `stormglass` next to this program].
    #[arg(long, value_name = "PATH", requires = "real")]
    pub(crate) program: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm crashes --time 5m\n  \
    storm crashes --seed 3 --state 1207\n\n\
    A crash state is a distinct disk image, counted once however many crashes produce it. Each unsynced directory entry \
    and write is kept, lost, truncated or torn. All combinations are tried if there are few; otherwise the seed selects a \
    sample.")]
pub(crate) struct Crashes {
    /// Time limit.
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = humantime::parse_duration)]
    pub(crate) time: Duration,
    /// The first seed; consecutive seeds follow until the time is up.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) seed: u64,
    /// Seeds to run in parallel [default: one per CPU].
    #[arg(long, value_name = "N")]
    pub(crate) jobs: Option<usize>,
    /// Run only shard I of N of the seeds.
    #[arg(long, value_name = "I/N", default_value_t = Shard::WHOLE, conflicts_with_all = ["state", "trial"])]
    pub(crate) shard: Shard,
    /// Stop after N crash states.
    #[arg(long, value_name = "N")]
    pub(crate) states: Option<u64>,
    /// Stop after N seeds.
    #[arg(long, value_name = "N")]
    pub(crate) seeds: Option<u64>,
    /// Stop after N violations.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) violations: u64,
    /// Test only power loss, or only I/O errors and corruption [default: both].
    #[arg(long, value_enum, value_name = "WHAT", conflicts_with_all = ["state", "trial"])]
    pub(crate) only: Option<Only>,
    /// Replay only this crash state of the first seed.
    #[arg(long, value_name = "N", conflicts_with = "trial")]
    pub(crate) state: Option<u64>,
    /// Replay only this fault-injection trial of the first seed.
    #[arg(long, value_name = "N")]
    pub(crate) trial: Option<u64>,
}

/// The kinds of fault injected into the storage engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Only {
    /// Power loss (crash states).
    States,
    /// I/O errors and corruption of synced data.
    Faults,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  storm list\n  storm list scenarios --json")]
pub(crate) struct List {
    /// A directory of scenario files [default: scenarios/ if it exists, otherwise the built-in library].
    #[arg(value_name = "DIR")]
    pub(crate) directory: Option<PathBuf>,
}

/// Parses an inclusive seed range `A..B`, or a single seed.
pub(crate) fn parse_seeds(text: &str) -> Result<(u64, u64), String> {
    let parse = |number: &str| number.parse::<u64>().map_err(|error| format!("`{number}`: {error}"));
    let (first, last) = match text.split_once("..") {
        Some((first, last)) => (parse(first)?, parse(last.trim_start_matches('='))?),
        None => (parse(text)?, parse(text)?),
    };
    if first > last {
        Err(format!("empty seed range `{text}`: put the smaller seed first, as in 1..50"))
    } else {
        Ok((first, last))
    }
}
