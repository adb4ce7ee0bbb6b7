//! `storm determinism`: checks that each seed always gives the same trace. It runs twice in this process, and once in another with
//! different environment variables, memory addresses and parallelism.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::Instant;

use clap::Args;
use serde_json::json;
use stormglass_tools::campaign::{Judgement, Outcome, ScenarioCampaign, Shard};
use xxhash_rust::xxh3::Xxh3;

use crate::arguments::parse_seeds;
use crate::campaign::{self, failed, jobs};
use crate::fuzz::source;
use crate::selection::Selection;
use crate::watchdog::cannot_start;
use crate::workers::Workers;
use crate::{Failed, print};

/// The most differences printed.
const SHOWN_MAX: usize = 5;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm determinism swarm --seeds 1..1000\n  \
    storm determinism scenarios/standard.yaml --seeds 1..50\n\n\
    Prints one hash of all traces, which is the same on every machine, in debug and release builds. Exit code 1: a run \
    was not reproducible; `storm diff` shows where two runs diverge.")]
pub(crate) struct Determinism {
    /// Files or library scenarios, or `swarm` to generate a scenario from each seed [default: the whole library].
    #[arg(value_name = "SCENARIO.yaml")]
    scenarios: Vec<PathBuf>,
    /// The seed range, inclusive.
    #[arg(long, value_name = "A..B", value_parser = parse_seeds, default_value = "1..20")]
    seeds: (u64, u64),
    #[command(flatten)]
    selection: Selection,
    /// Parallel runs in this process; the second process uses one more.
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
}

pub(crate) fn determinism(arguments: &Determinism, json: bool) -> Result<ExitCode, Failed> {
    let started = Instant::now();
    let jobs = jobs(arguments.jobs);
    let folder = tempfile::tempdir()
        .map_err(|error| Failed::environment(format!("cannot create a temporary directory: {error}")))?;
    let here = here(arguments, jobs, &folder.path().join("here"), json)?;
    let there = there(arguments, jobs + 1, &folder.path().join("there"))?;
    let mut hash = Xxh3::new();
    here.iter().for_each(|outcome| hash.update(outcome.trace.as_bytes()));
    let differing: Vec<&Outcome> =
        here.iter().zip(&there).filter(|(one, other)| one.trace != other.trace).map(|(one, _)| one).collect();
    let twice = here.iter().filter(|outcome| outcome.verdict == Judgement::NotDeterministic).count();
    let same = differing.is_empty() && twice == 0 && here.len() == there.len();
    let (runs, traces) = (here.len(), format!("{:016x}", hash.digest()));
    if json {
        let differing: Vec<_> =
            differing.iter().map(|one| json!({ "scenario": one.scenario, "seed": one.seed })).collect();
        let seconds = started.elapsed().as_secs_f64();
        let told = json!({
            "runs": runs, "same": same, "traces": traces, "differ_in_one_process": twice, "differ_in_another": differing,
            "seconds": seconds,
        });
        print(&told.to_string());
    } else {
        for one in differing.iter().take(SHOWN_MAX) {
            print(&format!("DIFFERS  {} seed {}: a second process produced a different trace", one.scenario, one.seed));
        }
        let word = if same { "identical" } else { "NOT identical" };
        print(&format!("{runs} runs, each twice in this process and once in another: traces {word}"));
        if !same {
            print(&format!("{twice} differ within this process, {} across processes", differing.len()));
        }
        print(&format!("all traces {traces}, {:.0} s", started.elapsed().as_secs_f64()));
    }
    Ok(ExitCode::from(u8::from(!same)))
}

/// Runs everything twice in this process's workers.
fn here(arguments: &Determinism, jobs: usize, folder: &Path, json: bool) -> Result<Vec<Outcome>, Failed> {
    let (first, last) = arguments.seeds;
    arguments.selection.first(&arguments.scenarios, (first, last))?;
    let driver = campaign::driver(first..=last, Shard::WHOLE, Some(jobs), None);
    let workers = Workers::new()?;
    let runner = &|scenario: &_, seed| workers.run(scenario, seed).compared_with(&workers.run(scenario, seed));
    let search = |scenario: &_| {
        let (result, failing) = workers.search(scenario);
        (result.compared_with(&workers.search(scenario).0), failing)
    };
    let scenarios = source(&arguments.scenarios, &arguments.selection, &search)?;
    let campaign = ScenarioCampaign::new(scenarios, runner);
    let runs = driver.work(&campaign).count();
    let bar = crate::progress::bar(json, Some(runs), "{bar:30} {human_pos} of {human_len} runs, {elapsed}");
    let (_, folder) = campaign::run(&driver, &campaign, Some(folder), &mut |summary| {
        bar.set_position(summary.runs + campaign.skipped())
    })?;
    bar.finish_and_clear();
    let outcomes = folder.expect("a directory was given").outcomes().map_err(failed)?;
    outcomes.collect::<Result<_, _>>().map_err(Failed::environment)
}

/// Runs everything once in a child process with a deliberately different environment.
fn there(arguments: &Determinism, jobs: usize, folder: &Path) -> Result<Vec<Outcome>, Failed> {
    let (first, last) = arguments.seeds;
    let ended = Command::new(std::env::current_exe().map_err(cannot_start)?)
        .arg("fuzz")
        .args(&arguments.scenarios)
        .args(arguments.selection.with.iter().flat_map(|feature| ["--with", feature]))
        .args(["--no-shrink", "--seeds", &format!("{first}..{last}"), "--jobs", &jobs.to_string(), "--out"])
        .arg(folder)
        .envs([("TZ", "Pacific/Chatham"), ("LC_ALL", "tr_TR.UTF-8"), ("LANG", "tr_TR.UTF-8"), ("HOME", "/")])
        // Shifts the stack addresses.
        .env("STORM_PADDING", "x".repeat(5_000 + std::process::id() as usize % 1_000))
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .output()
        .map_err(cannot_start)?;
    match ended.status.code() {
        Some(0 | 1 | 4) => {}
        code => {
            let (code, errors) = (code.unwrap_or(-1), String::from_utf8_lossy(&ended.stderr));
            return Err(Failed::environment(format!("the second process exited with {code}: {errors}")));
        }
    }
    let text = std::fs::read_to_string(folder.join("results.jsonl")).map_err(cannot_start)?;
    text.lines().map(|line| serde_json::from_str(line).map_err(Failed::environment)).collect()
}
