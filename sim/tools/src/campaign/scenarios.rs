//! The database's scenarios as a campaign of the shared driver.
//!
//! ```text
//!   Scenarios: files │ the generator │ a corpus ─▶ scenario and seed ─▶ run ─▶ verdict, signature, states, overlaps
//! ```

use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use reports::campaign::Tally;
use stormglass_harness::campaign::{Campaign, CaseResult, Record};

use super::{Item, Judgement, Signature, coverage, matrix, unmet};
use crate::run::{Run, Studied, Study};
use crate::scenario::Scenario;
use crate::swarm::{self, Corpus};

/// Runs a generated scenario and its replays. Returns the result, and the scenario that it belongs to.
pub type Search<'s> = dyn Fn(&Scenario) -> (CaseResult, Scenario) + Sync + 's;

/// Where the scenarios of a campaign come from.
pub enum Scenarios<'s> {
    /// Scenario files, each run with every seed.
    Files(Vec<Scenario>),
    /// Each seed generates its cluster, workload and faults. `name` stands for them in results.
    Generated { name: String, generate: Box<dyn Fn(u64) -> Scenario + Sync + 's> },
    /// The generator's scenarios, each followed by replays that aim more faults at its rare probes.
    /// Seeds that lack one of the `features` are skipped.
    Swarm { search: &'s Search<'s>, features: BTreeSet<&'s str> },
    /// Coverage-guided scenarios, derived from those that reached new states.
    Grown { name: String, corpus: &'s Corpus },
}

impl Scenarios<'_> {
    /// The name of a scenario in results.
    pub fn name(&self, place: usize) -> &str {
        match self {
            Self::Files(scenarios) => &scenarios[place].file,
            Self::Generated { name, .. } | Self::Grown { name, .. } => name,
            Self::Swarm { .. } => swarm::NAME,
        }
    }
}

/// Scenarios, and the function that runs one with a seed.
pub struct ScenarioCampaign<'c> {
    pub scenarios: Scenarios<'c>,
    pub runner: &'c (dyn Fn(&Scenario, u64) -> CaseResult + Sync),
    tally: Mutex<Tally>,
    skipped: AtomicU64,
}

impl<'c> ScenarioCampaign<'c> {
    pub fn new(scenarios: Scenarios<'c>, runner: &'c (dyn Fn(&Scenario, u64) -> CaseResult + Sync)) -> Self {
        Self { scenarios, runner, tally: Mutex::default(), skipped: AtomicU64::new(0) }
    }

    /// How many seeds lacked a feature.
    pub fn skipped(&self) -> u64 {
        self.skipped.load(Ordering::Relaxed)
    }

    /// The sums over all results so far, stored ones included.
    pub fn tally(&self) -> Tally {
        self.tally.lock().clone()
    }

    /// The scenario that makes an item fail: its own, or one of its replays.
    pub(super) fn failing(&self, item: Item) -> Scenario {
        let (scenario, seed) = self.generate(item);
        let scenario = Scenario { seed, ..scenario };
        match &self.scenarios {
            Scenarios::Swarm { search, .. } => search(&scenario).1,
            _ => scenario,
        }
    }
}

impl Campaign for ScenarioCampaign<'_> {
    type Case = (Scenario, u64);

    fn name(&self) -> String {
        "storm fuzz".to_string()
    }

    fn scenarios(&self) -> Vec<String> {
        match &self.scenarios {
            Scenarios::Files(scenarios) => scenarios.iter().map(|scenario| scenario.file.clone()).collect(),
            generated => vec![generated.name(0).to_string()],
        }
    }

    /// The generator is covered by the build's identity instead.
    fn settings(&self) -> String {
        match &self.scenarios {
            Scenarios::Files(scenarios) => scenarios.iter().map(|scenario| scenario.to_yaml(&[])).collect(),
            Scenarios::Generated { name, .. } => name.clone(),
            Scenarios::Swarm { features, .. } => {
                features.iter().fold(swarm::NAME.to_string(), |text, name| text + " " + name)
            }
            Scenarios::Grown { name, .. } => format!("{name}, grown"),
        }
    }

    fn generate(&self, Item { place, seed }: Item) -> Self::Case {
        let scenario = match &self.scenarios {
            Scenarios::Files(scenarios) => scenarios[place].clone(),
            Scenarios::Generated { generate, .. } => generate(seed),
            Scenarios::Swarm { .. } => Scenario::generate(seed),
            Scenarios::Grown { corpus, .. } => corpus.scenario(seed),
        };
        (scenario, seed)
    }

    fn run(&self, (scenario, seed): &Self::Case) -> CaseResult {
        let run = || match self.scenarios {
            Scenarios::Swarm { search, .. } => search(scenario).0,
            _ => (self.runner)(scenario, *seed),
        };
        let mut result = catch_harness_panic(run).unwrap_or_else(|failure| *failure);
        // A generated scenario has no specific purpose, so judging nothing is not a failure.
        let is_generated = scenario.is_generated || !matches!(self.scenarios, Scenarios::Files(_));
        if is_generated && result.verdict == Judgement::Vacuous {
            result.signature = None;
        }
        result
    }

    fn replay(&self, scenario: &str, seed: u64) -> String {
        format!("storm run {scenario} --seed {seed}")
    }

    fn selects(&self, item: Item) -> bool {
        let Scenarios::Swarm { features, .. } = &self.scenarios else { return true };
        let is_selected = features.is_empty() || features.is_subset(&Scenario::generate(item.seed).features());
        self.skipped.fetch_add(u64::from(!is_selected), Ordering::Relaxed);
        is_selected
    }

    fn repeats(&self, item: Item, _: &CaseResult) -> bool {
        is_repeated(item)
    }

    fn learn(&self, item: Item, record: &Record) -> Result<(), String> {
        let outcome = &record.outcome;
        self.tally.lock().add(record.details()?);
        if let Scenarios::Grown { corpus, .. } = &self.scenarios {
            corpus.learn(item.seed, outcome.new_states.len() as u64, outcome.signature.is_some());
        }
        Ok(())
    }

    fn lookahead(&self) -> u64 {
        match &self.scenarios {
            Scenarios::Files(_) | Scenarios::Generated { .. } | Scenarios::Swarm { .. } => u64::MAX,
            Scenarios::Grown { corpus, .. } => corpus.left_of_generation(),
        }
    }
}

/// Runs a scenario, and records which faults overlapped which features.
pub fn run_scenario(scenario: &Scenario, seed: u64) -> CaseResult {
    result_of_study(&scenario.study(seed, Study::default()))
}

pub(super) fn result_of_study(Studied { run, overlaps, .. }: &Studied) -> CaseResult {
    let mut result = result_of(run);
    result.states.extend(matrix::states(overlaps));
    result.with_details(&matrix::Details::of(overlaps)).with_details(&Tally::of(&run.facts.counters))
}

pub(super) fn result_of(run: &Run) -> CaseResult {
    let mut result = CaseResult::holds();
    result.verdict = run.facts.verdict.into();
    result.trace.clone_from(&run.facts.trace);
    result.signature = Signature::of(&run.facts);
    result.unmet = unmet(&run.facts);
    result.virtual_micros = run.facts.virtual_micros;
    result.cpu_micros = run.cpu_micros;
    result.states = coverage::states(run);
    result
}

/// A panic in the checkers is a failure too. The simulator itself catches those in the code under test.
pub fn catch_harness_panic<T>(run: impl FnOnce() -> T) -> Result<T, Box<CaseResult>> {
    catch_unwind(AssertUnwindSafe(run)).map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        Box::new(harness_panic(text.unwrap_or("no panic message")))
    })
}

/// The result of a run in which the test harness panicked.
pub(super) fn harness_panic(message: &str) -> CaseResult {
    CaseResult::fails(
        "the test harness panicked",
        format!("the test harness panicked (a bug in the simulator): {message}"),
    )
}

/// Sampling interval of the determinism check.
const REPEATED_ONE_IN: u64 = 20;

/// Whether a run is sampled for the determinism check. Depends only on the seed and the scenario index.
fn is_repeated(item: Item) -> bool {
    let bytes: Vec<u8> = [item.seed, item.place as u64].iter().flat_map(|word| word.to_le_bytes()).collect();
    xxhash_rust::xxh3::xxh3_64(&bytes).is_multiple_of(REPEATED_ONE_IN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_run_in_twenty_of_every_scenario_is_repeated() {
        for place in 0..4 {
            let twice = (1..=10_000).filter(|seed| is_repeated(Item { place, seed: *seed })).count();
            assert!((430..570).contains(&twice), "{twice} of 10,000 runs of scenario {place} are repeated");
        }
    }
}
