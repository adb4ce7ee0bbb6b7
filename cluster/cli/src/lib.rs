//! `stormglass`: the production node and the operator's command line. This is one of the two places that choose a concrete `World`
//! implementation; the other is the simulator.
//!
//! Exit codes: 0 success; 1 a check failed or the key has no value; 2 invalid input or usage; 3 environment failure; 4 outcome unknown.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the production program: the real world is wired here"
)]

mod arguments;
mod bench;
mod cells;
mod client_commands;
mod cluster_arguments;
mod cluster_backups;
mod cluster_commands;
mod cluster_durability;
mod cluster_moving;
mod cluster_restore;
mod conditions;
mod console;
mod demo;
mod documents;
mod embedded_commands;
mod engine_arguments;
mod experiment;
mod health;
mod hot;
mod http;
mod indexes;
mod inspect;
mod keyspace_commands;
mod log;
mod migrations;
mod operator_arguments;
mod operator_commands;
mod operator_maintenance;
mod output;
mod processes;
mod queries;
mod repairing;
mod ring;
mod roster;
mod scan;
mod schemas;
mod serve;
mod signals;
mod values;
mod watch;
mod wiring;

use std::process::ExitCode;

use clap::Parser;

use arguments::{Arguments, Command, Ring};
use operator_arguments::Inspect;
use output::Failed;

/// Runs the command given on the command line, and returns its exit code.
pub fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let json = arguments.json;
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return Failed::environment(format!("no threads to run on: {error}")).report(json),
    };
    let done = runtime.block_on(run(arguments));
    // A blocked I/O thread must not keep a finished program alive.
    runtime.shutdown_background();
    match done.and_then(output::conclude) {
        Ok(code) => code,
        Err(failed) => failed.report(json),
    }
}

async fn run(arguments: Arguments) -> Result<ExitCode, Failed> {
    let json = arguments.json;
    match arguments.command {
        Command::Serve(serve) => serve::serve(&serve, json).await,
        Command::Get(get) => match get.target.data.clone() {
            Some(data) => embedded_commands::get(&data, &get, json).await,
            None => client_commands::get(&get, json).await,
        },
        Command::Put(put) => match put.target.data.clone() {
            Some(data) => embedded_commands::put(&data, &put, json).await,
            None if put.condition.condition().is_some() => conditions::put(&put, json).await,
            None => client_commands::put(&put, json).await,
        },
        Command::Delete(delete) => match delete.target.data.clone() {
            Some(data) => embedded_commands::delete(&data, &delete, json).await,
            None if delete.condition.condition().is_some() => conditions::delete(&delete, json).await,
            None => client_commands::delete(&delete, json).await,
        },
        Command::Cell(command) => cells::cell(command, json).await,
        Command::Document(command) => documents::document(command, json).await,
        Command::Scan(scan) => match scan.target.data.clone() {
            Some(data) => scan::on_directory(&data, &scan, json).await,
            None => scan::on_node(&scan, json).await,
        },
        Command::Status(status) => health::status(&status, json).await,
        Command::Health(health) => health::health(&health, json).await,
        Command::Cluster(command) => cluster_commands::cluster(&command, json).await,
        Command::Metadata(command) => cluster_commands::metadata(&command, json).await,
        Command::Keyspace(command) => keyspace_commands::keyspace(&command, json).await,
        Command::Repair(wanted) => repairing::repair(&wanted, json).await,
        Command::System(wanted) => console::tables::system(&wanted, json).await,
        Command::Top(wanted) => console::top::top(&wanted, json).await,
        Command::Why(wanted) => console::why::why(&wanted, json).await,
        Command::Hot(wanted) => hot::hot(&wanted, json).await,
        Command::Ring(Ring::Explain(explain)) => ring::explain(&explain, json).await,
        Command::Inspect(what) => inspect(&what, json).await,
        Command::Verify(verify) => operator_commands::verify(&verify, json).await,
        Command::Explain(explain) => embedded_commands::explain(&explain, json).await,
        Command::Statistics(statistics) => embedded_commands::statistics(&statistics, json).await,
        Command::Flush(flush) => embedded_commands::flush(&flush, json).await,
        Command::Compact(compact) => operator_maintenance::compact(compact, json).await,
        Command::Scrub(scrub) => operator_maintenance::scrub(scrub, json).await,
        Command::Checkpoint(checkpoint) => operator_commands::checkpoint(&checkpoint, json).await,
        Command::Backup(backup) => operator_commands::backup(&backup, json).await,
        Command::Backups(backups) => operator_commands::backups(&backups, json).await,
        Command::Restore(restore) => operator_commands::restore(&restore, json).await,
        Command::Demo(demo) => demo::run(&demo, json).await,
        Command::Bench(bench) => bench::bench(&bench, json).await,
        Command::Experiment(experiment) => experiment::run(experiment, json).await,
    }
}

async fn inspect(what: &Inspect, json: bool) -> Result<ExitCode, Failed> {
    match what {
        Inspect::Wal(wal) => inspect::wal(&wal.path, json).await,
        Inspect::Table(table) => inspect::table(table, json).await,
        Inspect::Manifest(manifest) => inspect::manifest(&manifest.path, json).await,
        Inspect::Tree(tree) => inspect::tree(tree, json).await,
    }
}
