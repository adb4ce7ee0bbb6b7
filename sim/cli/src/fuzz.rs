//! `storm fuzz`: runs scenarios over many seeds on all cores, groups the failures by cause and shrinks them.
//! With an output directory, an interrupted campaign resumes when the same command is repeated.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use indicatif::ProgressBar;
use serde_json::json;
use stormglass_runner::scenario::{self, Scenario};
use stormglass_runner::swarm::{self, Corpus};
use stormglass_tools::campaign::{
    Cause, Folder, Item, Reproducer, ScenarioCampaign, ScenarioSummary, Scenarios, Search, ShrinkSettings, Signature,
    Summary, write_reproducers,
};

use crate::arguments::parse_seeds;
use crate::campaign::{self, Storage, failed};
use crate::selection::Selection;
use crate::workers::Workers;
use crate::{Failed, explain, named, print, progress, shrink};

/// The default seeds of a campaign without a time limit.
const SEEDS_DEFAULT: (u64, u64) = (1, 20);

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm fuzz scenarios/*.yaml --seeds 1..50\n  \
    storm fuzz --time 10m --out out/night\n  \
    storm fuzz swarm --seeds 1..10000\n  \
    storm fuzz swarm --with transactions,crash --time 10m\n  \
    storm fuzz --seeds 1..100000 --shard 3/16 --out out/3\n\n\
    With --out, the directory gets results.jsonl (one line per run), junit.xml, and failures/ with one shrunk scenario \
    per cause. Repeat the command to resume an interrupted campaign. Failures with the same signature count as one cause. \
    One run in twenty is repeated, and must give the same trace. Shards 1/N to N/N cover the whole campaign; see \
    scenarios/campaigns for running them in CI, Kubernetes or Slurm.\n\n\
    Replay a failure with: storm run SCENARIO.yaml --seed N")]
pub(crate) struct Fuzz {
    /// Files or library scenarios, or `swarm` to generate a scenario from each seed [default: the whole library].
    #[arg(value_name = "SCENARIO.yaml")]
    scenarios: Vec<PathBuf>,
    /// The seed range, inclusive [default: 1..20, or unlimited with --time].
    #[arg(long, value_name = "A..B", value_parser = parse_seeds)]
    seeds: Option<(u64, u64)>,
    /// Start no new runs after this time [default: run all seeds].
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    time: Option<Duration>,
    #[command(flatten)]
    selection: Selection,
    /// Parallel runs [default: one per CPU].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    #[command(flatten)]
    storage: Storage,
    /// With `swarm`: derive new scenarios from those that reached new coverage.
    #[arg(long, conflicts_with = "with")]
    grow: bool,
    /// Do not shrink failures.
    #[arg(long)]
    no_shrink: bool,
    /// Time limit for shrinking each cause.
    #[arg(long, value_name = "TIME", default_value = "40s", value_parser = humantime::parse_duration)]
    shrink_time: Duration,
}

pub(crate) fn fuzz(arguments: &Fuzz, json: bool) -> Result<ExitCode, Failed> {
    let corpus = Corpus::default();
    let workers = Workers::new()?;
    let search = |scenario: &_| workers.search(scenario);
    let mut scenarios = source(&arguments.scenarios, &arguments.selection, &search)?;
    if arguments.grow {
        scenarios = growing(&scenarios, arguments, &corpus)?;
    }
    let started = Instant::now();
    let (first, last) = arguments.seeds.unwrap_or(if arguments.time.is_some() { (1, u64::MAX) } else { SEEDS_DEFAULT });
    arguments.selection.first(&arguments.scenarios, (first, last))?;
    let driver = campaign::driver(first..=last, arguments.storage.shard, arguments.jobs, arguments.time);
    let runner = |scenario: &_, seed| workers.run(scenario, seed);
    let campaign = ScenarioCampaign::new(scenarios, &runner);
    let out = arguments.storage.out.as_deref();
    let show = !json;
    let runs = driver.work(&campaign).count();
    let mut progress = Progress::new(show, runs, arguments.time, started);
    let watch = &mut |summary: &_| progress.show(summary, runs - campaign.skipped());
    let (summary, folder) = campaign::run(&driver, &campaign, out, watch)?;
    progress.bar.finish_and_clear();
    let found = match &folder {
        Some(folder) => write_causes(arguments, &workers, &campaign, &summary, folder, show)?,
        None => Vec::new(),
    };
    let pace = progress.pace(&summary);
    print_results(&campaign.scenarios, &summary, &found, out, json);
    if json {
        print(&summary_as_json(&campaign, &summary, &found, &pace));
    } else {
        if !arguments.selection.with.is_empty() {
            print(&format!("{} seeds skipped by --with", campaign.skipped()));
        }
        campaign.tally().lines(summary.cpu_micros).iter().for_each(|line| print(line));
        print(&totals(&summary, &pace, driver.jobs));
    }
    Ok(ExitCode::from(summary.exit_code()))
}

/// Resolves the arguments to scenario files or the swarm generator.
pub(crate) fn source<'s>(
    scenarios: &[PathBuf],
    selection: &'s Selection,
    search: &'s Search<'s>,
) -> Result<Scenarios<'s>, Failed> {
    if scenarios.iter().any(|scenario| named::is_swarm(scenario)) {
        if scenarios.len() > 1 {
            return Err(Failed::usage("swarm generates its own scenarios and cannot be combined with scenario files"));
        }
        return Ok(Scenarios::Swarm { search, features: selection.features() });
    }
    let files = if scenarios.is_empty() { library()? } else { scenarios.to_vec() };
    let loaded: Result<Vec<Scenario>, _> = files.iter().map(|file| Scenario::find(file)).collect();
    loaded.map(Scenarios::Files).map_err(Failed::usage)
}

/// Turns the swarm generator into a coverage-guided one.
fn growing<'s>(source: &Scenarios<'_>, arguments: &Fuzz, corpus: &'s Corpus) -> Result<Scenarios<'s>, Failed> {
    match source {
        Scenarios::Swarm { .. } if arguments.storage.out.is_some() => {
            Ok(Scenarios::Grown { name: swarm::GROWN.to_string(), corpus })
        }
        Scenarios::Swarm { .. } => {
            let why =
                "--grow requires --out to save failures: a mutated scenario cannot be reproduced from a seed alone";
            Err(Failed::usage(why))
        }
        _ => Err(Failed::usage("--grow applies only to generated scenarios: storm fuzz swarm --grow --out DIR")),
    }
}

/// Every scenario of the library.
fn library() -> Result<Vec<PathBuf>, Failed> {
    let entries = scenario::library_at_hand().map_err(Failed::usage)?;
    entries.into_iter().map(|entry| entry.map(|entry| PathBuf::from(entry.file)).map_err(Failed::usage)).collect()
}

/// Shrinks the failures, and checks that they reproduce in another process.
fn write_causes(
    arguments: &Fuzz,
    workers: &Workers,
    campaign: &ScenarioCampaign<'_>,
    summary: &Summary,
    folder: &Folder,
    show: bool,
) -> Result<Vec<Reproducer>, Failed> {
    let jobs = campaign::jobs(arguments.jobs);
    let runner = &|candidate: &_| workers.trial(candidate);
    let shrinking = ShrinkSettings { runner, time: arguments.shrink_time, runs: shrink::RUNS_MAX, jobs };
    let shrinking = (!arguments.no_shrink).then_some(&shrinking);
    let bar = shrink::bar(show && !summary.causes.is_empty());
    let watch = &mut |signature: &Signature, standing: &_| {
        bar.set_message(format!("{signature}: {}", shrink::message(standing)));
    };
    let found = write_reproducers(campaign, summary, folder, shrinking, watch).map_err(failed)?;
    for found in &found {
        let Some(shrunk) = &found.shrunk else { continue };
        bar.set_message(format!("{}: explaining", found.signature));
        let file = folder.file(&found.file);
        if shrink::fails_in_another_process(&file, &shrunk.signature)? {
            explain::write_beside(&file, jobs)?;
        } else {
            bar.suspend(|| eprintln!("storm: {}: the failure does not reproduce in another process", file.display()));
        }
    }
    bar.finish_and_clear();
    Ok(found)
}

/// The progress display.
struct Progress {
    bar: ProgressBar,
    started: Instant,
    /// The runs and virtual time already in the directory when this process started.
    before: Option<(u64, u64)>,
}

/// Campaign throughput.
struct Pace {
    seconds: f64,
    runs: u64,
    runs_per_second: f64,
    speed_ratio: f64,
}

impl Progress {
    fn new(show: bool, runs: u64, time: Option<Duration>, started: Instant) -> Self {
        // A time-limited campaign has no known length.
        let template = match time.map(humantime::format_duration) {
            Some(time) => &format!("{{spinner}} {{elapsed}} of {time} {{human_pos}} runs, {{msg}}"),
            None => "{bar:30} {human_pos} of {human_len} runs, {msg}",
        };
        Self { bar: progress::bar(!show, Some(runs), template), started, before: None }
    }

    fn show(&mut self, summary: &Summary, runs: u64) {
        self.before.get_or_insert((summary.runs, summary.virtual_micros));
        if self.bar.is_hidden() {
            return;
        }
        let Pace { runs_per_second, speed_ratio, .. } = self.pace(summary);
        let coverage = if summary.states == 0 { String::new() } else { format!("coverage {}, ", summary.states) };
        let (failures, causes) = (summary.failures(), summary.causes.len());
        let failures =
            if failures == 0 { "no failures".to_string() } else { format!("{failures} failures, {causes} causes") };
        self.bar.set_length(runs);
        self.bar.set_position(summary.runs);
        self.bar.set_message(format!("{runs_per_second:.1}/s, {speed_ratio:.0} x real time, {coverage}{failures}"));
    }

    fn pace(&self, summary: &Summary) -> Pace {
        let (runs_before, virtual_before) = self.before.unwrap_or_default();
        let seconds = self.started.elapsed().as_secs_f64().max(1e-6);
        let runs = summary.runs - runs_before;
        let virtual_seconds = (summary.virtual_micros - virtual_before) as f64 / 1e6;
        Pace { seconds, runs, runs_per_second: runs as f64 / seconds, speed_ratio: virtual_seconds / seconds }
    }
}

fn print_results(scenarios: &Scenarios<'_>, summary: &Summary, found: &[Reproducer], out: Option<&Path>, json: bool) {
    for (place, scenario) in &summary.scenarios {
        let name = scenarios.name(*place);
        if json {
            print(&scenario_as_json(name, scenario));
            continue;
        }
        print(&format!("{}/{} hold  {name}", scenario.held, scenario.runs));
        for (seed, judgement, unmet) in &scenario.named {
            print(&format!("    seed {seed} {}: {unmet}", judgement.words()));
        }
        let unnamed = scenario.runs - scenario.held - scenario.named.len() as u64;
        if unnamed > 0 {
            print(&format!("    and {unnamed} more"));
        }
    }
    if json {
        return;
    }
    for (signature, cause) in summary.causes_by_count() {
        print(&cause_as_text(scenarios, signature, cause));
        let Some(found) = found.iter().find(|found| found.signature == *signature) else { continue };
        let file = out.map_or_else(|| PathBuf::from(&found.file), |out| out.join(&found.file));
        let smaller = found.shrunk.as_ref().map(|shrunk| shrink::told(&shrunk.before, &shrunk.after));
        print(&format!("    {}  {}", file.display(), smaller.unwrap_or_default()));
    }
}

fn totals(summary: &Summary, pace: &Pace, jobs: usize) -> String {
    let Pace { seconds, runs, runs_per_second, speed_ratio } = pace;
    let resumed = campaign::earlier(summary.runs - runs);
    let coverage = if summary.states == 0 { String::new() } else { format!(", coverage {}", summary.states) };
    let idle = summary.vacuous;
    let idle = if idle == 0 { String::new() } else { format!(", {idle} judged nothing") };
    format!(
        "{runs} runs in {seconds:.1} s{resumed}, {jobs} jobs: {runs_per_second:.1} runs/s, {speed_ratio:.0} x real \
         time{coverage}{idle}"
    )
}

fn cause_as_text(scenarios: &Scenarios<'_>, signature: &Signature, cause: &Cause) -> String {
    let first: Vec<String> =
        cause.first.iter().map(|item| format!("{} seed {}", scenarios.name(item.place), item.seed)).collect();
    let unnamed = cause.count - first.len() as u64;
    let more = if unnamed > 0 { format!(", and {unnamed} more") } else { String::new() };
    format!("{} x {signature}: {}{more}", cause.count, first.join(", "))
}

fn scenario_as_json(name: &str, scenario: &ScenarioSummary) -> String {
    let broken: Vec<_> = scenario
        .named
        .iter()
        .map(|(seed, judgement, unmet)| json!({ "seed": seed, "verdict": judgement.words(), "why": unmet }))
        .collect();
    let ScenarioSummary { runs, held, .. } = scenario;
    json!({ "file": name, "runs": runs, "held": held, "broken": broken }).to_string()
}

fn summary_as_json(campaign: &ScenarioCampaign<'_>, summary: &Summary, found: &[Reproducer], pace: &Pace) -> String {
    let tally = campaign.tally();
    let run = |item: &Item| json!({ "scenario": campaign.scenarios.name(item.place), "seed": item.seed });
    let mut causes = Vec::new();
    for (signature, cause) in summary.causes_by_count() {
        let file = found.iter().find(|found| found.signature == *signature).map(|found| &found.file);
        causes.push(json!({
            "signature": signature.to_string(), "count": cause.count, "verdict": cause.judgement.words(),
            "first": cause.first.iter().map(run).collect::<Vec<_>>(), "file": file,
        }));
    }
    json!({
        "runs": summary.runs, "failures": summary.failures(), "twice": summary.twice,
        "vacuous": summary.vacuous, "coverage": summary.states, "skipped": campaign.skipped(),
        "causes": causes, "seconds": pace.seconds, "runs_per_second": pace.runs_per_second,
        "speed_ratio": pace.speed_ratio, "cpu_seconds": summary.cpu_micros as f64 / 1e6,
        "replies_compared": tally.replies_compared, "replies_per_cpu_second": tally.rate(summary.cpu_micros),
        "excused": tally.excused, "replay_cpu_seconds": tally.replay_cpu_micros as f64 / 1e6,
    })
    .to_string()
}
