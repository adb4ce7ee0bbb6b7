//! The arguments of `run`, `crashes` and `list`, and the seed ranges that many commands take.
//! The other commands declare their arguments in their own modules.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};
use stormglass_tools::campaign::Shard;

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
    #[command(flatten)]
    pub(crate) selection: crate::selection::Selection,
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
pub fn parse_seeds(text: &str) -> Result<(u64, u64), String> {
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
