//! `storm report`: standalone HTML reports that need no network.
//! The `cap`, `amplification` and `workload` submodules run their own measurements.

mod amplification;
mod cap;
mod shards;
mod workload;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use reports::campaign::{Extras, OverlapMatrix, ProbeTable, ResultLine, Tally};
use reports::facts::Verdict;
use serde_json::json;
use stormglass_runner::run::Choice;
use stormglass_runner::scenario::Window;
use stormglass_tools::campaign::ProbeCounts;

use self::shards::Merged;
pub(crate) use self::workload::with_progress;
use crate::{Failed, failed_at, named, print, print_as, results};

#[derive(Debug, Args)]
pub(crate) struct Report {
    #[command(subcommand)]
    kind: Kind,
}

#[derive(Debug, Subcommand)]
enum Kind {
    /// Run one scenario and report on it: a zoomable timeline, and each replica's response to each operation.
    Run(RunReport),
    /// Report on a campaign's results: failures by cause, coverage, speed, slowest runs.
    Campaign(CampaignReport),
    /// Recommend a replication factor and consistency levels for a workload. Without one, survey every choice under every fault.
    Cap(cap::CapReport),
    /// Recommend a compaction strategy for a workload. Without one, validate the compaction model, and measure filters and the cache.
    Amplification(amplification::AmplificationReport),
    /// Find how much of a workload its machines carry: healthy, with a node down, during a rebuild and after a pause.
    Capacity(workload::CapacityReport),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm report run scenarios/standard.yaml --seed 42\n  \
    storm report run x.yaml --messages 5s..5200ms\n\n\
    The exit code is the same as for `storm run`.")]
struct RunReport {
    /// A file or a library scenario (see `storm list`).
    #[arg(value_name = "SCENARIO.yaml")]
    scenario: PathBuf,
    /// The seed [default: the scenario's own].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Where to write report.html.
    #[arg(long, value_name = "DIR", default_value = "out/run")]
    out: PathBuf,
    /// Draw the messages sent in this time range, or `none` [default: those around the first anomalies or faults].
    #[arg(long, value_name = "FROM..UNTIL", value_parser = parse_messages)]
    messages: Option<Choice>,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm fuzz --seeds 1..1000 --out out/campaign\n  \
    storm report campaign out/campaign\n  \
    storm report campaign out/shard-* --out out/report --check")]
struct CampaignReport {
    /// A campaign's directory, its results.jsonl, or a directory with shards at any depth. All are merged into one report.
    #[arg(value_name = "DIR", required = true)]
    results: Vec<PathBuf>,
    /// Where to write campaign.html, campaign.md and the charts [default: next to the results; required with several].
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Exit with 1 if a run failed, nothing ran, or a shard is missing or unfinished; with 4 if a run was undecided.
    #[arg(long)]
    check: bool,
    /// Exit with 1 if a probe was never hit and has no stated reason.
    #[arg(long)]
    check_probes: bool,
    /// Write the table of probes, with the shares that this campaign measured.
    #[arg(long, value_name = "FILE")]
    update_probes: Option<PathBuf>,
}

pub(crate) fn report(report: &Report, json: bool) -> Result<ExitCode, Failed> {
    match &report.kind {
        Kind::Run(arguments) => crate::watchdog::supervise(|| run(arguments, json)),
        Kind::Campaign(arguments) => campaign(arguments, json),
        Kind::Cap(arguments) => cap::cap(arguments, json),
        Kind::Amplification(arguments) => amplification::amplification(arguments, json),
        Kind::Capacity(arguments) => workload::capacity(arguments, json),
    }
}

fn run(arguments: &RunReport, json: bool) -> Result<ExitCode, Failed> {
    let (plan, seed) = named::plan(&arguments.scenario, arguments.seed)?;
    results::folder(&arguments.out)?;
    let choice = arguments.messages.unwrap_or_default();
    let (run, detail, _, load) =
        crate::run::with_progress(&plan, seed, Some(choice), crate::run::Shown { json, ..Default::default() })?;
    let page =
        reports::write_page_with_load(&arguments.out, &run.facts, &detail, &load).map_err(Failed::environment)?;
    let verdict = run.facts.verdict;
    let told = json!({ "page": page, "verdict": verdict.word(), "trace": run.facts.trace, "seed": seed });
    print_as(json, told, &format!("{verdict}  {}\n{}", run.facts.scenario, page.display()));
    Ok(crate::run::exit_code_of(&plan, verdict))
}

fn campaign(arguments: &CampaignReport, json: bool) -> Result<ExitCode, Failed> {
    let out = match (&arguments.out, arguments.results.as_slice()) {
        (Some(out), _) => out.as_path(),
        (None, [directory]) if directory.is_dir() => directory,
        (None, [file]) => file.parent().unwrap_or(Path::new(".")),
        (None, _) => return Err(Failed::usage("a report on several directories needs --out DIR")),
    };
    let merged = Merged::read(&arguments.results)?;
    let facts = &merged.facts;
    let matrix = merged.scan(|lines| stormglass_tools::campaign::read_matrix(lines))?;
    let gaps = matrix.as_ref().map(OverlapMatrix::gaps);
    let counts = merged.scan(|lines| ProbeCounts::read(lines))?;
    if counts.is_none() && (arguments.check_probes || arguments.update_probes.is_some()) {
        return Err(Failed::usage(format!(
            "{}: no probes were counted; only `storm fuzz swarm` counts them",
            facts.source
        )));
    }
    let mut extras = Extras::default();
    extras.tally = merged.scan(|lines| Tally::read(lines))?;
    extras.matrix = matrix;
    extras.probes = counts.as_ref().map(probe_table);
    let page = reports::write_campaign_with(out, facts, &extras).map_err(Failed::environment)?;
    if let Some((file, counts)) = arguments.update_probes.as_ref().zip(counts.as_ref()) {
        let written = std::fs::write(file, stormglass_runner::world::probes_text(&counts.shares()));
        written.map_err(failed_at(file))?;
    }
    let unhit: Vec<_> = counts.iter().flat_map(ProbeCounts::never_hit).collect();
    let failed = facts.runs.iter().filter(|run| !run.holds()).count();
    if json {
        let totals = json!({
            "page": page, "runs": facts.runs.len(), "not_held": failed, "gaps": gaps, "probes_never_hit": unhit,
            "coverage": facts.runs.last().map_or(0, |run| run.coverage), "incomplete": merged.incomplete,
            "replies_compared": extras.tally.replies_compared, "excused": extras.tally.excused,
            "replies_per_cpu_second": extras.tally.rate(facts.cpu_micros()),
        });
        print(&totals.to_string());
    } else {
        print(&format!("{} runs, {failed} did not pass", facts.runs.len()));
        let mut causes = BTreeMap::<&str, Vec<_>>::new();
        for run in facts.runs.iter().filter(|run| !run.holds()) {
            causes.entry(&run.signature).or_default().push(run);
        }
        for (cause, runs) in causes {
            print(&format!("    {} x {cause}; first: {} seed {}", runs.len(), runs[0].scenario, runs[0].seed));
        }
        extras.tally.lines(facts.cpu_micros()).iter().for_each(|line| print(line));
        for reason in &merged.incomplete {
            print(&format!("incomplete: {reason}"));
        }
        if let Some(ProbeCounts { runs, disturbed, hits, .. }) = &counts {
            print(&format!("{runs} runs with replays; in {disturbed} a fault hit an operation"));
            print(&format!("{} of {} probes were never hit", unhit.len(), hits.len()));
            unhit.iter().filter(|(_, reason)| reason.is_none()).for_each(|(name, _)| print(&format!("    {name}")));
        }
        gaps.iter().for_each(|gaps| print(&format!("{} pairs of a fault and a feature never overlapped", gaps.len())));
        print(&page.display().to_string());
    }
    let unexplained = unhit.iter().filter(|(_, reason)| reason.is_none()).count();
    if arguments.check_probes && unexplained > 0 {
        let message =
            format!("{unexplained} probes have neither a hit nor a stated reason; the rarest need about 10,000 seeds");
        return Err(Failed { code: 1, message });
    }
    Ok(if arguments.check { campaign_exit_code(&merged) } else { ExitCode::SUCCESS })
}

fn campaign_exit_code(merged: &Merged) -> ExitCode {
    let runs = &merged.facts.runs;
    let has_failure = runs.iter().any(|run| !run.holds() && run.verdict != Verdict::Undecided.word());
    let verdict = if has_failure {
        Verdict::Fails
    } else if runs.is_empty() || !merged.incomplete.is_empty() {
        Verdict::Vacuous
    } else if runs.iter().all(ResultLine::holds) {
        Verdict::Holds
    } else {
        Verdict::Undecided
    };
    ExitCode::from(crate::exit_code(verdict))
}

fn probe_table(counts: &ProbeCounts) -> ProbeTable {
    let mut table = ProbeTable::default();
    counts.never_hit().for_each(|(name, reason)| table.push(name, 0, reason));
    counts.hits.iter().filter(|(_, seeds)| **seeds > 0).for_each(|(name, seeds)| table.push(name, *seeds, None));
    table
}

/// `5s..5200ms`, or `none`.
fn parse_messages(text: &str) -> Result<Choice, String> {
    if text == "none" {
        return Ok(Choice::Nothing);
    }
    let time = |part: &str| humantime::parse_duration(part.trim()).map_err(|error| format!("`{part}`: {error}"));
    let Some((from, until)) = text.split_once("..") else {
        return Err("expected a time range of the workload, such as 5s..5200ms, or none".to_string());
    };
    let micros = |part: &str| time(part).map(|time| u64::try_from(time.as_micros()).unwrap_or(u64::MAX));
    let window = Window { from_micros: micros(from)?, until_micros: micros(until)? };
    if window.from_micros >= window.until_micros {
        return Err(format!("`{text}` ends before it begins"));
    }
    Ok(Choice::Sent(window))
}
