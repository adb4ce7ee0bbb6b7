//! `storm museum --generated`: scores the generated campaign alone, and shows for each mutant where the chain to a detection breaks.
//!
//! ```text
//!   baseline   the unchanged program tries one seed after another for the time limit, and notes which mutants' code each executes
//!   a mutant   reached: those seeds ─▶ behaved differently: their traces changed ─▶ detected: one of them fails
//! ```
//!
//! A seed that never executes a mutant's code runs as in the baseline, so it is not run again; its time still counts.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::finder::Finders;
use super::mutant::Mutant;
use super::programs::Programs;
use super::switch::COUNTING;
use super::trial::Trial;
use super::{Museum, child, progress_bar};
use crate::{Failed, print};

/// The name of the scores, in the museum and in the output directory.
pub(super) const FILE: &str = "generated.jsonl";

/// A seed that takes this much longer than in the baseline never ends.
const HANG: Duration = Duration::from_secs(25);

/// What a seed may take in the baseline. A large world with every data model can take longer than `HANG`.
const SEED_TIME_MAX: Duration = Duration::from_secs(180);

/// What the generated campaign made of one mutant.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Score {
    pub(super) name: String,
    /// The hashes of its edits and of the source tree.
    patch: String,
    source: String,
    /// The time limit, in CPU seconds.
    pub(super) limit: f64,
    /// `None` stands for 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) first_seed: Option<u64>,
    /// The seeds tried within it, up to the first that fails; those that executed its code; and those whose traces differ.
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
    let mut scores = BTreeMap::new();
    for file in files.iter().filter(|file| file.exists()) {
        let text = std::fs::read_to_string(file).map_err(|error| failed_at(file, &error))?;
        for line in text.lines() {
            let score: Score = serde_json::from_str(line).map_err(|error| failed_at(file, &error))?;
            scores.insert(score.name.clone(), score);
        }
    }
    Ok(scores)
}

pub(super) fn lines<'a, T: Serialize + 'a>(items: impl IntoIterator<Item = &'a T>) -> String {
    items.into_iter().map(|item| serde_json::to_string(item).expect("it serializes to JSON") + "\n").collect()
}

fn failed_at(file: &Path, error: &dyn std::fmt::Display) -> Failed {
    Failed::environment(format!("{}: {error}", file.display()))
}

/// Replaces a file in one step, so that an interrupted run leaves it whole.
fn replace(file: &Path, text: &str) -> Result<(), Failed> {
    let partial = file.with_extension("partial");
    std::fs::write(&partial, text)
        .and_then(|()| std::fs::rename(&partial, file))
        .map_err(|error| failed_at(file, &error))
}

pub(super) fn run(
    arguments: &Museum,
    mutants: &[Mutant],
    mut programs: Programs,
    is_json: bool,
) -> Result<ExitCode, Failed> {
    let mutants: Vec<&Mutant> = mutants.iter().filter(|mutant| !mutant.is_control()).collect();
    let bar = progress_bar(is_json, mutants.len());
    let mut program_of = |mutant: &Mutant| {
        let (finders, _) =
            programs.finders(mutant, &bar)?.map_err(|why| Failed::usage(format!("{}: {why}", mutant.name)))?;
        Ok((finders, programs.is_switched(mutant)))
    };
    let (control, _) = program_of(&Mutant::control())?;
    let waiting =
        mutants.iter().map(|mutant| Ok((*mutant, program_of(mutant)?))).collect::<Result<Vec<_>, Failed>>()?;
    let (source, limit) = (programs.source_hash(), arguments.time);
    bar.set_message("the baseline");
    let first_seed = arguments.first_seed;
    let saved = programs.out().join(format!("baseline-{source}-{first_seed}-{}s.json", limit.as_secs()));
    let baseline = baseline(&control, first_seed, limit, &saved)?;
    let file = programs.out().join(FILE);
    let scores = Mutex::new(read(&[&file])?);
    let locked = || scores.lock().unwrap_or_else(PoisonError::into_inner);
    let waiting = Mutex::new(waiting.into_iter());
    let next = || waiting.lock().unwrap_or_else(PoisonError::into_inner).next();
    let work = || {
        while let Some((mutant, (finders, is_switched))) = next() {
            let blank = Score::blank(mutant, source, first_seed, limit);
            let earlier = locked().get(&mutant.name).filter(|score| score.answers(&blank)).cloned();
            let is_reached = |trial: &Trial| !is_switched || trial.reached.contains(&mutant.number);
            let score = earlier.map_or_else(|| score(blank, &finders, &baseline, is_reached), Ok)?;
            bar.suspend(|| print(&if is_json { json!(score).to_string() } else { score.text() }));
            bar.inc(1);
            let mut scores = locked();
            scores.insert(mutant.name.clone(), score);
            replace(&file, &lines(scores.values()))?;
        }
        Ok(())
    };
    std::thread::scope(|scope| {
        let workers: Vec<_> = (0..arguments.jobs()).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_for_each(|worker| worker.join().expect("scoring does not panic"))
    })?;
    bar.finish_and_clear();
    let scores = locked();
    let totals = Totals::of(mutants.iter().map(|mutant| &scores[&mutant.name]));
    print(&if is_json { json!(totals).to_string() } else { totals.text() });
    Ok(ExitCode::from(u8::from(totals.detected * 100 < totals.bugs * arguments.at_least)))
}

/// The trials of a program, and whether it stopped in the middle of the next one. `baseline` has the same seeds' unchanged trials,
/// unless these are the ones being run.
fn trials(
    finders: &Finders,
    seeds: &str,
    limit: Duration,
    baseline: Option<&[&Trial]>,
) -> Result<(Vec<Trial>, bool), Failed> {
    let mut command = finders.storm();
    command.args(["museum", "--try-seeds", seeds]).envs(baseline.is_none().then_some((COUNTING, "1")));
    let ended = child::run(&mut command, child::NICENESS, |time| time < limit).map_err(Failed::environment)?;
    let trials: Vec<Trial> = ended.output.lines().map_while(|line| serde_json::from_str(line).ok()).collect();
    let finished = Duration::from_micros(trials.iter().map(|trial| trial.cpu_micros).sum());
    let unchanged = baseline.and_then(|baseline| baseline.get(trials.len()));
    let expected = unchanged.map_or(SEED_TIME_MAX, |trial| Duration::from_micros(trial.cpu_micros));
    match ended.code {
        _ if ended.is_killed => Ok((trials, ended.processor_time.saturating_sub(finished) > expected + HANG)),
        Some(0 | 1) => Ok((trials, false)),
        Some(101) | None => Ok((trials, true)),
        Some(code) => Err(Failed::environment(format!("a mutated program exited with {code}: {}", ended.errors))),
    }
}

fn baseline(control: &Finders, first_seed: u64, limit: Duration, file: &Path) -> Result<Vec<Trial>, Failed> {
    if let Some(known) = std::fs::read(file).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()) {
        return Ok(known);
    }
    let (trials, has_died) = trials(control, &format!("{first_seed}..{}", u64::MAX), limit, None)?;
    if has_died || trials.last().is_some_and(|trial| trial.failure.is_some()) {
        let seed = trials.last().map_or(first_seed, |trial| trial.seed + u64::from(has_died));
        return Err(Failed { code: 1, message: format!("the control fails: storm run swarm --seed {seed}") });
    }
    replace(file, &json!(trials).to_string())?;
    Ok(trials)
}

fn score(
    blank: Score,
    finders: &Finders,
    baseline: &[Trial],
    is_reached: impl Fn(&Trial) -> bool,
) -> Result<Score, Failed> {
    let reached: Vec<&Trial> = baseline.iter().filter(|trial| is_reached(trial)).collect();
    let seeds: Vec<u64> = reached.iter().map(|trial| trial.seed).collect();
    let ranges: Vec<String> =
        seeds.chunk_by(|one, next| one + 1 == *next).map(|run| format!("{}..{}", run[0], run[run.len() - 1])).collect();
    let limit = Duration::from_secs_f64(blank.limit);
    let (tried, has_died) =
        if seeds.is_empty() { (Vec::new(), false) } else { trials(finders, &ranges.join(","), limit, Some(&reached))? };
    let died_at = seeds.get(tried.len()).copied().filter(|_| has_died);
    Ok(blank.counted(baseline, (&tried, died_at), is_reached))
}

impl Score {
    fn blank(mutant: &Mutant, source: &str, first_seed: u64, limit: Duration) -> Self {
        let (name, patch, source) = (mutant.name.clone(), mutant.hash(), source.to_string());
        let first_seed = Some(first_seed).filter(|seed| *seed != 1);
        let limit = limit.as_secs_f64();
        Self { name, patch, source, limit, first_seed, seeds: 0, reached: 0, differed: 0, detected: None }
    }

    fn answers(&self, asked: &Self) -> bool {
        (&self.patch, &self.source, self.limit, self.first_seed)
            == (&asked.patch, &asked.source, asked.limit, asked.first_seed)
    }

    /// Replays the campaign on paper: each seed costs what it took in the mutated program, or else in the baseline.
    fn counted(
        mut self,
        baseline: &[Trial],
        (tried, died_at): (&[Trial], Option<u64>),
        is_reached: impl Fn(&Trial) -> bool,
    ) -> Self {
        let (mut tried, mut cpu_seconds) = (tried.iter(), 0.0);
        for unchanged in baseline {
            let died = Trial { failure: Some("the run aborts or never ends".to_string()), ..unchanged.clone() };
            let trial = match is_reached(unchanged) {
                true => tried.next().or((died_at == Some(unchanged.seed)).then_some(&died)),
                false => Some(unchanged),
            };
            cpu_seconds += trial.map_or(f64::INFINITY, |trial| trial.cpu_micros as f64 / 1e6);
            let Some(trial) = trial.filter(|_| cpu_seconds <= self.limit) else { break };
            self.seeds += 1;
            self.reached += u64::from(is_reached(unchanged));
            self.differed += u64::from(trial.traces != unchanged.traces || trial.failure.is_some());
            if let Some(signature) = trial.failure.clone() {
                self.detected = Some(Detection { seed: trial.seed, cpu_seconds, signature });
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

    fn trial(seed: u64, traces: u64, failure: Option<&str>) -> Trial {
        Trial { seed, cpu_micros: 1_000_000, traces, failure: failure.map(String::from), reached: Vec::new() }
    }

    /// Even seeds reach the mutant.
    fn counted(limit: u64, tried: &[Trial], died_at: Option<u64>) -> (u64, u64, u64, Option<f64>) {
        let baseline: Vec<Trial> = (1..=8).map(|seed| trial(seed, 0, None)).collect();
        let blank = Score::blank(&Mutant::control(), "", 1, Duration::from_secs(limit));
        let score = blank.counted(&baseline, (tried, died_at), |trial| trial.seed.is_multiple_of(2));
        (score.seeds, score.reached, score.differed, score.detected.map(|detected| detected.cpu_seconds))
    }

    #[test]
    fn seeds_that_were_not_run_again_still_cost_their_time() {
        let tried = [trial(2, 0, None), trial(4, 7, None), trial(6, 7, Some("lost_writes"))];
        assert_eq!(counted(6, &tried, None), (6, 3, 2, Some(6.0)));
        assert_eq!(counted(5, &tried, None), (5, 2, 1, None));
    }

    #[test]
    fn a_program_that_dies_has_detected_its_mutant_and_one_that_is_stopped_has_not() {
        assert_eq!(counted(8, &[trial(2, 0, None)], Some(4)), (4, 2, 1, Some(4.0)));
        assert_eq!(counted(8, &[trial(2, 0, None)], None), (3, 1, 0, None));
    }
}
