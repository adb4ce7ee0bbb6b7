//! `storm explain`: names the first violation of a failing run and its causes, draws what led to it, and finds when it became inevitable.
//! `storm fuzz` writes the same page beside each shrunk failure.

use std::path::{Path, PathBuf};
use std::process::{ExitCode, Stdio};
use std::time::{Duration, Instant};

use clap::Args;
use reports::explanation::Explanation;
use stormglass_runner::scenario::Scenario;
use stormglass_tools::explain::{self, Effort};

use crate::campaign::jobs;
use crate::watchdog::{self, Watch};
use crate::{Failed, failed_at, named, print, results, shrink};

const BRANCHES: u64 = 16;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm explain out/failures/lost-writes-1f.yaml\n  \
    storm explain swarm --seed 17 --out out/why.html\n\n\
    Faults and settings are removed for as long as the same check fails; those that remain are shown as the cause, with the \
    history of the key. The run is then replayed up to successive moments. From there on, latencies, losses and the order of tasks are drawn again, and \
    each later fault is left out half of the time. Where the share that still fails jumps, the failure became inevitable. \
    Exit code 0: explained; 2: the run does not fail.")]
pub(crate) struct Explain {
    /// A failing scenario: a file, a library scenario, or `swarm` with --seed.
    #[arg(value_name = "FAILURE.yaml")]
    failure: PathBuf,
    /// The seed [default: the scenario's own].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Also write the explanation as an HTML page.
    #[arg(long, value_name = "FILE.html")]
    out: Option<PathBuf>,
    /// Replays from each moment; 0 skips the search for the moment.
    #[arg(long, value_name = "N", default_value_t = BRANCHES, value_parser = clap::value_parser!(u64).range(..=10_000))]
    replays: u64,
    /// Stop shrinking and replaying after this time.
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = humantime::parse_duration)]
    time: Duration,
    /// Parallel runs [default: one per CPU].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
}

pub(crate) fn explain(arguments: &Explain, json: bool) -> Result<ExitCode, Failed> {
    let (scenario, seed) = named::plan(&arguments.failure, arguments.seed)?;
    arguments.out.iter().try_for_each(|out| results::file(out))?;
    let deadline = Instant::now().checked_add(arguments.time);
    let effort = Effort { branches: arguments.replays, jobs: jobs(arguments.jobs), deadline };
    let explanation = Watch::default().during(|| with_progress(&scenario, seed, &effort, !json))?;
    if deadline.is_some_and(|deadline| Instant::now() >= deadline) {
        eprintln!("storm: stopped at the time limit; a longer --time narrows the cause and the moment");
    }
    if let Some(out) = &arguments.out {
        std::fs::write(out, explanation.page().map_err(Failed::environment)?).map_err(failed_at(out))?;
    }
    print(&if json { serde_json::to_string(&explanation).map_err(Failed::environment)? } else { explanation.text() });
    Ok(ExitCode::SUCCESS)
}

/// Explains a campaign's failure in a page beside its file. There is no page if one of the runs ends its process.
pub(crate) fn write_beside(file: &Path, jobs: usize) -> Result<(), Failed> {
    let mut command = watchdog::child();
    command.args(["explain", "--time", "15s", "--jobs", &jobs.to_string(), "--out"]).arg(file.with_extension("html"));
    let ended = command.arg(file).stdout(Stdio::null()).output().map_err(watchdog::cannot_start)?;
    if ended.status.code() == Some(3) {
        return Err(Failed::environment(String::from_utf8_lossy(&ended.stderr).trim().trim_start_matches("storm: ")));
    }
    Ok(())
}

/// What led to the violation of a failing run, as text; `None` if that is not known.
pub(crate) fn causes(scenario: &Scenario, seed: u64) -> Option<String> {
    explain::describe(scenario, seed).ok()?.causes_text()
}

fn with_progress(scenario: &Scenario, seed: u64, effort: &Effort, show: bool) -> Result<Explanation, Failed> {
    let bar = shrink::bar(show);
    let explained = explain::explain(scenario, seed, effort, &|message| bar.set_message(message));
    bar.finish_and_clear();
    explained.map_err(|verdict| {
        Failed::usage(format!("there is no failure to explain: the verdict of seed {seed} is `{}`", verdict.word()))
    })
}
