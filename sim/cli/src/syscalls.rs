//! `storm syscalls`: runs the real program under strace, and simulates power loss between any two system calls, in every way that POSIX
//! allows, until time runs out. Seeds run in parallel. With `--workload`, it tests any other program: see `workload`.

mod workload;

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use clap::Args;
use engine::world::real::{RealWorld, wait};
use indicatif::ProgressBar;
use parking_lot::{Mutex, MutexGuard, RwLock};
use serde_json::json;
use stormglass_harness::campaign::{Campaign, CaseResult, Item, Shard, Stop};
use stormglass_tools::syscalls::{Exploration, Failure, Reality, Settings, Violation, explore_real};

use crate::{Failed, campaign, print, progress};

/// The most violations printed.
const SHOWN_MAX: usize = 5;

/// The time limit for testing `stormglass`.
const TIME_DEFAULT: Duration = Duration::from_secs(60);

/// An in-memory file system, used if it exists.
const IN_MEMORY: &str = "/dev/shm";

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    mkdir data && echo old >data/config\n  \
    storm syscalls --dir data --workload 'echo new >tmp && mv tmp config' \\\n      \
    --check 'grep -qx -e old -e new config'\n  \
    storm syscalls --time 5m\n  \
    storm syscalls --seed 3 --states 1000\n\n\
    Requires Linux and strace. Each unsynced write, file length and directory entry is kept, lost or partly written: in \
    all combinations if there are few, otherwise in a sample.\n\n\
    With --workload, any program is tested. Both commands run under `sh -c` in private copies of --dir. The check gets \
    what the workload had printed before the crash on standard input, and exits with 0 if the state is acceptable. \
    Failures are grouped by cause, reduced, explained and saved. Exit codes: 0 the check passed on every state; 1 it \
    failed, or the workload changed nothing; 2 invalid input, or a workload that cannot be modelled; 3 environment \
    failure; 4 undecided, for example at a limit. Manual: sim/docs/syscalls.md\n\n\
    Without --workload, `stormglass` is tested; it must be next to storm (cargo build -p cluster). It loads, puts, \
    deletes, flushes, compacts and copies, with 2 KB memtables. Each crash state is written to a real disk and opened by \
    the real engine, and one in 64 also by `stormglass verify` and `stormglass scan`. It must open, contain every \
    acknowledged write, and be a prefix of the submitted writes. A seed reproduces the requests but not the thread \
    schedule, so failing crash states are saved. Examine one with: stormglass verify DIR/data; stormglass inspect wal \
    DIR/data")]
pub(crate) struct Syscalls {
    /// Time limit [default: 1m; 5m with --workload].
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    time: Option<Duration>,
    /// The first seed; consecutive seeds follow until the time is up. With --workload, the seed of the sample.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Stop after N crash states.
    #[arg(long, value_name = "N")]
    states: Option<u64>,
    /// Maximum number of post-crash disk states to try per crash point.
    #[arg(long, value_name = "N", default_value_t = 24)]
    survivors: usize,
    /// Seeds or checks to run in parallel [default: one per CPU; 1 with --workload].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    /// Run only shard I of N of the seeds.
    #[arg(long, value_name = "I/N", default_value_t = Shard::WHOLE, conflicts_with = "workload")]
    shard: Shard,
    /// The executable to trace [default: `stormglass` next to this program].
    #[arg(long, value_name = "FILE", conflicts_with = "workload")]
    stormglass: Option<PathBuf>,
    /// Save failing crash states, and with --workload the reports, in this directory [default: in the system's temporary directory].
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    program: workload::Program,
}

/// The combined results of all jobs.
#[derive(Default)]
struct Found {
    total: Exploration,
    seeds: u64,
    failure: Option<Failure>,
}

/// All crash states of each seed's trace.
struct TracedRuns<'a> {
    arguments: &'a Syscalls,
    settings: Settings,
    stormglass: PathBuf,
    starts: RwLock<()>,
    /// A seed takes long, so it also ends in the middle.
    stop: Stop,
    states: AtomicU64,
    found: Mutex<Found>,
    bar: ProgressBar,
}

pub(crate) fn syscalls(arguments: &Syscalls, json: bool) -> Result<ExitCode, Failed> {
    if let Some(options) = workload::options(arguments) {
        return workload::crash_test(&options, json);
    }
    let stormglass = arguments.stormglass.clone().map_or_else(beside, Ok)?;
    let started = Instant::now();
    let work = Path::new(IN_MEMORY);
    let work = if work.is_dir() { work.to_path_buf() } else { std::env::temp_dir() };
    let scratch = work.join(format!("storm-syscalls-{}", std::process::id()));
    let time = arguments.time.unwrap_or(TIME_DEFAULT);
    let driver = campaign::driver(arguments.seed..=u64::MAX, arguments.shard, arguments.jobs, Some(time));
    let runs = TracedRuns {
        arguments,
        settings: Settings {
            survivors_most: arguments.survivors.max(2),
            scratch: scratch.clone(),
            kept: arguments.out.clone().unwrap_or_else(|| std::env::temp_dir().join("storm-syscalls")),
            ..Settings::default()
        },
        stormglass,
        starts: RwLock::default(),
        stop: driver.stop.clone(),
        states: AtomicU64::new(0),
        found: Mutex::default(),
        bar: progress::bar(json, None, "{spinner} {pos} crash states, {msg}, {elapsed}").with_message("0 violations"),
    };
    campaign::run(&driver, &runs, None, &mut |_| ())?;
    runs.bar.finish_and_clear();
    let _ = std::fs::remove_dir_all(&scratch);
    let found = runs.found.into_inner();
    show(&found, started.elapsed(), driver.jobs, json);
    match found.failure {
        Some(Failure::Environment(message)) => Err(Failed::environment(message)),
        Some(failure @ Failure::Program(_)) => Err(Failed { code: 1, message: failure.to_string() }),
        // A campaign that checked nothing is vacuous.
        None => Ok(ExitCode::from(u8::from(!found.total.violations.is_empty() || found.total.states == 0))),
    }
}

/// The `stormglass` executable next to this one.
pub(crate) fn beside() -> Result<PathBuf, Failed> {
    let storm = std::env::current_exe()
        .map_err(|error| Failed::environment(format!("cannot locate the storm executable: {error}")))?;
    let stormglass = storm.with_file_name(format!("stormglass{}", std::env::consts::EXE_SUFFIX));
    if !stormglass.is_file() {
        let path = stormglass.display();
        return Err(Failed::environment(format!(
            "{path} not found: build it with the same profile as storm (cargo build -p cluster), or pass its path \
             with --stormglass"
        )));
    }
    Ok(stormglass)
}

impl Campaign for TracedRuns<'_> {
    type Case = u64;

    fn name(&self) -> String {
        "storm syscalls".to_string()
    }

    fn generate(&self, item: Item) -> u64 {
        item.seed
    }

    fn run(&self, seed: &u64) -> CaseResult {
        let world = RealWorld::standalone();
        let reality = Reality { world: &world, wait, stormglass: &self.stormglass, starts: &self.starts };
        let explored = explore_real(*seed, &reality, &self.settings, &mut |_hash| self.count_state());
        let mut found = self.found();
        let result = match explored {
            Err(failure) => CaseResult::fails("no trace", found.failure.insert(failure).to_string()),
            Ok(explored) => {
                let failure = |violation: &Violation| CaseResult::fails(violation.phase, &violation.message);
                let result = explored.violations.first().map_or_else(CaseResult::holds, failure);
                found.add(explored);
                result
            }
        };
        self.bar.set_message(format!("{} violations", found.total.violations.len()));
        if found.failure.is_some() || found.total.violations.len() >= SHOWN_MAX {
            self.stop.request();
        }
        result
    }
}

impl TracedRuns<'_> {
    fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock()
    }

    fn count_state(&self) -> ControlFlow<()> {
        self.bar.inc(1);
        let states = self.states.fetch_add(1, Ordering::Relaxed) + 1;
        if self.arguments.states.is_some_and(|most| states >= most) {
            self.stop.request();
        }
        if self.stop.is_due() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

impl Found {
    fn add(&mut self, explored: Exploration) {
        let Exploration { calls, moments, states, by_program, torn, violations } = explored;
        self.seeds += 1;
        self.total.calls += calls;
        self.total.moments += moments;
        self.total.states += states;
        self.total.by_program += by_program;
        self.total.torn += torn;
        self.total.violations.extend(violations);
    }
}

fn print_violation(violation: &Violation, json: bool) {
    let Violation { seed, state, phase, moment, survivor, expected, message, kept } = violation;
    if json {
        let violation = json!({
            "seed": seed, "state": state, "phase": phase, "moment": moment, "survivor": survivor, "expected": expected,
            "found": message, "kept": kept,
        });
        return print(&violation.to_string());
    }
    print(&format!("seed {seed}, crash state {state}: {message}"));
    print(&format!("    power lost in {moment}, in a {phase}; {survivor}"));
    print(&format!("    expected: a prefix of {} to {} complete writes", expected.0, expected.1));
    if let Some(kept) = kept {
        print(&format!("    saved: {0}   inspect: stormglass verify {0}/data", kept.display()));
    }
}

fn show(found: &Found, elapsed: Duration, jobs: usize, json: bool) {
    let Found { total, seeds, .. } = found;
    let Exploration { calls, moments, states, by_program, torn, violations } = total;
    let seconds = elapsed.as_secs_f64();
    for violation in violations.iter().take(SHOWN_MAX) {
        print_violation(violation, json);
    }
    if json {
        let facts = json!({
            "states": states, "violations": violations.len(), "moments": moments, "system_calls": calls,
            "opened_by_stormglass": by_program, "torn_tails": torn, "seeds": seeds, "seconds": seconds,
        });
        return print(&facts.to_string());
    }
    print(&format!(
        "{calls} system calls in {seeds} seeds, {moments} crash points, {seconds:.1} s, {jobs} jobs: {:.0} crash \
         states/s",
        *states as f64 / seconds
    ));
    print(&format!("{torn} crash states had a torn tail; {by_program} were opened by stormglass as well"));
    print(&format!("{states} crash states, {} violations", violations.len()));
}
