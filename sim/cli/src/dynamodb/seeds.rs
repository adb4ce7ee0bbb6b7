//! Runs the test command for each seed, as a campaign of the shared driver.
//! A seed's line in `results.jsonl` has its counts and its shrunk failures, so a resumed campaign reports them too.

use std::path::Path;
use std::process::ExitCode;
use std::sync::OnceLock;

use indicatif::ProgressBar;
use parking_lot::{Mutex, MutexGuard};
use stormglass_harness::campaign::{Campaign, CaseResult, Item, Judgement, Record, Shard, Stop};
use stormglass_sim_dynamodb::Faults;

use super::Setting;
use super::report::{Failure, Report, SeedResult};
use super::shrink::{Halt, Shrunk, shrink_each};
use super::trial::Trial;
use crate::{Failed, campaign, exit_code, failed_at, print, print_text, progress};

struct Seeds<'a> {
    setting: &'a Setting<'a>,
    /// The scenario of the first seed, as text.
    scenario: String,
    stop: Stop,
    bar: ProgressBar,
    report: Mutex<Report>,
    error: OnceLock<Failed>,
}

pub(super) fn test(setting: &Setting<'_>) -> Result<ExitCode, Failed> {
    let arguments = setting.arguments;
    if arguments.jobs > 1 && arguments.port.is_some_and(|port| port != 0) {
        return Err(Failed::usage("parallel runs cannot share a port: leave out --jobs or --port"));
    }
    let (first, last) = arguments.seeds.unwrap_or((arguments.seed(), arguments.seed()));
    let shard = arguments.shard.unwrap_or(Shard::WHOLE);
    let driver = campaign::driver(first..=last, shard, Some(arguments.jobs.into()), arguments.time);
    let seeds = Seeds {
        setting,
        scenario: format!("{:?}", setting.scenario(first)?),
        stop: driver.stop.clone(),
        bar: progress::spinner(setting.json || arguments.seeds.is_none(), "{spinner} {pos} seeds {msg}"),
        report: Mutex::new(Report::new(arguments)),
        error: OnceLock::new(),
    };
    let (summary, _folder) = campaign::run(&driver, &seeds, arguments.out.as_deref(), &mut |_| ())?;
    seeds.bar.finish_and_clear();
    let mut report = seeds.report.into_inner();
    if let Some(folder) = arguments.out.as_ref().filter(|_| summary.runs > report.seeds) {
        keep_finished(&folder.join("results.jsonl"), report.seeds)?;
    }
    report.is_interrupted = setting.is_cancelled();
    if let Some(error) = seeds.error.into_inner().filter(|_| !report.is_interrupted) {
        return Err(error);
    }
    print(&if setting.json { report.json() } else { report.text() });
    Ok(ExitCode::from(exit_code(report.verdict())))
}

/// Removes the lines of interrupted runs, so that a resumed campaign repeats them.
fn keep_finished(path: &Path, seeds: u64) -> Result<(), Failed> {
    let text = std::fs::read_to_string(path).map_err(failed_at(path))?;
    let length: usize = text.split_inclusive('\n').take(seeds as usize).map(str::len).sum();
    std::fs::File::options()
        .write(true)
        .open(path)
        .and_then(|file| file.set_len(length as u64))
        .map_err(failed_at(path))
}

impl Seeds<'_> {
    fn report(&self) -> MutexGuard<'_, Report> {
        self.report.lock()
    }

    fn try_seed(&self, seed: u64) -> Result<SeedResult, Failed> {
        let setting = self.setting;
        let arguments = setting.arguments;
        let trial = Trial::run(setting, seed, arguments.faults.clone())?;
        let deadline = Stop::after(Some(arguments.shrink_time));
        let rerun = |faults| {
            if deadline.is_due() || setting.is_cancelled() {
                return Err(Halt::OutOfTime);
            }
            self.bar.set_message(format!("(shrinking seed {seed})"));
            // An interruption ends a run with an error, which must not discard the failure.
            let halt = |error| if setting.is_cancelled() { Halt::OutOfTime } else { Halt::Error(error) };
            Trial::run(setting, seed, Faults::only(faults)).map_err(halt)
        };
        let shrunk = match (&trial.failure, arguments.seeds) {
            (Some(_), None) => vec![Shrunk::untried(trial.clone())],
            _ => shrink_each(&trial, &rerun)?,
        };
        self.bar.set_message("");
        let failures: Vec<_> = shrunk.into_iter().map(|shrunk| Failure::new(arguments, seed, shrunk)).collect();
        let needs_no_fault = arguments.scenario.is_none() && failures.iter().any(|failure| failure.faults.is_empty());
        if needs_no_fault || trial.requests == 0 || setting.is_cancelled() {
            self.stop.request();
        }
        Ok(SeedResult::new(&trial, failures))
    }
}

impl Campaign for Seeds<'_> {
    type Case = u64;

    fn name(&self) -> String {
        "storm dynamodb".to_string()
    }

    fn generate(&self, item: Item) -> u64 {
        item.seed
    }

    fn run(&self, seed: &u64) -> CaseResult {
        match self.try_seed(*seed) {
            Ok(result) => result.case_result(),
            Err(error) => {
                self.stop.request();
                let mut result = CaseResult::fails("interrupted", &self.error.get_or_init(|| error).message);
                result.verdict = Judgement::Undecided;
                result
            }
        }
    }

    fn settings(&self) -> String {
        format!("{} {:?} {}", self.replay("", 0), self.setting.arguments.timeout, self.scenario)
    }

    fn replay(&self, _scenario: &str, seed: u64) -> String {
        self.setting.arguments.replay_command(seed, &self.setting.arguments.faults)
    }

    fn learn(&self, _item: Item, record: &Record) -> Result<(), String> {
        let mut report = self.report();
        report.is_interrupted |= record.outcome.verdict == Judgement::Undecided;
        if !report.is_interrupted {
            let result: SeedResult = record.details()?;
            for failure in &result.failures {
                self.bar.suspend(|| print_text(self.setting.json, &failure.text()));
            }
            report.add(result, record.outcome.virtual_micros);
            self.bar.inc(1);
        }
        Ok(())
    }
}
