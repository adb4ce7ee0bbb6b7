//! `storm report cap`: surveys quorum settings under faults and writes the report. Each run is recorded as it finishes, so that `--resume`
//! can continue after an interruption. With a workload file, `stormglass_planning` makes the report instead.
//!
//! ```text
//!   DIR/runs.jsonl         the settings, then one line per run
//!       scenarios/*.yaml   each cell as it was run
//!       cap.html  cap.md  cap.csv  *.svg
//! ```

use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use clap::Args;
use parking_lot::Mutex;
use reports::cap::{CapFacts, CapRun};
use serde::{Deserialize, Serialize};
use serde_json::json;
use stormglass_planning::replication;
use stormglass_runner::scenario::{TIME_MICROS_MAX, time_text};
use stormglass_tools::cap::{Case, Done, Settings, facts_of_cases, survey_cases};

use super::workload::Request;
use crate::{Failed, failed_at, print, progress};

/// The maximum length of a line in runs.jsonl.
const LINE_BYTES_MAX: u64 = 1 << 16;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm report cap sim/workloads/orders.yaml\n  \
    storm report cap\n  \
    storm report cap --runs 10 --cells n3-quorum-quorum --cells flapping\n\n\
    With FILE, it compares the settings that suit that workload, in about a minute. Exit codes: 0 a setting meets the targets; 1 none \
    does; 2 invalid input; 3 environment failure; 4 undecided within --time or --runs.\n\n\
    Without FILE, it surveys a built-in workload, which takes hours. A cell is named after N, R, W and its fault, as in n3-quorum-one-flapping. There are 258 cells. N is 3 or 5. R and W \
    are each one, quorum or all, or the pair is replaced by siblings, registers or group, as in n3-siblings-flapping. The \
    faults are none, minority-cut-off, majority-split, one-way, flapping, slow-node, crash-loop, skewed-clocks, clock-order, \
    moving-data and lost-disk. The same settings and seed give the same results on every machine, with any number of jobs.\n\n\
    Exit codes: 0 no cell contradicts theory; 1 a cell does; 2 invalid usage; 3 environment failure.")]
pub(super) struct CapReport {
    /// A workload file, YCSB properties or a CSV trace.
    #[arg(value_name = "FILE", conflicts_with_all = ["duration", "cells", "resume"])]
    file: Option<PathBuf>,
    /// With FILE: begin no simulation after this long, and report what is known.
    #[arg(long, value_name = "TIME", requires = "file", conflicts_with_all = ["duration", "cells", "resume"], value_parser = cluster::config::parse_duration)]
    time: Option<Duration>,
    /// Where to write the report, the scenario of each cell, and the runs.
    #[arg(long, value_name = "DIR", default_value = "out/cap")]
    out: PathBuf,
    /// Runs per cell [default: 100], or with FILE, per promising setting [default: 3].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=100_000))]
    runs: Option<u64>,
    /// Virtual duration of each run; the fault is active during the middle half.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = parse_duration)]
    duration: Duration,
    /// The seed from which the seeds of all runs are derived [default: 1, or the file's own].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Parallel runs [default: one per CPU].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    /// Only cells whose name contains this text; can be repeated.
    #[arg(long, value_name = "TEXT")]
    cells: Vec<String>,
    /// Resume from the runs in DIR, if they were made with the same settings and build.
    #[arg(long)]
    resume: bool,
}

/// A line of runs.jsonl, after the first one with the [`Settings`].
#[derive(Debug, Serialize, Deserialize)]
struct RunLine {
    cell: String,
    run: u64,
    measured: CapRun,
}

impl CapReport {
    fn runs_per_cell(&self) -> u64 {
        self.runs.unwrap_or(100)
    }

    fn survey_seed(&self) -> u64 {
        self.seed.unwrap_or(1)
    }
}

pub(super) fn cap(arguments: &CapReport, json: bool) -> Result<ExitCode, Failed> {
    let Some(file) = &arguments.file else { return survey(arguments, json) };
    let request =
        Request { name: "cap", file, out: &arguments.out, jobs: arguments.jobs, time: arguments.time, is_json: json };
    request.answer(|file, work, command| {
        let seed = arguments.seed.unwrap_or(file.scenario.seed);
        let runs = arguments.runs.unwrap_or(replication::RUNS_DEFAULT);
        let report = replication::report(file, seed, runs, work)?;
        Ok((report.advice(file, format!("{command} --runs {runs} --seed {seed}")), json!(report)))
    })
}

fn survey(arguments: &CapReport, json: bool) -> Result<ExitCode, Failed> {
    crate::results::folder(&arguments.out)?;
    let started = Instant::now();
    let duration_micros = u64::try_from(arguments.duration.as_micros()).unwrap_or(u64::MAX);
    let settings = Settings { seed: arguments.survey_seed(), duration_micros };
    let chosen = chosen(&arguments.cells)?;
    let folder = arguments.out.join("scenarios");
    fs::create_dir_all(&folder).map_err(failed_at(&folder))?;
    for cell in &chosen {
        let path = folder.join(format!("{cell}.yaml"));
        fs::write(&path, cell.text(&settings, 0)).map_err(failed_at(&path))?;
    }
    let path = arguments.out.join("runs.jsonl");
    let done = if arguments.resume { read_done(&path, &settings)? } else { Done::new() };
    let by_cell = make(arguments, &chosen, &settings, &path, &done, json)?;
    let facts = facts_of_cases(&chosen, by_cell, &settings, &folder.display().to_string(), command(arguments));
    let page = reports::write_cap(&arguments.out, &facts).map_err(Failed::environment)?;
    show(&facts, &page, started.elapsed(), done.len(), json);
    Ok(ExitCode::from(u8::from(facts.cells.iter().any(reports::cap::CapCell::contradicts))))
}

fn chosen(words: &[String]) -> Result<Vec<Case>, Failed> {
    let all = Case::all();
    if let Some(word) = words.iter().find(|word| !all.iter().any(|cell| cell.to_string().contains(word.as_str()))) {
        return Err(Failed::usage(format!(
            "--cells {word}: no cell name contains this; names consist of N, R, W and the fault, as in {} or {}",
            all[0],
            all[all.len() - 1]
        )));
    }
    let is_chosen = |cell: &Case| words.is_empty() || words.iter().any(|word| cell.to_string().contains(word.as_str()));
    Ok(all.into_iter().filter(is_chosen).collect())
}

/// Executes and records the runs, showing progress.
fn make(
    arguments: &CapReport,
    chosen: &[Case],
    settings: &Settings,
    path: &Path,
    done: &Done,
    json: bool,
) -> Result<Vec<Vec<CapRun>>, Failed> {
    // Rewrite the earlier runs, so that nothing is appended to a truncated last line.
    let mut file = File::create(path).map_err(failed_at(path))?;
    let mut text = serde_json::to_string(settings).expect("settings serialize to JSON") + "\n";
    for ((cell, run), measured) in done {
        let line = RunLine { cell: cell.clone(), run: *run, measured: measured.clone() };
        text.push_str(&(serde_json::to_string(&line).expect("measurements serialize to JSON") + "\n"));
    }
    file.write_all(text.as_bytes()).map_err(failed_at(path))?;
    let bar = progress::bar(
        json,
        Some(arguments.runs_per_cell() * chosen.len() as u64),
        "{bar:40} {pos}/{len} runs, {per_sec}, {eta} left",
    );
    // A run that cannot be recorded still goes into the report. The first write error is returned at the end.
    let file = Mutex::new(file);
    let first_error = OnceLock::new();
    let hear = |index: usize, run: u64, measured: &CapRun| {
        let line = RunLine { cell: chosen[index].to_string(), run, measured: measured.clone() };
        let line = serde_json::to_string(&line).expect("measurements serialize to JSON");
        if let Err(error) = writeln!(file.lock(), "{line}") {
            first_error.get_or_init(|| error);
        }
        bar.inc(1);
    };
    let jobs = crate::campaign::jobs(arguments.jobs);
    let by_cell = survey_cases(chosen, settings, arguments.runs_per_cell(), jobs, done, &hear);
    bar.finish_and_clear();
    first_error.into_inner().map_or(Ok(by_cell), Err).map_err(failed_at(path))
}

/// Reads the runs of an interrupted survey, ignoring a truncated last line.
fn read_done(path: &Path, settings: &Settings) -> Result<Done, Failed> {
    let file = match File::open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Done::new()),
        Err(error) => return Err(failed_at(path)(error)),
    };
    let refused = |line: usize, why: &str| {
        Failed::usage(format!("{}:{line}: {why}; omit --resume to start over", path.display()))
    };
    let (mut done, mut reader, mut bytes) = (Done::new(), BufReader::new(file), Vec::new());
    for number in 1.. {
        bytes.clear();
        let read = reader.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut bytes);
        if read.map_err(failed_at(path))? == 0 {
            break;
        }
        let is_whole = bytes.last() == Some(&b'\n');
        if number == 1 {
            let made: Settings = serde_json::from_slice(&bytes).map_err(|error| refused(1, &error.to_string()))?;
            if made != *settings {
                let (seed, duration) = (made.seed, time_text(made.duration_micros));
                return Err(refused(1, &format!("the saved runs used --seed {seed} --duration {duration}")));
            }
            continue;
        }
        match serde_json::from_slice::<RunLine>(&bytes) {
            Ok(line) => drop(done.insert((line.cell, line.run), line.measured)),
            Err(_) if !is_whole && (bytes.len() as u64) < LINE_BYTES_MAX => break,
            Err(error) => return Err(refused(number, &error.to_string())),
        }
    }
    same_build(path, settings, &done)?;
    Ok(done)
}

/// Repeats one recorded run to detect a different build, whose results must not be mixed in.
fn same_build(path: &Path, settings: &Settings, done: &Done) -> Result<(), Failed> {
    let Some(((name, run), before)) = done.first_key_value() else { return Ok(()) };
    let cell = Case::all().into_iter().find(|cell| cell.to_string() == *name);
    if cell.is_some_and(|cell| cell.measure(settings, *run) == *before) {
        return Ok(());
    }
    let path = path.display();
    Err(Failed::usage(format!(
        "{path}: run {run} of {name} does not reproduce, so the saved runs are from another build; omit --resume to \
         start over"
    )))
}

fn parse_duration(text: &str) -> Result<Duration, String> {
    let duration = humantime::parse_duration(text).map_err(|error| error.to_string())?;
    let least = Duration::from_micros(Settings::DURATION_MICROS_MIN);
    if duration < least || duration > Duration::from_micros(TIME_MICROS_MAX / 24) {
        return Err(format!("expected at least {} and at most 1h", humantime::format_duration(least)));
    }
    Ok(duration)
}

/// The command that reproduces the report.
fn command(arguments: &CapReport) -> String {
    let duration = humantime::format_duration(arguments.duration).to_string().replace(' ', "");
    let cells: String = arguments.cells.iter().map(|cell| format!(" --cells {cell}")).collect();
    format!(
        "storm report cap --runs {} --duration {duration} --seed {}{cells}",
        arguments.runs_per_cell(),
        arguments.survey_seed()
    )
}

fn show(facts: &CapFacts, page: &Path, took: Duration, resumed: usize, json: bool) {
    let against: Vec<&str> =
        facts.cells.iter().filter(|cell| cell.contradicts()).map(|cell| cell.key.as_str()).collect();
    let runs: usize = facts.cells.iter().map(|cell| cell.runs.len()).sum();
    let seconds = took.as_secs_f64();
    if json {
        let told = json!({ "page": page, "cells": facts.cells.len(), "runs": runs, "contradictions": against,
            "resumed": resumed, "seconds": seconds });
        return print(&told.to_string());
    }
    for cell in facts.cells.iter().filter(|cell| cell.contradicts()) {
        print(&format!("{} contradicts theory", cell.key));
        for fact in cell.theory.iter().filter(|fact| !fact.holds) {
            print(&format!("    {}: {}", fact.claim, fact.seen));
        }
        print(&format!("    {}", cell.replay));
    }
    print(&format!(
        "{runs} runs of {} cells in {seconds:.1} s, {} contradict theory",
        facts.cells.len(),
        against.len()
    ));
    print(&page.display().to_string());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_are_chosen_by_any_part_of_their_names() {
        let count = |words: &[&str]| {
            chosen(&words.iter().map(|word| (*word).to_string()).collect::<Vec<_>>()).map(|cells| cells.len())
        };
        assert_eq!(count(&[]).ok(), Some(258));
        assert_eq!(count(&["n3-quorum-quorum", "n5-one-one-none"]).ok(), Some(11 + 1));
        assert!(count(&["n3", "nowhere"]).is_err_and(|failed| failed.code == 2 && failed.message.contains("nowhere")));
    }

    #[test]
    fn runs_of_other_settings_or_of_another_build_are_not_resumed() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let path = folder.path().join("runs.jsonl");
        let settings = Settings { seed: 1, duration_micros: Settings::DURATION_MICROS_MIN };
        assert!(read_done(&path, &settings).is_ok_and(|done| done.is_empty()));
        let cell = Case::all()[0];
        let measured = cell.measure(&settings, 0);
        let head = serde_json::to_string(&settings).expect("JSON");
        let line = |measured: CapRun| {
            serde_json::to_string(&RunLine { cell: cell.to_string(), run: 0, measured }).expect("JSON")
        };
        let write = |text: String| fs::write(&path, text).expect("the directory is writable");
        write(format!("{head}\n{}\n{{\"cell\":\"n3", line(measured.clone())));
        assert!(read_done(&path, &settings).is_ok_and(|done| done.len() == 1), "a last line may be torn");
        let other = Settings { seed: 2, ..settings };
        assert!(read_done(&path, &other).is_err_and(|failed| failed.message.contains("--seed 1")));
        write(format!("{head}\n{}\n", line(CapRun { trace: "0".to_string(), ..measured })));
        assert!(read_done(&path, &settings).is_err_and(|failed| failed.message.contains("another build")));
        write(format!("{head}\nrubbish\n{head}\n"));
        assert!(read_done(&path, &settings).is_err_and(|failed| failed.code == 2 && failed.message.contains(":2:")));
    }
}
