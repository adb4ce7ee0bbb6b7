//! `storm shrink`: minimizes a failing scenario while preserving its failure, writes it to a file, and confirms the failure in another
//! process.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use indicatif::ProgressBar;
use serde_json::json;
use stormglass_runner::scenario::{Scenario, time_text};
use stormglass_tools::campaign::shrink::{Bounds, Minimized, Size, Standing, Unshrinkable, minimize};
use stormglass_tools::campaign::{Judgement, Signature};

use crate::campaign::jobs;
use crate::workers::Workers;
use crate::{Failed, failed_at, named, print, progress, results};

/// The default run limit. The time limit normally ends a search first.
pub(crate) const RUNS_MAX: u64 = 100_000;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm shrink scenarios/mine.yaml --seed 17\n  \
    storm shrink swarm --seed 17\n  \
    storm shrink out/failures/lost-writes-1f.yaml --time 20m --out smallest.yaml\n\n\
    Random faults are first replaced by explicit ones. Faults, time, nodes, clients, keys, noise, knobs and finally \
    single operations are then removed in turn, as long as the same expectation fails. The same --runs gives the same \
    result unless --time ends the search first. Exit code 0: the new file also fails in another process; 1: it does not; \
    2: there is no failure to shrink.")]
pub(crate) struct Shrink {
    /// A scenario that fails.
    #[arg(value_name = "FAILURE.yaml")]
    failure: PathBuf,
    /// The failing seed [default: the scenario's own].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// The output file [default: FAILURE.shrunk.yaml next to the input].
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Time limit.
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = humantime::parse_duration)]
    time: Duration,
    /// Maximum number of runs.
    #[arg(long, value_name = "N", default_value_t = RUNS_MAX)]
    runs: u64,
    /// Parallel runs; affects the speed but not the result [default: one per CPU].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
}

pub(crate) fn shrink(arguments: &Shrink, json: bool) -> Result<ExitCode, Failed> {
    let (plan, seed) = named::plan(&arguments.failure, arguments.seed)?;
    let out = arguments.out.clone().unwrap_or_else(|| arguments.failure.with_extension("shrunk.yaml"));
    results::file(&out)?;
    let started = Instant::now();
    let deadline = started.checked_add(arguments.time);
    let bounds = Bounds { runs: arguments.runs, deadline, jobs: jobs(arguments.jobs) };
    let bar = bar(!json);
    let workers = Workers::new()?;
    let shrunk = minimize(&plan, seed, &bounds, &|candidate| workers.trial(candidate), &mut |standing| {
        bar.set_message(message(standing))
    });
    bar.finish_and_clear();
    let shrunk = shrunk.map_err(|error| failed(&arguments.failure, &error))?;
    let told = comments(&arguments.failure, seed, &shrunk);
    std::fs::write(&out, shrunk.scenario.to_yaml(&told)).map_err(failed_at(&out))?;
    let fails = fails_in_another_process(&out, &shrunk.signature)?;
    show(&shrunk, &out, started.elapsed(), fails, json);
    Ok(ExitCode::from(if fails { 0 } else { 1 }))
}

fn failed(file: &Path, error: &Unshrinkable) -> Failed {
    let code = if error.judgement == Judgement::Undecided { 4 } else { 2 };
    Failed { code, message: format!("{}: {}", file.display(), error.reason) }
}

fn comments(file: &Path, seed: u64, shrunk: &Minimized) -> Vec<String> {
    let mut told = vec![
        format!("Shrunk by `storm shrink` from {}, seed {seed}.", file.display()),
        format!("It fails with: {}", shrunk.signature),
        "Replay it with: storm run THIS-FILE".to_string(),
    ];
    told.extend(shrunk.comments());
    told
}

/// A spinner for the search, hidden unless `show` is set.
pub(crate) fn bar(show: bool) -> ProgressBar {
    progress::spinner(!show, "{spinner} {elapsed} {msg}")
}

/// The search's progress, in one line.
pub(crate) fn message(standing: &Standing) -> String {
    let Standing { pass, size, runs } = standing;
    format!(
        "shrinking {pass}: {} faults, {} operations, {} nodes; {runs} runs",
        size.faults, size.operations, size.nodes
    )
}

/// Runs a scenario file in a process of its own, and says whether it fails with this signature.
pub(crate) fn fails_in_another_process(file: &Path, signature: &Signature) -> Result<bool, Failed> {
    let scenario = Scenario::find(file).map_err(Failed::environment)?;
    Ok(Workers::enabled().trial(&scenario).signature.as_ref() == Some(signature))
}

/// The reduction factor, such as ` (14.0 times fewer)`.
fn factor(before: usize, after: usize) -> String {
    match (before, after) {
        (_, 0) => String::new(),
        _ if before == after => " (unchanged)".to_string(),
        _ => format!(" ({:.1} times fewer)", before as f64 / after as f64),
    }
}

/// The sizes before and after shrinking, in one line.
pub(crate) fn told(before: &Size, after: &Size) -> String {
    format!(
        "faults {} -> {}{}, operations {} -> {}{}, nodes {} -> {}, clients {} -> {}, keys {} -> {}, {} -> {}",
        before.faults,
        after.faults,
        factor(before.faults, after.faults),
        before.operations,
        after.operations,
        factor(before.operations, after.operations),
        before.nodes,
        after.nodes,
        before.clients,
        after.clients,
        before.keys,
        after.keys,
        time_text(before.duration_micros),
        time_text(after.duration_micros)
    )
}

fn show(shrunk: &Minimized, out: &Path, took: Duration, fails: bool, json: bool) {
    let Minimized { scenario, signature, signature_before, before, after, runs, bounded } = shrunk;
    if json {
        let told = json!({
            "file": out.display().to_string(), "seed": scenario.seed, "signature": signature.to_string(),
            "signature_before": signature_before.to_string(), "before": before, "after": after, "runs": runs,
            "seconds": took.as_secs_f64(), "bounded": bounded, "fails_in_another_process": fails,
        });
        return print(&told.to_string());
    }
    print(&format!("fails with  {signature_before}"));
    if signature != signature_before {
        print(&format!("kept        {signature}"));
    }
    print(&format!("shrunk      {}", told(before, after)));
    let end = if *bounded { "; stopped at the limit, raise --time or --runs to shrink further" } else { "" };
    print(&format!("in          {:.1} s, {runs} runs{end}", took.as_secs_f64()));
    print(&format!("written     {}", out.display()));
    let again = if fails { "fails the same way" } else { "DOES NOT FAIL the same way (a bug in storm)" };
    print(&format!("replayed    storm run {}: {again} in another process", out.display()));
}
