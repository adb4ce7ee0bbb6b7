//! Tries generated seeds in a mutated program, in order, until one fails: `cargo museum --try-seeds`, and its caller.
//!
//! ```text
//!   [[3,true],[41,false]]                                               the switches passed, if the program counts them
//!   {"seed":17,"cpu_micros":41200,"traces":9114..,"failure":null,..}    one line for each seed, as soon as it ends
//! ```

use std::collections::BTreeMap;
use std::io::Write;
use std::process::{Command, ExitCode};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};
use stormglass_harness::campaign::{Campaign, CaseResult};
use stormglass_runner::scenario::Scenario;
use stormglass_sim_cli::parse_seeds;
use stormglass_tools::campaign::{Item, Judgement, ScenarioCampaign, Scenarios, run_scenario, search_from};

use super::child;
use crate::Failed;

/// A program that uses no CPU time for this long is deadlocked.
const BLOCKED: Duration = Duration::from_secs(60);

/// One seed of `storm fuzz swarm`, with its replays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Trial {
    pub(super) seed: u64,
    pub(super) cpu_micros: u64,
    /// A hash of the traces of all its runs.
    pub(super) traces: u64,
    /// The signature, if it fails.
    pub(super) failure: Option<String>,
    /// The mutants whose switch was passed, and whether each would have made a difference there.
    pub(super) reached: BTreeMap<u32, bool>,
}

impl Trial {
    pub(super) fn time(&self) -> Duration {
        Duration::from_micros(self.cpu_micros)
    }

    /// Whether a mutant may change this seed, as one without a switch always may; `None` if it is unreached, or the seed fails anyway.
    pub(super) fn effect_of(&self, switch: Option<u32>) -> Option<bool> {
        switch.map_or(Some(true), |number| self.reached.get(&number).copied()).filter(|_| self.failure.is_none())
    }
}

/// `seeds` are ranges, separated by commas.
pub(super) fn try_seeds(seeds: &str) -> Result<ExitCode, Failed> {
    let ranges = seeds.split(',').map(parse_seeds).collect::<Result<Vec<_>, _>>().map_err(Failed::usage)?;
    let now = || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default();
    for seed in ranges.into_iter().flat_map(|(first, last)| first..=last) {
        let began = now();
        // A thread reports its switches when it ends, so none may outlive its seed.
        let result = std::thread::spawn(move || try_seed(seed)).join().expect("the generator does not panic");
        let failure = result.signature.filter(|_| result.verdict == Judgement::Fails).map(|cause| cause.to_string());
        let cpu_micros = (now() - began).as_micros() as u64;
        let trial = Trial { seed, cpu_micros, traces: result.digest, failure, ..Trial::default() };
        writeln!(std::io::stdout(), "{}", serde_json::json!(trial)).map_err(Failed::environment)?;
        if trial.failure.is_some() {
            return Ok(ExitCode::from(1));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// All that the default campaign does for one seed.
fn try_seed(seed: u64) -> CaseResult {
    let search = |scenario: &Scenario| {
        let found = search_from(scenario);
        (found.result, found.scenario)
    };
    let campaign =
        ScenarioCampaign::new(Scenarios::Swarm { search: &search, features: Default::default() }, &run_scenario);
    let item = Item { place: 0, seed };
    let case = campaign.generate(item);
    let result = campaign.run(&case);
    if campaign.repeats(item, &result) {
        campaign.run(&case);
    }
    result
}

/// Tries seeds until one fails, or those that ended have used `limit`. A seed that aborts, blocks or exceeds its own time fails.
pub(super) fn run(storm: &mut Command, seeds: &[(u64, Duration)], limit: Duration) -> Result<Vec<Trial>, Failed> {
    if seeds.is_empty() {
        return Ok(Vec::new());
    }
    let runs = seeds.chunk_by(|(seed, _), (next, _)| seed + 1 == *next);
    let ranges: Vec<String> = runs.map(|run| format!("{}..{}", run[0].0, run[run.len() - 1].0)).collect();
    let mut output = Output::default();
    let mut idle = Duration::ZERO;
    let mut time_before = Duration::ZERO;
    let ended = child::run(storm.args(["museum", "--try-seeds", &ranges.join(",")]), child::NICENESS, |time, text| {
        output.read(text);
        idle = if time == time_before { idle + child::LOOK_EVERY } else { Duration::ZERO };
        time_before = time;
        let is_in_time = seeds.get(output.trials.len()).is_some_and(|(_, most)| time < output.time + *most);
        output.time < limit && is_in_time && idle < BLOCKED
    })?;
    let failure = match ended.code {
        _ if ended.is_killed => "the run never ends",
        Some(0 | 1 | 101) | None => {
            output.read(&ended.output);
            "the run aborts"
        }
        Some(code) => return Err(Failed::environment(format!("a mutant exited with {code}: {}", ended.errors))),
    };
    let Output { mut trials, time, .. } = output;
    let is_cut_short = time < limit && trials.iter().all(|trial| trial.failure.is_none());
    if let Some(&(seed, _)) = seeds.get(trials.len()).filter(|_| is_cut_short) {
        let cpu_micros = ended.processor_time.saturating_sub(time).max(child::LOOK_EVERY).as_micros() as u64;
        trials.push(Trial { seed, cpu_micros, failure: Some(failure.to_string()), ..Trial::default() });
    }
    Ok(trials)
}

/// What a program has printed so far.
#[derive(Default)]
struct Output {
    bytes: usize,
    trials: Vec<Trial>,
    time: Duration,
    /// Of the seed in progress.
    reached: BTreeMap<u32, bool>,
}

impl Output {
    fn read(&mut self, text: &str) {
        for line in text[self.bytes..].lines() {
            for (number, differs) in serde_json::from_str::<Vec<(u32, bool)>>(line).unwrap_or_default() {
                *self.reached.entry(number).or_default() |= differs;
            }
            if let Ok(trial) = serde_json::from_str::<Trial>(line) {
                self.time += trial.time();
                self.trials.push(Trial { reached: std::mem::take(&mut self.reached), ..trial });
            }
        }
        self.bytes = text.len();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_that_spins_or_aborts_fails_unless_the_time_was_up() {
        let second_seed = |script: &str, limit_micros| {
            let first = serde_json::json!(Trial { seed: 1, cpu_micros: 5, ..Trial::default() });
            let script = format!("echo '[[7,true]]'; echo '[[7,false],[8,false]]'; echo '{first}'; {script}");
            let seeds = [(1, BLOCKED), (4, Duration::from_millis(100))];
            let trials = run(Command::new("sh").args(["-c", &script]), &seeds, Duration::from_micros(limit_micros));
            let trials = trials.expect("sh runs");
            assert_eq!(trials[0].reached, BTreeMap::from([(7, true), (8, false)]));
            trials.get(1).and_then(|trial| Some((trial.seed, trial.failure.clone()?)))
        };
        assert_eq!(second_seed("while :; do :; done", 9), Some((4, "the run never ends".into())));
        assert_eq!(second_seed("kill $$", 9), Some((4, "the run aborts".into())));
        assert_eq!(second_seed("while :; do :; done", 5), None);
    }
}
