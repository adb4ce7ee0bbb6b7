//! `storm threads`: stress-tests the engine with real threads and checks what readers observe. Thread schedules cannot be replayed, so a
//! failure reports its round's options, and reproducing it takes repeated runs.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use serde_json::json;
use stormglass_tools::threads::{Settings, StressResults, stress};

use crate::{Failed, print, progress};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm threads --time 1m\n  \
    TMPDIR=/dev/shm storm threads --threads 8 --seed 7\n\n\
    The simulator runs one task at a time; this test runs writers, readers, scans and conditional writes in parallel, on \
    one database with tiny memtables. A read must not return anything older than what was acknowledged or read before it \
    began. Snapshots must show whole batches, conditional writes must apply once, and no operation may hang. The data is \
    on a real disk, under TMPDIR.")]
pub(crate) struct Threads {
    /// Determines options and operations, but not thread scheduling.
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// Start no new rounds after this time.
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration, default_value = "10s")]
    pub(crate) time: Duration,
    /// Number of threads [default: four per CPU, to force preemption].
    #[arg(long, value_name = "N")]
    pub(crate) threads: Option<usize>,
}

pub(crate) fn threads(arguments: &Threads, json: bool) -> Result<ExitCode, Failed> {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let threads = arguments.threads.unwrap_or(4 * processors);
    let settings = Settings { seed: arguments.seed, time: arguments.time, threads };
    let folder = tempfile::Builder::new().prefix("storm-threads-").tempdir();
    let folder = folder.map_err(|error| Failed::environment(format!("cannot create the data directory: {error}")))?;
    let bar = progress::bar(json, None, "{spinner} {pos} rounds, {msg}, {elapsed}");
    let began = Instant::now();
    let results = stress(folder.path(), &settings, |results| {
        bar.set_position(results.rounds);
        bar.set_message(format!("{} writes, {} reads", results.writes, results.reads));
    });
    let results = results.map_err(|error| Failed::environment(format!("cannot start threads: {error}")))?;
    bar.finish_and_clear();
    let kept = results.violation.is_some().then(|| folder.keep());
    show(&results, &settings, began.elapsed(), kept, json);
    Ok(ExitCode::from(u8::from(results.violation.is_some())))
}

fn show(results: &StressResults, settings: &Settings, took: Duration, kept: Option<PathBuf>, json: bool) {
    let StressResults { rounds, writes, reads, flushes, compactions, violation } = results;
    let kept = kept.map(|folder| folder.display().to_string());
    if json {
        let replay = format!("storm threads --seed {} --time 1m", settings.seed);
        let broken: Vec<_> =
            violation.iter().map(|why| json!({ "seed": settings.seed, "why": why, "replay": replay })).collect();
        print(
            &json!({
                "seed": settings.seed, "threads": settings.threads, "rounds": rounds, "writes": writes, "reads": reads,
                "flushes": flushes, "compactions": compactions, "broken": broken, "data": kept,
                "seconds": took.as_secs_f64(),
            })
            .to_string(),
        );
        return;
    }
    let seconds = took.as_secs_f64();
    print(&format!(
        "{rounds} rounds on {} threads in {seconds:.1} s: {writes} writes, {reads} reads, {flushes} flushes, \
         {compactions} compactions",
        settings.threads
    ));
    match violation {
        None => print("no incorrect reads and no hangs"),
        Some(violation) => print(&format!("WRONG: {violation}\nthe data is kept in {}", kept.unwrap_or_default())),
    }
}
