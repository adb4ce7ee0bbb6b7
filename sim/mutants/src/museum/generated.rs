//! `cargo museum --generated` and `--draw`: scores the generated campaign alone, and shows for each mutant where the chain to a detection breaks.
//!
//! ```text
//!   baseline   the unchanged program tries one seed after another for the time limit, and notes which mutants' code each executes
//!   a mutant   reached: those seeds ─▶ behaved differently: their traces changed ─▶ detected: one of them fails
//! ```
//!
//! A seed in which a mutant's code is never executed, or always decides as the original does, runs as in the baseline. It is not run
//! again, but its time counts.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use indicatif::ProgressBar;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::mutant::Mutant;
use super::programs::Programs;
use super::switch::COUNTING;
use super::trial::{self, Trial};
use super::{Museum, draw, journal, progress_bar};
use crate::{Failed, print_as};

/// The name of the scores, in the museum and in the output directory.
pub(super) const FILE: &str = "generated.jsonl";

/// A seed spins if it takes this many times as long as in the baseline, plus the margin.
const SPIN_FACTOR: u32 = 5;
const SPIN_MARGIN: Duration = Duration::from_secs(10);

/// What a seed may take in the baseline.
const SEED_TIME_MAX: Duration = Duration::from_secs(180);

/// The baseline is saved after this much CPU time, or this many seeds.
const STEP: Duration = Duration::from_secs(10);
const STEP_SEEDS: usize = 1_000;

/// What the generated campaign made of one mutant.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Score {
    pub(super) name: String,
    /// The hashes of its edits and of the program.
    patch: String,
    source: String,
    /// The time limit, in CPU seconds.
    pub(super) limit: f64,
    /// `None` stands for 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) first_seed: Option<u64>,
    /// The seeds begun within it, up to the first that fails; those that executed its code; and those whose traces differ.
    pub(super) seeds: u64,
    pub(super) reached: u64,
    pub(super) differed: u64,
    pub(super) detected: Option<Detection>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Detection {
    seed: u64,
    pub(super) cpu_seconds: f64,
    pub(super) signature: String,
}

/// Scores by name. Of several lines with one name, the last counts.
pub(super) fn read(files: &[&Path]) -> Result<BTreeMap<String, Score>, Failed> {
    Ok(journal::read::<Score>(files)?.into_iter().map(|score| (score.name.clone(), score)).collect())
}

pub(super) fn run(
    arguments: &Museum,
    mutants: &[Mutant],
    programs: &Programs,
    is_json: bool,
) -> Result<ExitCode, Failed> {
    let mutants: Vec<&Mutant> = mutants.iter().filter(|mutant| !mutant.is_control()).collect();
    mutants.iter().try_for_each(|mutant| programs.compiled(mutant).map(drop))?;
    let bar = progress_bar(is_json, mutants.len());
    let baseline = baseline(arguments, programs, &bar)?;
    let file = programs.out().join(if arguments.draw.is_empty() { FILE } else { "mechanical.jsonl" });
    let earlier: Vec<Score> = journal::read(&[&file])?;
    let scored = arguments.in_parallel(&mutants, |mutant| {
        bar.set_message(mutant.name.clone());
        let blank = Score::blank(mutant, programs.id(), arguments);
        let score = match earlier.iter().rfind(|score| score.answers(&blank)) {
            Some(score) => Score { limit: blank.limit, ..score.clone() },
            None => {
                let switch = programs.is_switched(mutant).then_some(mutant.number);
                let affected = baseline.iter().filter(|trial| trial.effect_of(switch) == Some(true));
                let seeds: Vec<_> =
                    affected.map(|trial| (trial.seed, trial.time() * SPIN_FACTOR + SPIN_MARGIN)).collect();
                let tried = trial::run(&mut programs.compiled(mutant)?.storm(), &seeds, arguments.time)?;
                blank.counted(&baseline, &tried, switch)
            }
        };
        journal::append(&file, [&score])?;
        bar.suspend(|| print_as(is_json, json!(score), &score.text()));
        bar.inc(1);
        Ok((*mutant, score))
    })?;
    bar.finish_and_clear();
    let totals = Totals::of(scored.iter().map(|(_, score)| score));
    print_as(is_json, json!(totals), &totals.text());
    if !arguments.draw.is_empty() {
        draw::print_summary(scored, arguments.time.as_secs_f64(), is_json);
    }
    if let Some(Trial { seed, .. }) = baseline.iter().find(|trial| trial.failure.is_some()) {
        return Err(Failed { code: 1, message: format!("the control fails: storm run swarm --seed {seed}") });
    }
    Ok(ExitCode::from(u8::from(totals.detected * 100 < totals.bugs * arguments.at_least)))
}

/// The trials of the unchanged program that begin within the time limit. Extends those that are saved.
fn baseline(arguments: &Museum, programs: &Programs, bar: &ProgressBar) -> Result<Vec<Trial>, Failed> {
    let file = programs.out().join(format!("baseline-{}-{}.jsonl", programs.id(), arguments.first_seed));
    let control = programs.compiled(&Mutant::control())?;
    let mut trials: Vec<Trial> = journal::read(&[&file])?;
    let mut left = arguments.time;
    let mut count = 0;
    while !left.is_zero() {
        if count == trials.len() {
            bar.set_message(format!("the baseline: {count} seeds, {} CPU s to go", left.as_secs()));
            let seeds = (arguments.first_seed..=u64::MAX).skip(count).take(STEP_SEEDS);
            let seeds: Vec<_> = seeds.map(|seed| (seed, SEED_TIME_MAX)).collect();
            trials.extend(trial::run(control.storm().env(COUNTING, "1"), &seeds, left.min(STEP))?);
            journal::append(&file, &trials[count..])?;
        }
        let Some(trial) = trials.get(count) else { break };
        left = left.saturating_sub(trial.time());
        count += 1;
    }
    trials.truncate(count);
    Ok(trials)
}

impl Score {
    fn blank(mutant: &Mutant, source: String, arguments: &Museum) -> Self {
        let first_seed = Some(arguments.first_seed).filter(|seed| *seed != 1);
        let limit = arguments.time.as_secs_f64();
        Self { name: mutant.name.clone(), patch: mutant.hash(), source, limit, first_seed, ..Self::default() }
    }

    pub(super) fn is_found_within(&self, cpu_seconds: f64) -> bool {
        self.detected.as_ref().is_some_and(|detected| detected.cpu_seconds <= cpu_seconds)
    }

    fn answers(&self, asked: &Self) -> bool {
        (&self.name, &self.patch, &self.source, self.first_seed)
            == (&asked.name, &asked.patch, &asked.source, asked.first_seed)
            && (self.limit == asked.limit || self.is_found_within(asked.limit))
    }

    /// Replays the campaign on paper: each seed costs what it took in the mutated program, or else in the baseline.
    fn counted(mut self, baseline: &[Trial], tried: &[Trial], switch: Option<u32>) -> Self {
        let mut tried = tried.iter();
        let mut cpu_seconds = 0.0;
        for unchanged in baseline {
            let effect = unchanged.effect_of(switch);
            let trial = if effect == Some(true) { tried.next() } else { Some(unchanged) };
            let Some(trial) = trial.filter(|_| cpu_seconds < self.limit) else { break };
            cpu_seconds += trial.time().as_secs_f64();
            self.seeds += 1;
            self.reached += u64::from(effect.is_some());
            self.differed += u64::from(trial.traces != unchanged.traces || trial.failure != unchanged.failure);
            if let (Some(signature), None) = (trial.failure.clone(), &unchanged.failure) {
                self.detected =
                    (cpu_seconds <= self.limit).then_some(Detection { seed: trial.seed, cpu_seconds, signature });
                break;
            }
        }
        self
    }

    fn text(&self) -> String {
        let Self { name, seeds, reached, differed, .. } = self;
        let counts = format!("{seeds} seeds: reached in {reached}, behaved differently in {differed}");
        match &self.detected {
            Some(Detection { seed, cpu_seconds, signature }) => {
                format!("found   {name}\n        {counts}\n        seed {seed}, {cpu_seconds:.1} CPU s: {signature}")
            }
            None => format!("MISSED  {name}\n        {counts}"),
        }
    }
}

/// How many mutants got how far.
#[derive(Debug, Serialize)]
pub(super) struct Totals {
    bugs: u64,
    reached: u64,
    differed: u64,
    detected: u64,
}

impl Totals {
    pub(super) fn of<'a>(scores: impl Iterator<Item = &'a Score> + Clone) -> Self {
        let count = |counts: fn(&&Score) -> bool| scores.clone().filter(counts).count() as u64;
        Self {
            bugs: count(|_| true),
            reached: count(|score| score.reached > 0),
            differed: count(|score| score.differed > 0),
            detected: count(|score| score.detected.is_some()),
        }
    }

    pub(super) fn text(&self) -> String {
        let Self { bugs, reached, differed, detected } = self;
        let percent = detected * 100 / bugs.max(&1);
        format!(
            "of {bugs} mutants: {reached} reached, {differed} behaved differently, {detected} detected ({percent}%)"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Even seeds reach mutant 1, which makes no difference in seed 2.
    fn trial(seed: u64, traces: u64, failure: Option<&str>) -> Trial {
        let reached = seed.is_multiple_of(2).then_some((1, seed != 2)).into_iter().collect();
        Trial { seed, cpu_micros: 1_000_000, traces, failure: failure.map(String::from), reached }
    }

    fn counted(limit: f64, tried: &[Trial]) -> (u64, u64, u64, Option<f64>) {
        let baseline: Vec<Trial> = (1..=8).map(|seed| trial(seed, 0, (seed == 8).then_some("a real bug"))).collect();
        let score = Score { limit, ..Score::default() }.counted(&baseline, tried, Some(1));
        (score.seeds, score.reached, score.differed, score.detected.map(|detected| detected.cpu_seconds))
    }

    #[test]
    fn seeds_that_were_not_run_again_still_cost_their_time() {
        let tried = [trial(4, 7, None), trial(6, 7, Some("lost_writes"))];
        assert_eq!(counted(6.0, &tried), (6, 3, 2, Some(6.0)));
        assert_eq!(counted(5.5, &tried), (6, 3, 2, None));
        assert_eq!(counted(5.0, &tried), (5, 2, 1, None));
    }

    #[test]
    fn neither_a_stopped_program_nor_a_seed_that_fails_anyway_detects_a_mutant() {
        assert_eq!(counted(8.0, &[]), (3, 1, 0, None));
        assert_eq!(counted(8.0, &[trial(4, 0, None), trial(6, 0, None)]), (8, 3, 0, None));
    }
}
