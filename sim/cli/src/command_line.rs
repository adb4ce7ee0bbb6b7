//! The commands and their help text.
//! Invalid arguments are usage errors: clap reports them and exits with code 2.

use clap::{CommandFactory as _, Parser, Subcommand};

use crate::arguments::{Crashes, List, Run};

/// The headings of `storm --help`.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Replay a failure", &["run", "list", "explain", "shrink", "diff"]),
    ("Run a campaign", &["fuzz", "determinism"]),
    ("Get a report", &["report", "workload", "amplify", "calibrate"]),
    ("Test your own system", &["dynamodb", "check", "generate", "syscalls"]),
    ("Test the storage engine", &["crashes", "threads", "transactions"]),
    ("Check the protocols", &["consensus", "replica-sets", "knock-outs"]),
];

/// The whole command line.
pub(crate) fn declaration() -> clap::Command {
    stormglass_text::help::with_groups(stormglass_text::help::with_pastable_examples(Arguments::command()), &GROUPS)
}

/// Deterministic simulation testing for Stormglass: runs the real database code with faults chosen by a seed.
#[derive(Debug, Parser)]
#[command(
    name = "storm",
    version = crate::BUILD,
    max_term_width = 100,
    after_help = "Exit codes: 0 all checks passed; 1 an expectation failed, or too little happened to prove anything; 2 invalid input \
    or usage; 3 environment failure; 4 undecided within the given bound.\n\n\
    To run a production node, use `stormglass serve`.\n\n\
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
    /// Print a workload file for the reports, from YCSB properties, a CSV trace or a running cluster.
    Workload(crate::workload::Workload),
    /// Measure this machine's CPU costs and sync latency, for `storm report capacity`.
    Calibrate(crate::calibrate::Calibrate),
    /// List the scenario library by topic.
    List(List),
    /// Write a standalone HTML report on a run or a campaign, or on the replication, compaction or capacity of a workload.
    #[command(
        after_help = "Examples:\n  storm report run standard --seed 42 --out out/run\n  storm report cap sim/workloads/orders.yaml"
    )]
    Report(crate::report::Report),
    /// Disable each request and worker, and see whether the campaign notices.
    KnockOuts(crate::knock_outs::KnockOuts),
    /// Execute the runs of a parent process.
    #[command(hide = true)]
    Worker,
    /// Run `cargo museum` in a checkout instead.
    #[command(hide = true, disable_help_flag = true)]
    Museum(Moved),
    /// Run `cargo coverage` in a checkout instead.
    #[command(hide = true, disable_help_flag = true)]
    Coverage(Moved),
}

/// The arguments of a command that only says where it has moved.
#[derive(Debug, clap::Args)]
pub(crate) struct Moved {
    #[arg(allow_hyphen_values = true, trailing_var_arg = true)]
    _ignored: Vec<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_remarks_are_comments(command: &clap::Command) {
        let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        for example in help.lines().filter_map(|line| line.strip_prefix("  storm ")) {
            let arguments = example.split_once('#').map_or(example, |(arguments, _)| arguments);
            assert!(!arguments.trim_end().contains("  "), "put `#` before the remark in `storm {example}`");
        }
        for subcommand in command.get_subcommands() {
            assert_remarks_are_comments(subcommand);
        }
    }

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let command = declaration();
        let shown = command.get_subcommands().filter(|command| !command.is_hide_set());
        let mut declared: Vec<&str> = shown.map(clap::Command::get_name).collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect();
        declared.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, declared, "update GROUPS");
    }

    #[test]
    fn a_pasted_example_does_not_pass_its_remark_as_arguments() {
        assert_remarks_are_comments(&Arguments::command());
    }
}
