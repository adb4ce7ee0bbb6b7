//! `storm syscalls --workload`: crash-tests any program.
//! The test itself is in `stormglass_syscalls`; this module has its flags and its progress bar.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use clap::{Args, ValueEnum};
use stormglass_syscalls::{FileSystem, Model, Options, Sectors};

use super::Syscalls;
use crate::signals::cancel_on_signals;
use crate::{Failed, print, progress};

#[derive(Debug, Args)]
#[command(next_help_heading = "Testing any program")]
pub(super) struct Program {
    /// The initial state. It is only read: both commands run in copies.
    #[arg(long, value_name = "DIR", requires = "workload")]
    dir: Option<PathBuf>,
    /// The shell command to record. What it prints counts as acknowledged.
    #[arg(long, value_name = "COMMAND", requires_all = ["dir", "check"])]
    workload: Option<String>,
    /// The shell command that exits with 0 if a crash state is acceptable.
    #[arg(long, value_name = "COMMAND", requires = "workload")]
    check: Option<String>,
    /// What the file system guarantees [default: posix].
    #[arg(long, value_name = "NAME", requires = "workload")]
    model: Option<ModelName>,
    /// What the disk guarantees [default: atomic].
    #[arg(long, value_name = "NAME", requires = "workload")]
    sectors: Option<SectorsName>,
    /// Time limit for one run of the check. A check that hangs is a finding [default: 30s].
    #[arg(long, value_name = "TIME", requires = "workload", value_parser = humantime::parse_duration)]
    check_timeout: Option<Duration>,
    /// Also crash the check itself, in up to N different recoveries. It must then pass on whatever it leaves [default: 0].
    #[arg(long, value_name = "N", requires = "workload")]
    recoveries: Option<usize>,
    /// A memory-mapped file whose contents do not matter after a crash, such as SQLite's `db-shm`. Repeatable.
    #[arg(long, value_name = "FILE", requires = "workload")]
    ignore_mapped: Vec<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, ValueEnum)]
enum ModelName {
    /// Only what was synced is durable.
    Posix,
    /// ext4 with data=ordered: metadata also persists in order.
    Ext4,
}

#[derive(Debug, Clone, Copy, PartialEq, ValueEnum)]
enum SectorsName {
    /// A sector of 512 bytes is written completely or not at all.
    Atomic,
    /// A write can stop at any byte.
    Torn,
}

/// The options of the test; `None` without `--workload`.
pub(super) fn options(arguments: &Syscalls) -> Option<Options> {
    let program = &arguments.program;
    let mut options = Options::new(program.dir.as_ref()?, program.workload.as_ref()?, program.check.as_ref()?);
    options.model = Model::new(
        if program.model == Some(ModelName::Ext4) { FileSystem::Ext4 } else { FileSystem::Posix },
        if program.sectors == Some(SectorsName::Torn) { Sectors::Torn } else { Sectors::Atomic },
    );
    options.time = arguments.time.unwrap_or(options.time);
    options.check_timeout = program.check_timeout.unwrap_or(options.check_timeout);
    options.recoveries = program.recoveries.unwrap_or(options.recoveries);
    options.jobs = arguments.jobs.unwrap_or(options.jobs);
    (options.states, options.survivors, options.seed) = (arguments.states, arguments.survivors, arguments.seed);
    options.ignore_mapped.clone_from(&program.ignore_mapped);
    options.out.clone_from(&arguments.out);
    Some(options)
}

pub(super) fn crash_test(options: &Options, json: bool) -> Result<ExitCode, Failed> {
    let cancel = Arc::new(AtomicBool::new(false));
    let _runtime = cancel_on_signals(&cancel).map_err(Failed::environment)?;
    let bar = progress::bar(json, Some(100), "{spinner} {bar:24} {msg}, {elapsed}").with_message("recording");
    bar.enable_steady_tick(Duration::from_millis(100));
    let report = stormglass_syscalls::crash_test(options, &cancel, &mut |progress| {
        bar.set_position(progress.percent as u64);
        bar.set_message(format!("crash states: {}, causes: {}", progress.states, progress.findings));
    });
    bar.finish_and_clear();
    let report = report
        .map_err(|error| if error.is_environment() { Failed::environment(error) } else { Failed::usage(error) })?;
    print(&if json { report.json() } else { report.text() });
    Ok(ExitCode::from(report.verdict.exit_code()))
}
