//! Runs many seeds on all cores, and groups the failures by cause.
//!
//! Failures, and one run in twenty, are repeated. A different trace means that the system has a source of randomness or time of its own.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use reports::facts::Verdict;

use super::{Run, locked};
use crate::scenario::Scenario;

const REPEATED_ONE_IN: u64 = 20;

pub(super) const NOT_DETERMINISTIC: &str = "not deterministic";

/// How much a campaign runs.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Limits {
    /// The seeds.
    pub seeds: RangeInclusive<u64>,
    /// No run starts after this time. Default: none.
    pub time: Option<Duration>,
    /// Parallel runs. Default: one per CPU.
    pub jobs: usize,
    /// Whether every run is repeated. Default: no.
    pub repeats_all: bool,
}

impl Limits {
    /// All of these seeds.
    pub fn seeds(seeds: RangeInclusive<u64>) -> Self {
        Self {
            seeds,
            time: None,
            jobs: std::thread::available_parallelism().map_or(1, usize::from),
            repeats_all: false,
        }
    }
}

/// The results of many runs.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Campaign {
    /// The number of runs.
    pub runs: u64,
    /// Runs in which too little happened to prove anything.
    pub vacuous: u64,
    /// Runs whose history was too hard to check.
    pub undecided: u64,
    /// The lowest seed among those.
    pub first_undecided: Option<u64>,
    /// How much each kind of fault has hit, by its key. One with 0 has tested nothing.
    pub hits: BTreeMap<&'static str, u64>,
    /// The failures, by their lowest seed.
    pub causes: Vec<Cause>,
}

/// Failures that have the same signature.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Cause {
    /// What they have in common.
    pub signature: String,
    /// How many runs failed so.
    pub runs: u64,
    /// The one with the lowest seed.
    pub scenario: Scenario,
    /// What went wrong in it.
    pub sentence: String,
}

impl Campaign {
    /// Fails if any run did. Otherwise it holds if at least one run did.
    pub fn verdict(&self) -> Verdict {
        match () {
            () if !self.causes.is_empty() => Verdict::Fails,
            () if self.runs > self.vacuous + self.undecided => Verdict::Holds,
            () if self.undecided > 0 => Verdict::Undecided,
            () => Verdict::Vacuous,
        }
    }
}

/// `progress` is given the numbers of runs and of causes so far.
pub(super) fn fuzz(
    limits: &Limits,
    scenario_of: &(dyn Fn(u64) -> Scenario + Sync),
    run: &(dyn Fn(&Scenario) -> Run + Sync),
    progress: &(dyn Fn(u64, usize) + Sync),
) -> Campaign {
    let (began, seeds) = (Instant::now(), Mutex::new(limits.seeds.clone()));
    let found = Mutex::new((Campaign::default(), BTreeMap::<String, Cause>::new()));
    let next = || locked(&seeds).next().filter(|_| limits.time.is_none_or(|time| began.elapsed() < time));
    let work = || {
        while let Some(seed) = next() {
            let scenario = scenario_of(seed);
            let first = run(&scenario);
            let is_repeated = limits.repeats_all || seed % REPEATED_ONE_IN == 1 || first.verdict() == Verdict::Fails;
            let mut failures = Vec::from_iter(first.failure());
            if is_repeated && !first.is_same_as(&run(&scenario)) {
                let sentence = "two runs of this seed differ: the system uses a clock, randomness, threads or a hash order \
                                that the simulator does not control; the feature `madsim` seeds clocks and hash orders";
                failures.push((NOT_DETERMINISTIC.to_string(), sentence.to_string()));
            }
            let (campaign, causes) = &mut *locked(&found);
            campaign.runs += 1;
            campaign.vacuous += u64::from(first.verdict() == Verdict::Vacuous);
            if first.verdict() == Verdict::Undecided {
                campaign.undecided += 1;
                campaign.first_undecided = Some(campaign.first_undecided.map_or(seed, |first| first.min(seed)));
            }
            for (place, fault) in &first.executed.record.faults {
                *campaign.hits.entry(scenario.faults[*place].action.declaration().key).or_default() += fault.met;
            }
            for (signature, sentence) in failures {
                let new = Cause { signature: signature.clone(), runs: 0, scenario: scenario.clone(), sentence };
                let cause = causes.entry(signature).or_insert_with(|| new.clone());
                *cause = Cause { runs: cause.runs + 1, ..if seed < cause.scenario.seed { new } else { cause.clone() } };
            }
            progress(campaign.runs, causes.len());
        }
    };
    std::thread::scope(|scope| (0..limits.jobs.max(1)).for_each(|_| drop(scope.spawn(work))));
    let (mut campaign, causes) = std::mem::take(&mut *locked(&found));
    campaign.causes = causes.into_values().collect();
    campaign.causes.sort_by_key(|cause| cause.scenario.seed);
    campaign
}
