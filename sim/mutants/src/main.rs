//! `cargo museum` and `cargo coverage`, which measure the simulator's tests. They need a checkout, and are never installed.
//!
//! The modules are one command each. Every other command is that of `storm`, because the museum builds this program with its mutants,
//! and runs the campaigns in it.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "these commands build and run programs")]

mod coverage;
mod library;
mod museum;

use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use stormglass_sim_cli::{CountingAllocator, Failed, campaign, failed_at, print, print_as, progress, results};

/// That of `storm`, so that a mutated program behaves as `storm` would.
#[global_allocator]
static ALLOCATOR: CountingAllocator<mimalloc::MiMalloc> = CountingAllocator::new(mimalloc::MiMalloc);

#[derive(Debug, Parser)]
#[command(name = "cargo", bin_name = "cargo", max_term_width = 100)]
struct Arguments {
    /// Print JSON.
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Mutation testing: build known bugs into a copy of the source tree, and measure which of them are found.
    Museum(Box<museum::Museum>),
    /// List the engine and cluster functions that no simulated run reaches, largest first.
    Coverage(coverage::Coverage),
}

fn main() -> ExitCode {
    let name = std::env::args_os().nth(1).unwrap_or_default();
    if !Command::has_subcommand(&name.to_string_lossy()) {
        return stormglass_sim_cli::main();
    }
    let matches = stormglass_text::help::with_pastable_examples(Arguments::command()).get_matches();
    let Arguments { json, command } = Arguments::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    stormglass_sim_cli::register_checks();
    let done = match command {
        Command::Museum(arguments) => museum::museum(&arguments, json),
        Command::Coverage(arguments) => coverage::coverage(&arguments, json),
    };
    done.unwrap_or_else(|failed| failed.report(json))
}
