//! The program that a user's `main` becomes: `run`, `fuzz`, `shrink` and `determinism`.
//!
//! Its options and exit codes are those of `storm`.

use std::io::{self, IsTerminal as _, Write as _};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{Args, Parser, Subcommand};
use reports::facts::Verdict;
use serde_json::{Value, json};

use super::campaign::{CampaignResults, Cause, Limits};
use super::{Run, Simulation, uncovered};
use crate::campaign::{Shard, Summary};
use crate::declared::Declared;
use crate::scenario::Scenario;
use crate::system::{System, Workload};

const INVALID: u8 = 2;
const ENVIRONMENT: u8 = 3;

/// The most notes that `fuzz` prints for a cause.
const NOTES_OF_A_CAUSE: usize = 3;

/// The most causes that are shrunk. Others are saved as they are.
const SHRUNK_MAX: usize = 5;

/// Tests this system in a deterministic simulator.
#[derive(Debug, Parser)]
#[command(
    max_term_width = 80,
    after_help = "Exit codes: 0 holds; 1 fails, or proves nothing; 2 invalid input; 3 a file cannot be written.\n\n\
    Example:\n  cargo run --release -- fuzz --time 1m"
)]
struct Arguments {
    /// Print JSON.
    #[arg(long, global = true)]
    json: bool,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run one scenario with one seed, and print the verdict.
    #[command(after_help = "Example:\n  cargo run --release -- run --seed 7 --out out/7")]
    Run {
        #[command(flatten)]
        one: One,
        /// Write the timeline page, the history and the scenario here.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
        /// Print the scenario instead of running it.
        #[arg(long, conflicts_with = "out")]
        print: bool,
    },
    /// Run many seeds on all cores, and shrink the failures.
    #[command(after_help = "Example:\n  cargo run --release -- fuzz --seeds 1..5000 --results out/results")]
    Fuzz {
        #[command(flatten)]
        many: Many,
        #[command(flatten)]
        shrinking: Shrinking,
        /// Save failures as they are.
        #[arg(long, conflicts_with = "shrink_time")]
        no_shrink: bool,
        /// Write results.jsonl and junit.xml to this directory, and resume from the results that are there.
        #[arg(long, value_name = "DIR")]
        results: Option<PathBuf>,
    },
    /// Reduce a failing scenario to a small one.
    #[command(after_help = "Example:\n  cargo run --release -- shrink --seed 7")]
    Shrink {
        #[command(flatten)]
        one: One,
        #[command(flatten)]
        shrinking: Shrinking,
    },
    /// Run each seed twice, and compare the traces.
    #[command(after_help = "Example:\n  cargo run --release -- determinism --seeds 1..100")]
    Determinism(Many),
}

#[derive(Debug, Args)]
struct One {
    /// A scenario file [default: one generated from the seed].
    #[arg(value_name = "SCENARIO.yaml")]
    file: Option<PathBuf>,
    /// The seed [default: the file's, or 1].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
}

#[derive(Debug, Args)]
struct Many {
    /// A scenario file [default: one generated from each seed].
    #[arg(value_name = "SCENARIO.yaml")]
    file: Option<PathBuf>,
    /// The seeds, inclusive [default: 1..1000, or unlimited with --time].
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    seeds: Option<RangeInclusive<u64>>,
    /// Start no run after this time.
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    time: Option<Duration>,
    /// Parallel runs [default: one per CPU].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1_024))]
    jobs: Option<u16>,
    /// Run only shard I of N.
    #[arg(long, value_name = "I/N", default_value_t = Shard::WHOLE)]
    shard: Shard,
}

#[derive(Debug, Args)]
struct Shrinking {
    /// Save each failure in a directory below this one.
    #[arg(long, value_name = "DIR", default_value = "out")]
    out: PathBuf,
    /// The time limit for shrinking each cause.
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = humantime::parse_duration)]
    shrink_time: Duration,
}

fn seeds(text: &str) -> Result<RangeInclusive<u64>, String> {
    let range = text.split_once("..").and_then(|(first, last)| Some(first.parse().ok()?..=last.parse().ok()?));
    range.filter(|range| !range.is_empty()).ok_or_else(|| "expected a range such as 1..100".to_string())
}

/// Where `fuzz` writes, and how long it shrinks each cause.
struct Saving<'s> {
    failures: &'s Path,
    shrink_time: Duration,
    results: Option<&'s Path>,
}

/// An exit code and its message.
type Failed = (u8, String);

/// What a command prints, as JSON and as text.
struct Output {
    verdict: Verdict,
    json: Value,
    text: String,
}

impl Output {
    fn of(run: &Run, more: &str) -> Self {
        Self { verdict: run.verdict(), json: run.json(), text: run.text() + more }
    }
}

/// The command that runs a saved scenario, or else a generated one.
///
/// It names this program, because the options that Cargo built it with are unknown. A test has no such command.
pub(super) fn replay_command(file: Option<&Path>) -> String {
    let program = std::env::args_os().next().filter(|program| !is_test(Path::new(program)));
    let program = program.map_or("cargo run --release --".into(), |it| reports::shell_word(&it.to_string_lossy()));
    let file = file.map(|file| format!(" {}", reports::shell_word(&file.to_string_lossy())));
    format!("{program} run{}", file.unwrap_or_default())
}

/// Cargo appends a hash to the name of a test program.
fn is_test(program: &Path) -> bool {
    let name = program.file_stem().unwrap_or_default().to_string_lossy();
    name.rsplit_once('-').is_some_and(|(_, hash)| hash.len() == 16 && hash.bytes().all(|byte| byte.is_ascii_hexdigit()))
}

/// Overwrites the line of progress, on a terminal.
fn show_progress(text: &str) {
    if io::stderr().is_terminal() {
        let _ = write!(io::stderr(), "\r\x1b[K{text}");
    }
}

fn save(run: &Run, directory: &Path) -> Result<String, Failed> {
    run.save(directory).map_err(|error| (ENVIRONMENT, format!("cannot write to {}: {error}", directory.display())))?;
    let page = directory.join("report.html");
    let replay = replay_command(Some(&directory.join("scenario.yaml")));
    Ok(format!("timeline: {}\nreplay:   {replay}\n", page.display()))
}

impl<S: System, W: Workload<S>> Simulation<S, W> {
    /// Runs the command on the command line.
    pub fn main() -> ExitCode {
        let Arguments { json, command } = Arguments::parse();
        let result = Self::check_constants().map_err(|reason| (INVALID, reason)).and_then(|()| Self::perform(command));
        show_progress("");
        // A closed pipe does not change the verdict.
        let _ = match &result {
            Ok(output) if json => writeln!(io::stdout(), "{}", output.json),
            Ok(output) => write!(io::stdout(), "{}", output.text),
            Err((code, message)) if json => {
                writeln!(io::stdout(), "{}", json!({ "error": message, "exit_code": code }))
            }
            Err((_, message)) => writeln!(io::stderr(), "{message}"),
        };
        result.map_or_else(|(code, _)| code, |output| u8::from(output.verdict != Verdict::Holds)).into()
    }

    fn perform(command: Command) -> Result<Output, Failed> {
        match command {
            Command::Run { one, print: true, .. } => {
                // Without the search for a failing replay, so that a seed whose run never ends can be printed.
                let scenario = match one.file {
                    Some(_) => Self::scenario(&one)?,
                    None => Self::generate(one.seed.unwrap_or(1)),
                };
                let text = scenario.to_yaml();
                Ok(Output { verdict: Verdict::Holds, json: json!({ "scenario": text }), text })
            }
            Command::Run { one, out, .. } => {
                let run = Self::run(&Self::scenario(&one)?);
                Ok(Output::of(&run, &out.map(|out| save(&run, &out)).transpose()?.unwrap_or_default()))
            }
            Command::Shrink { one, shrinking } => {
                let scenario = Self::scenario(&one)?;
                show_progress("shrinking");
                let run = Self::shrink(&scenario, shrinking.shrink_time);
                if run.verdict() != Verdict::Fails {
                    return Err((INVALID, format!("nothing to shrink: the verdict is `{}`", run.verdict())));
                }
                let saved = save(&run, &shrinking.out.join(format!("seed-{}", scenario.seed)))?;
                Ok(Output::of(&run, &format!("\n{}\n{saved}", run.scenario().to_yaml())))
            }
            Command::Fuzz { many, shrinking, no_shrink, results } => {
                let time = if no_shrink { Duration::ZERO } else { shrinking.shrink_time };
                Self::summarize(
                    &many,
                    Some(&Saving { failures: &shrinking.out, shrink_time: time, results: results.as_deref() }),
                )
            }
            Command::Determinism(many) => Self::summarize(&many, None),
        }
    }

    fn load(file: Option<&Path>) -> Result<Option<Scenario>, Failed> {
        let loaded = file.map(|file| Scenario::load(file, &Declared::of::<S, W>())).transpose();
        loaded.map_err(|error| (INVALID, error.to_string()))
    }

    fn scenario(One { file, seed }: &One) -> Result<Scenario, Failed> {
        Ok(match Self::load(file.as_deref())? {
            Some(scenario) => Scenario { seed: seed.unwrap_or(scenario.seed), ..scenario },
            // The seed stands for its first replay that fails, if one does.
            None => Self::campaign().try_out(&Self::generate(seed.unwrap_or(1))).scenario,
        })
    }

    fn run_campaign(many: &Many, repeats_all: bool, results: Option<&Path>) -> Result<CampaignResults, Failed> {
        let mut campaign = Self::campaign();
        campaign.file = many.file.as_deref().zip(Self::load(many.file.as_deref())?);
        let usual = Limits::seeds(many.seeds.clone().unwrap_or(1..=if many.time.is_some() { u64::MAX } else { 1_000 }));
        let jobs = many.jobs.map_or(usual.jobs, usize::from);
        let limits = Limits { time: many.time, jobs, repeats_all, shard: many.shard, ..usual };
        let mut watch =
            |summary: &Summary| show_progress(&format!("{} runs, {} failed", summary.runs, summary.failures()));
        let fuzzed = campaign.fuzz(&limits, results, &mut watch);
        fuzzed.map_err(|error| (if error.is_usage() { INVALID } else { ENVIRONMENT }, error.to_string()))
    }

    /// Runs a campaign. Without `saving`, it checks only determinism.
    fn summarize(many: &Many, saving: Option<&Saving<'_>>) -> Result<Output, Failed> {
        let began = Instant::now();
        let mut campaign = Self::run_campaign(many, saving.is_none(), saving.and_then(|saving| saving.results))?;
        if saving.is_none() {
            campaign.causes.retain(|cause| cause.is_nondeterminism);
            campaign =
                CampaignResults { vacuous: 0, undecided: 0, first_undecided: None, never_hit: Vec::new(), ..campaign };
        }
        let seconds = began.elapsed().as_secs_f64();
        let mut text = String::new();
        let mut causes = Vec::new();
        for (place, Cause { signature, runs, scenario, others, sentence, is_nondeterminism }) in
            campaign.causes.iter().enumerate()
        {
            let seed = scenario.seed;
            let mut directory = None;
            let mut sentence = sentence.clone();
            let mut saved = String::new();
            let mut examples = Vec::new();
            if let Some(Saving { failures: out, shrink_time, .. }) = saving.filter(|_| !is_nondeterminism) {
                let time = if place < SHRUNK_MAX { *shrink_time } else { Duration::ZERO };
                if !time.is_zero() {
                    show_progress("");
                    let _ = writeln!(io::stderr(), "shrinking seed {seed} ({signature})");
                }
                let shrinking = Instant::now();
                let run = Self::shrink_with_jobs(scenario, time, many.jobs.map(usize::from));
                let is_cut_short = !time.is_zero() && shrinking.elapsed() >= time;
                let limit = if is_cut_short { " (--shrink-time ran out)" } else { "" };
                let faults = run.scenario().faults.len();
                let operations = run.data.operations;
                let paths = save(&run, directory.insert(out.join(format!("seed-{seed}"))))?;
                saved = run.last_notes(NOTES_OF_A_CAUSE);
                saved += &format!("saved:    faults: {faults}, operations: {operations}{limit}\n{paths}");
                // It must agree with the page.
                sentence = run.failure().map_or(sentence, |(_, shrunk)| shrunk);
                for other in others {
                    show_progress(&format!("shrinking seed {}", other.seed));
                    let run = Self::shrink_with_jobs(other, time / 4, many.jobs.map(usize::from));
                    let directory = out.join(format!("seed-{}", other.seed));
                    save(&run, &directory)?;
                    saved += &format!("also:     {} (faults: {})\n", directory.display(), run.scenario().faults.len());
                    examples.push(json!({ "seed": other.seed, "saved": directory.to_string_lossy() }));
                }
            }
            text += &format!("{}\n{saved}\n", reports::wrapped(&format!("seed {seed} ({runs} in all): {sentence}")));
            let directory = directory.as_ref().map(|path| path.to_string_lossy());
            causes.push(
                json!({ "signature": signature, "runs": runs, "seed": seed, "sentence": sentence, "saved": directory, "others": examples }),
            );
        }
        let verdict = campaign.verdict();
        let CampaignResults { runs, resumed, vacuous, undecided, .. } = &campaign;
        let failed: u64 = campaign.causes.iter().map(|cause| cause.runs).sum();
        let missed: Vec<&str> = campaign.hits.iter().filter(|(_, hits)| **hits == 0).map(|(key, _)| *key).collect();
        // A run that fails may end before its faults have been counted.
        if !missed.is_empty() && verdict != Verdict::Fails {
            text += &(reports::wrapped(&format!("faults that never hit anything: {}", missed.join(", "))) + "\n");
        }
        text.extend(campaign.never_hit.iter().map(|probe| reports::wrapped(&format!("no run hit `{probe}`")) + "\n"));
        let traces = format!("{:016x}", campaign.traces);
        text.extend(saving.is_none().then(|| format!("traces: {traces} (another process must print the same)\n")));
        text.extend(campaign.first_undecided.map(|seed| format!("the first undecided run has seed {seed}\n")));
        if saving.is_some() && verdict != Verdict::Fails {
            text += &uncovered::text(&campaign.uncovered);
        }
        let word = verdict.word().to_uppercase();
        let earlier = if *resumed == 0 { String::new() } else { format!(" ({resumed} of them resumed)") };
        text += &format!(
            "{word}  {runs} runs{earlier} in {seconds:.1} s: {failed} failed, {vacuous} vacuous, {undecided} undecided\n"
        );
        let json = json!({
            "verdict": verdict, "runs": runs, "vacuous": vacuous, "undecided": undecided, "seconds": seconds, "causes": causes,
            "first_undecided": campaign.first_undecided, "hits": campaign.hits, "resumed": resumed,
            "never_hit": campaign.never_hit, "traces": traces, "uncovered": campaign.uncovered,
        });
        Ok(Output { verdict, json, text })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_is_not_offered_as_the_command_that_replays() {
        assert_eq!(replay_command(None), "cargo run --release -- run");
        assert!(!is_test(Path::new("target/release/redb-guest")));
    }
}
