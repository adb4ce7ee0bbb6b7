//! The commands of `stormglass`. This is one of the two places that choose a concrete `World`
//! implementation; the other is the simulator.
//!
//! The modules, each depending only on those below it:
//!
//! ```text
//!   command_line                                           the top-level commands and their help
//!   bench, demo, experiment                                generate load
//!   load                                                   their concurrent clients
//!   keyspace, cluster, storage, diagnose, data, serve      one module per command group, with its arguments
//!   security, manuals                                      certificates and principals; generated files
//!   bulk                                                   batches, import and export
//!   bucket                                                 S3-compatible storage for backups
//!   connection, arguments, files, values, error, output    shared by the groups
//!   boxed                                                  separates their futures
//! ```
//!
//! Exit codes: 0 success; 1 a check failed or the key has no value; 2 invalid input or usage; 3 environment failure; 4 outcome unknown.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "the production program: the real world is wired here"
)]

mod arguments;
mod bench;
mod boxed;
mod bucket;
mod bulk;
mod cluster;
mod command_line;
mod connection;
mod data;
mod demo;
mod diagnose;
mod error;
mod experiment;
mod files;
mod keyspace;
mod load;
mod manuals;
mod output;
mod security;
mod serve;
mod storage;
mod values;

use std::process::ExitCode;

use stormglass_node::outcome::{ErrorCode, LevelError};

use crate::boxed::boxed;
use crate::cluster::{metadata, repair};
use crate::command_line::{Arguments, Command, declaration};
use crate::data::{cells, documents, embedded, keys, scan};
use crate::diagnose::ring::{self, Ring};
use crate::diagnose::{health, hot};
use crate::error::Failed;
use crate::storage::inspect::inspect;
use crate::storage::{backup, maintenance, statistics};

/// The version, and the commit of a release build.
const BUILD: &str = concat!(env!("CARGO_PKG_VERSION"), " (", env!("STORMGLASS_BUILD"), ")");

/// Runs the command given on the command line, and returns its exit code.
pub fn main() -> ExitCode {
    let (arguments, command) = match command_line::parse() {
        Ok(parsed) => parsed,
        Err(error) => return usage_error(&error),
    };
    let json = arguments.json;
    let mut builder = match command {
        // A test waits for each response, and handing its request to another thread would cost more than executing it.
        Command::Local(_) => tokio::runtime::Builder::new_current_thread(),
        _ => tokio::runtime::Builder::new_multi_thread(),
    };
    let runtime = match builder.enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return Failed::environment(format!("cannot start the async runtime: {error}")).report(json),
    };
    let done = runtime.block_on(run(arguments, command));
    // A blocked I/O thread must not keep a finished program alive.
    runtime.shutdown_background();
    match done.and_then(error::conclude) {
        Ok(code) => code,
        Err(failed) => failed.report(json),
    }
}

/// Prints help, the version or a usage error. With `--json`, a usage error is also printed as an error object.
fn usage_error(error: &clap::Error) -> ExitCode {
    let wants_json = std::env::args_os().take_while(|word| word != "--").any(|word| word == "--json");
    if !(wants_json && error.use_stderr()) {
        error.exit();
    }
    let _ = error.print();
    let text = error.to_string();
    let is_level = std::error::Error::source(error).is_some_and(|source| source.is::<LevelError>());
    let code = if is_level { ErrorCode::InvalidConsistencyLevel } else { ErrorCode::InvalidRequest };
    Failed::new(code, text.trim_start_matches("error: ").trim_end()).report(true)
}

async fn run(arguments: Arguments, command: Command) -> Result<ExitCode, Failed> {
    if command.uses_credentials() { arguments.credentials.apply() } else { arguments.credentials.refuse() }?;
    dispatch(command, arguments.json).await
}

async fn dispatch(command: Command, json: bool) -> Result<ExitCode, Failed> {
    let written = command.written_directories();
    written.first().into_iter().for_each(|directory| files::keep_private(directory));
    let _owners = files::Owners::of(written);
    match command {
        Command::Cert(command) => security::cert::cert(&command, json),
        Command::Access(command) => boxed(security::access::access(&command, json)).await,
        Command::Completions { shell } => Ok(manuals::completions(declaration(), shell, json)),
        Command::Manuals { directory } => manuals::manuals(declaration(), &directory, json),
        Command::Serve(serve) => boxed(serve::serve(&serve, json)).await,
        Command::Local(local) => boxed(serve::local::local(&local, json)).await,
        Command::Get(get) => match get.target.data.clone() {
            Some(data) => boxed(embedded::get(&data, &get, json)).await,
            None => boxed(keys::get(&get, json)).await,
        },
        Command::Put(put) => match put.target.data.clone() {
            Some(data) => boxed(embedded::put(&data, &put, json)).await,
            None => boxed(keys::put(&put, json)).await,
        },
        Command::Delete(delete) => match delete.target.data.clone() {
            Some(data) => boxed(embedded::delete(&data, &delete, json)).await,
            None => boxed(keys::delete(&delete, json)).await,
        },
        Command::Cell(command) => boxed(cells::cell(command, json)).await,
        Command::Increment(arguments) => boxed(data::increment::increment(&arguments, json)).await,
        Command::Transact(arguments) => boxed(data::transact::transact(&arguments, json)).await,
        Command::Watch(arguments) => boxed(data::watch::watch(&arguments, json)).await,
        Command::Document(command) => boxed(documents::document(command, json)).await,
        Command::Scan(scan) => match scan.target.data.clone() {
            Some(data) => boxed(scan::on_directory(&data, &scan, json)).await,
            None => boxed(scan::on_node(&scan, json)).await,
        },
        Command::Batch(command) => boxed(bulk::batch::batch(&command, json)).await,
        Command::Import(import) => boxed(bulk::import::import(&import, json)).await,
        Command::Export(export) => boxed(bulk::export::export(&export, json)).await,
        Command::Status(status) => boxed(health::status(&status, json)).await,
        Command::Health(health) => boxed(health::health(&health, json)).await,
        Command::Cluster(command) => boxed(cluster::cluster(&command, json)).await,
        Command::Metadata(command) => boxed(metadata::metadata(&command, json)).await,
        Command::Keyspace(command) => boxed(keyspace::keyspace(&command, json)).await,
        Command::Repair(wanted) => boxed(repair::repair(&wanted, json)).await,
        Command::System(wanted) => boxed(crate::diagnose::system::system(&wanted, json)).await,
        Command::Top(wanted) => boxed(crate::diagnose::top::top(&wanted, json)).await,
        Command::Why(wanted) => boxed(crate::diagnose::why::why(&wanted, json)).await,
        Command::Hot(wanted) => boxed(hot::hot(&wanted, json)).await,
        Command::Ring(Ring::Explain(explain)) => boxed(ring::explain(&explain, json)).await,
        Command::Inspect(what) => boxed(inspect(&what, json)).await,
        Command::Verify(verify) => boxed(backup::verify(&verify, json)).await,
        Command::Explain(explain) => boxed(statistics::explain(&explain, json)).await,
        Command::Statistics(statistics) => boxed(statistics::statistics(&statistics, json)).await,
        Command::Flush(flush) => boxed(maintenance::flush(&flush, json)).await,
        Command::Compact(compact) => boxed(maintenance::compact(compact, json)).await,
        Command::Scrub(scrub) => boxed(maintenance::scrub(scrub, json)).await,
        Command::Relink(relink) => boxed(storage::relink::relink(&relink, json)).await,
        Command::Checkpoint(checkpoint) => boxed(backup::checkpoint(&checkpoint, json)).await,
        Command::Backup(backup) => boxed(backup::backup(&backup, json)).await,
        Command::Backups(backups) => boxed(backup::backups(&backups, json)).await,
        Command::Bench(arguments) => boxed(bench::bench(&arguments, json)).await,
        Command::Demo(arguments) => boxed(demo::run(&arguments, json)).await,
        Command::Experiment(experiment) => boxed(experiment::run(experiment, json)).await,
        Command::Restore(restore) => boxed(backup::restore(&restore, json)).await,
    }
}
