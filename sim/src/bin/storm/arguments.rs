//! What can be typed, and the help that teaches it. Whatever cannot be understood is bad usage: clap says what is wrong, and
//! ends with exit code 2.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};

/// The laboratory: the real database in a sealed world, where a seed decides what goes wrong.
#[derive(Debug, Parser)]
#[command(
    name = "storm",
    version,
    max_term_width = 100,
    after_help = "Exit codes: 0 everything held; 1 an expectation \
    failed, or too little happened to prove anything; 2 bad input or usage; 3 the environment failed; 4 undecided within the \
    given bound.\n\nStart with:\n  storm list\n  storm run standard --seed 42"
)]
pub(crate) struct Arguments {
    /// Print JSON for programs.
    #[arg(long, global = true)]
    pub(crate) json: bool,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Replay one scenario with one seed, and print the verdict.
    Run(Run),
    /// Run scenarios over many seeds on all cores, and shrink what does not hold.
    Fuzz(crate::fuzz::Fuzz),
    /// Make a failing scenario as small as it can be while it fails the same way.
    Shrink(crate::shrink::Shrink),
    /// Run the same seeds again, here and in another process: their traces must be the same.
    Determinism(crate::determinism::Determinism),
    /// Show where two runs part.
    Diff(crate::diff::Diff),
    /// Lose power at every I/O boundary of the storage engine, in every way a disk allows, and judge what is found.
    Crashes(Crashes),
    /// Judge the history of any database: is it linearizable?
    Check(crate::check::Check),
    /// Make a history, linearizable or not, to try checkers on.
    Generate(crate::generate::Generate),
    /// Record the system calls of the real program, lose power between any two of them, and judge what is found.
    Syscalls(crate::syscalls::Syscalls),
    /// Attack the engine with real threads on a real disk, where nobody takes turns.
    Threads(crate::threads::Threads),
    /// Attack the engine's transactions, many at once, and judge what clients saw; or judge a history of transactions.
    Transactions(crate::transactions::Transactions),
    /// Hold the consensus machine against the Raft paper, in long random lives or in every state that a small group reaches.
    Consensus(crate::consensus::Consensus),
    /// Go to every state that the rules of a replica set allow, and show what each rule is for.
    ReplicaSets(crate::replica_sets::ReplicaSets),
    /// Say where the bytes go: what a workload makes a compaction strategy write, read and keep.
    Amplify(crate::amplify::Amplify),
    /// List the scenario library, one line each.
    List(List),
    /// Write a page that opens from a file: of one run, of a campaign, or of what every quorum gives and costs.
    Report(crate::report::Report),
    /// Mutation testing: build known bugs into a copy of the source tree, and measure which of them are found.
    Museum(crate::museum::Museum),
    /// Say which code of the engine and the cluster no simulated run reaches, the largest function first.
    Coverage(crate::coverage::Coverage),
}

#[derive(Debug, Args)]
#[command(
    after_help = "The same scenario and seed give the same trace hash, on every machine, in debug and release. The \
    verdict is `holds`, `fails`, `vacuous` (too little happened to prove anything) or `undecided`.\n\nWith --real each node is \
    a `stormglass serve` behind a proxy that cuts and slows its links. Crashes kill processes; clocks, disks that lie and \
    single lost frames are left out, and a scenario that is about nothing else is refused (exit code 2). The seed decides \
    what is sent and what goes wrong, but not what the machine makes of it: two runs differ.\n\nExamples:\n  storm run \
    a-cut-off-minority-refuses --seed 42\n  storm run a-cut-off-minority-refuses --real"
)]
pub(crate) struct Run {
    /// A file, or a name of the library (`storm list`); or `swarm`, whose scenario the seed draws.
    #[arg(value_name = "SCENARIO.yaml")]
    pub(crate) scenario: PathBuf,
    /// The seed; without it, the scenario's own.
    #[arg(long, value_name = "N")]
    pub(crate) seed: Option<u64>,
    /// Write report.html, report.md, report.json, charts and the history here.
    #[arg(long, value_name = "DIR")]
    pub(crate) out: Option<PathBuf>,
    /// Print the last N events of the trace as well.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) events: usize,
    /// Print every event of the trace, as it happens: virtual microseconds, whose, what, and words in hexadecimal.
    #[arg(long)]
    pub(crate) trace: bool,
    /// Print the scenario as a file has it, every default filled in, and run nothing.
    #[arg(long)]
    pub(crate) print: bool,
    /// Run it with real node processes on this machine, in real time: what cannot be done to them is told first.
    #[arg(long, conflicts_with_all = ["events", "trace", "print"])]
    pub(crate) real: bool,
    /// The program of the nodes with --real; without it, `stormglass` beside this program.
    #[arg(long, value_name = "PATH", requires = "real")]
    pub(crate) program: Option<PathBuf>,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  storm crashes --time 5m\n  storm crashes --seed 3 --state 1207\n\nA state is a distinct disk, \
    counted once however many crashes lead to it. Unsynced names and bytes are each kept, lost, cut or torn: every \
    combination while they are few, a sample drawn from the seed beyond."
)]
pub(crate) struct Crashes {
    /// How long to go on.
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = humantime::parse_duration)]
    pub(crate) time: Duration,
    /// The first seed; others follow until the time is up.
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub(crate) seed: u64,
    /// Seeds at a time; without it, one for each processor.
    #[arg(long, value_name = "N")]
    pub(crate) jobs: Option<usize>,
    /// Stop after so many states.
    #[arg(long, value_name = "N")]
    pub(crate) states: Option<u64>,
    /// Stop after so many seeds.
    #[arg(long, value_name = "N")]
    pub(crate) seeds: Option<u64>,
    /// Stop after so many violations.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) violations: u64,
    /// Only lose power, or only let calls fail and damage files; without it, both.
    #[arg(long, value_enum, value_name = "WHAT", conflicts_with_all = ["state", "trial"])]
    pub(crate) only: Option<Only>,
    /// Judge this state of the first seed again, and tell of no other.
    #[arg(long, value_name = "N", conflicts_with = "trial")]
    pub(crate) state: Option<u64>,
    /// Make this trial of the first seed, with its fault, again, and tell of no other.
    #[arg(long, value_name = "N")]
    pub(crate) trial: Option<u64>,
}

/// What is done to the storage engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Only {
    /// Power is lost: crash states.
    States,
    /// Calls fail, and what was synced is damaged.
    Faults,
}

#[derive(Debug, Args)]
pub(crate) struct List {
    /// A folder of scenario files; without it scenarios/, and where there is no such folder the library inside the program.
    #[arg(value_name = "DIR")]
    pub(crate) directory: Option<PathBuf>,
}

/// `A..B`, the first seed and the last.
pub(crate) fn parse_seeds(text: &str) -> Result<(u64, u64), String> {
    let parse = |number: &str| number.parse::<u64>().map_err(|error| format!("`{number}`: {error}"));
    let (first, last) = match text.split_once("..") {
        Some((first, last)) => (parse(first)?, parse(last.trim_start_matches('='))?),
        None => (parse(text)?, parse(text)?),
    };
    if first > last {
        Err(format!("`{text}` has no seed: write the smaller one first, as in 1..50"))
    } else {
        Ok((first, last))
    }
}
