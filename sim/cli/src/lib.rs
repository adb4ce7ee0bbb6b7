//! `storm`: the simulator's command line. It replays scenarios by seed and reports their verdicts.
//!
//! Exit codes: 0 all checks passed; 1 an expectation failed or the run was vacuous; 2 invalid input or usage; 3 environment failure; 4
//! undecided within the given bound.
//!
//! Most modules are one command each. `command_line` declares them all. What is public here is for the package `mutants`.

mod amplify;
mod amplify_odds;
mod amplify_theory;
mod arguments;
mod calibrate;
pub mod campaign;
mod check;
mod command_line;
mod consensus;
mod crashes;
mod determinism;
mod diff;
mod dynamodb;
mod explain;
mod fuzz;
mod generate;
mod knock_outs;
mod list;
mod named;
pub mod progress;
mod replica_sets;
mod report;
pub mod results;
mod run;
mod selection;
mod shrink;
mod signals;
mod syscalls;
mod threads;
mod transactions;
mod transactions_check;
mod watchdog;
mod workers;
mod workload;

use std::path::Path;
use std::process::ExitCode;

use clap::FromArgMatches;
use reports::facts::Verdict;
pub use stormglass_runner::world::CountingAllocator;

pub use arguments::parse_seeds;
use command_line::{Arguments, Command};
pub use watchdog::LIMIT as WATCHDOG_VARIABLE;

/// The version, and the commit of a release build.
const BUILD: &str = concat!(env!("CARGO_PKG_VERSION"), " (", env!("STORMGLASS_BUILD"), ")");

const IS_LINUX: bool = cfg!(target_os = "linux");

/// Adds the checks of the packages above the runner. Call it before any scenario runs.
pub fn register_checks() {
    stormglass_sim_dynamodb::register();
}

/// Runs the command given on the command line, and returns its exit code.
pub fn main() -> ExitCode {
    let matches = command_line::declaration().get_matches();
    let arguments = Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let json = arguments.json;
    register_checks();
    let done = match &arguments.command {
        Command::Syscalls(_) if !IS_LINUX => Err(Failed::needs_linux("syscalls", "trace system calls")),
        Command::Threads(_) if !IS_LINUX => Err(Failed::needs_linux("threads", "evict files from the page cache")),
        Command::Calibrate(_) if !IS_LINUX => Err(Failed::needs_linux("calibrate", "read the CPU time of processes")),
        Command::Run(run) if run.real || run.print => run::run(run, json),
        Command::Run(run) => watchdog::supervise(|| run::run(run, json)),
        Command::Worker => workers::serve(),
        Command::Fuzz(fuzz) => fuzz::fuzz(fuzz, json),
        Command::Shrink(shrink) => shrink::shrink(shrink, json),
        Command::Explain(explain) => watchdog::supervise(|| explain::explain(explain, json)),
        Command::Determinism(determinism) => determinism::determinism(determinism, json),
        Command::Diff(diff) => diff::diff(diff, json),
        Command::Dynamodb(dynamodb) => dynamodb::dynamodb(dynamodb, json),
        Command::Crashes(crashes) => crashes::crashes(crashes, json),
        Command::Check(arguments) => check::check(arguments, json),
        Command::Generate(arguments) => generate::generate(arguments, json),
        Command::Syscalls(syscalls) => syscalls::syscalls(syscalls, json),
        Command::Threads(threads) => threads::threads(threads, json),
        Command::Transactions(transactions) => transactions::transactions(transactions, json),
        Command::Consensus(consensus) => consensus::consensus(consensus, json),
        Command::ReplicaSets(arguments) => Ok(replica_sets::replica_sets(arguments, json)),
        Command::Amplify(amplify) => amplify::amplify(amplify, json),
        Command::Workload(arguments) => workload::workload(arguments, json),
        Command::Calibrate(arguments) => calibrate::calibrate(arguments, json),
        Command::List(list) => list::list(list, json),
        Command::KnockOuts(arguments) => watchdog::supervise(|| knock_outs::knock_outs(arguments, json)),
        Command::Museum(_) => Err(Failed::needs_checkout("museum")),
        Command::Coverage(_) => Err(Failed::needs_checkout("coverage")),
        Command::Report(report) => report::report(report, json),
    };
    done.unwrap_or_else(|failed| failed.report(json))
}

/// A command failure, with its exit code.
#[derive(Debug)]
pub struct Failed {
    pub code: u8,
    pub message: String,
}

impl Failed {
    /// 2: bad input or usage.
    pub fn usage(message: impl ToString) -> Self {
        Self { code: 2, message: message.to_string() }
    }

    /// 3: the environment failed.
    pub fn environment(message: impl ToString) -> Self {
        Self { code: 3, message: message.to_string() }
    }

    fn needs_checkout(command: &str) -> Self {
        Self::usage(format!("`storm {command}` has moved: run `cargo {command}` in a checkout of the repository"))
    }

    fn needs_linux(command: &str, purpose: &str) -> Self {
        Self::environment(format!(
            "`storm {command}` needs Linux to {purpose}; run it in a Linux container or virtual machine"
        ))
    }

    pub fn report(self, json: bool) -> ExitCode {
        if json {
            print(&serde_json::json!({ "error": self.message, "exit_code": self.code }).to_string());
        } else {
            eprintln!("storm: {}", self.message);
        }
        ExitCode::from(self.code)
    }
}

/// Turns an I/O error into a failure of the environment that names `path`.
pub fn failed_at(path: &Path) -> impl Fn(std::io::Error) -> Failed {
    move |error| Failed::environment(format!("{}: {error}", path.display()))
}

/// The exit code of a verdict.
fn exit_code(verdict: Verdict) -> u8 {
    match verdict {
        Verdict::Holds => 0,
        Verdict::Fails | Verdict::Vacuous => 1,
        Verdict::Undecided => 4,
    }
}

/// Prints one line. A closed pipe (`| head`) is not an error.
pub fn print(line: &str) {
    use std::io::Write;
    let _ = writeln!(std::io::stdout(), "{line}");
}

/// Prints a result in the form that was asked for.
pub fn print_as(is_json: bool, json: serde_json::Value, text: &str) {
    if is_json { print(&json.to_string()) } else { print(text) }
}

/// Prints a line that `--json` leaves out.
fn print_text(is_json: bool, line: &str) {
    if !is_json {
        print(line);
    }
}
