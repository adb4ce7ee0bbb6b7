//! What the reports on a workload file share: reading it, the time limit, progress, and the output.
//!
//! ```text
//!   DIR/NAME.html   the page      DIR/NAME.json   what --json prints
//! ```

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use parking_lot::Mutex;
use reports::advice::{Advice, Finding};
use serde_json::{Value, json};
use stormglass_planning::file::WorkloadFile;
use stormglass_planning::work::Work;

use crate::{Failed, failed_at, print_as, progress};

/// How often a log gets a line of progress.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  \
    storm report capacity sim/workloads/orders.yaml\n\n\
    FILE needs `machines`; `storm calibrate` measures this machine's CPU costs. The same file and seed give the same report on \
    every machine.\n\n\
    Exit codes: 0 the workload's rate meets the targets; 1 it does not; 2 invalid input; 3 environment failure; 4 the time ran out.")]
pub(super) struct CapacityReport {
    /// A workload file.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Where to write capacity.html and capacity.json.
    #[arg(long, value_name = "DIR", default_value = "out/capacity")]
    out: PathBuf,
    /// Measure only the healthy cluster, which is quicker.
    #[arg(long)]
    healthy: bool,
    /// The seed [default: the file's own].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Parallel runs [default: one per CPU].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    /// Begin no simulation after this long, and report what is known.
    #[arg(long, value_name = "TIME", value_parser = cluster::config::parse_duration)]
    time: Option<Duration>,
}

/// A request for one of the reports.
pub(super) struct Request<'r> {
    /// The subcommand, and the name of its files.
    pub(super) name: &'static str,
    pub(super) file: &'r Path,
    pub(super) out: &'r Path,
    pub(super) jobs: Option<usize>,
    pub(super) time: Option<Duration>,
    pub(super) is_json: bool,
}

pub(super) fn capacity(arguments: &CapacityReport, is_json: bool) -> Result<ExitCode, Failed> {
    let CapacityReport { file, out, healthy, seed, jobs, time } = arguments;
    Request { name: "capacity", file, out, jobs: *jobs, time: *time, is_json }.answer(|file, work, command| {
        let seed = seed.unwrap_or(file.scenario.seed);
        let report = stormglass_planning::capacity::report(file, seed, !healthy, work)?;
        let option = if *healthy { " --healthy" } else { "" };
        Ok((report.advice(file, format!("{command}{option} --seed {seed}")), json!(report)))
    })
}

impl Request<'_> {
    /// `measure` gets the beginning of the command that reproduces it, and returns the report in words and in figures.
    pub(super) fn answer(
        &self,
        measure: impl FnOnce(&WorkloadFile, &Work<'_>, String) -> Result<(Advice, Value), String>,
    ) -> Result<ExitCode, Failed> {
        let deadline = self.time.and_then(|time| Instant::now().checked_add(time));
        let file = crate::workload::reading(self.is_json, |progress| WorkloadFile::load(self.file, progress))?;
        crate::results::folder(self.out)?;
        let name = self.file.display().to_string();
        let command = format!("storm report {} {}", self.name, reports::shell_word(&name));
        let jobs = crate::campaign::jobs(self.jobs);
        let measured =
            with_progress(self.is_json, |progress| measure(&file, &Work { jobs, deadline, progress }, command));
        let (advice, mut figures) = measured.map_err(|why| Failed::usage(format!("{name}: {why}")))?;
        let page = self.out.join(format!("{}.html", self.name));
        figures["page"] = json!(page);
        figures["finding"] = json!(advice.finding);
        figures["recommendation"] = json!(advice.recommendation);
        figures["apply"] = advice.steps.iter().map(|(_, code)| code.as_str()).collect();
        figures["notes"] = advice.sections.iter().flat_map(|section| &section.notes).map(String::as_str).collect();
        std::fs::write(&page, advice.page().map_err(Failed::environment)?).map_err(failed_at(&page))?;
        let data = page.with_extension("json");
        std::fs::write(&data, format!("{figures:#}\n")).map_err(failed_at(&data))?;
        print_as(self.is_json, figures, &format!("{}\n{}", advice.text(), page.display()));
        Ok(ExitCode::from(match advice.finding {
            Finding::Meets => 0,
            Finding::Misses => 1,
            Finding::Undecided => 4,
        }))
    }
}

/// Shows the stages of `work` as a bar on a terminal, and as occasional lines in a log.
pub(crate) fn with_progress<T>(is_json: bool, work: impl FnOnce(stormglass_planning::work::Progress<'_>) -> T) -> T {
    let bar = progress::bar(is_json, Some(0), "{msg:18} {wide_bar} {pos}/{len}");
    let is_log = !is_json && !std::io::stderr().is_terminal();
    let logged = Mutex::new(Instant::now());
    let result = work(&|stage, done, all| {
        bar.set_message(stage);
        bar.set_length(all as u64);
        bar.set_position(done as u64);
        let mut logged = logged.lock();
        if is_log && logged.elapsed() >= LOG_INTERVAL {
            *logged = Instant::now();
            eprintln!("{stage}: {done} of {all}");
        }
    });
    bar.finish_and_clear();
    result
}
