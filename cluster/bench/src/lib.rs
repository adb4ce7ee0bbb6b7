//! The commands of `stormglass` that generate load: `bench`, `demo` and `experiment`. Each is one of the modules below.
//! They use the other commands to set up clusters, and no other command uses them.

#![doc(hidden)]
#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "these commands measure the real world")]

mod bench;
mod demo;
mod experiment;
mod processes;

use clap::{ArgMatches, FromArgMatches, Subcommand};
use stormglass_commands::command_line::{Extension, Running};

use crate::bench::arguments::Bench;

/// These commands, for [`stormglass_commands::main`].
pub const COMMANDS: Extension = Extension { declare: Command::augment_subcommands, parse };

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a local cluster and inject failures from a page in your browser.
    Demo(crate::demo::Arguments),
    /// Generate load, record acknowledged writes, and verify them later.
    Bench(Box<Bench>),
    /// Measure the database's behavior on this machine. Each experiment's --help says what it shows.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass experiment filters --keys 100000")]
    Experiment(crate::experiment::Experiment),
}

fn parse(matches: &ArgMatches, json: bool) -> Result<(bool, Running), clap::Error> {
    // Only `bench` may connect to a cluster that it did not start itself.
    Ok(match Command::from_arg_matches(matches)? {
        Command::Bench(arguments) => (true, Box::pin(async move { bench::bench(&arguments, json).await })),
        Command::Demo(arguments) => (false, Box::pin(async move { demo::run(&arguments, json).await })),
        Command::Experiment(experiment) => (false, Box::pin(experiment::run(experiment, json))),
    })
}
