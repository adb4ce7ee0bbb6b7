//! The released campaign API, which takes and returns plans.
//!
//! It converts a [`Campaign`] to a `ScenarioCampaign` and a `Driver`, which do the work.

use std::borrow::Cow;
use std::time::{Duration, Instant};

use stormglass_harness::campaign::{CaseResult, Driver, Stop};

use super::scenarios::{harness_panic, result_of};
use super::shrink::{Shrunk, Standing, Tried};
use super::{
    Folder, FolderError, Identity, Item, Judgement, Reproducer, ScenarioCampaign, Scenarios, Shard, ShrinkSettings,
    Signature, Summary, Work, matrix, run_scenario, write_reproducers,
};
use crate::run::{Feature, Overlaps, Run};
use crate::scenario::{Plan, Scenario};
use crate::swarm::Corpus;

/// Where the plans of a campaign come from.
#[derive(Debug)]
pub enum Source {
    /// Scenario files, each run with every seed.
    Files(Vec<Plan>),
    /// Plans generated from the seed, including the cluster, workload and faults.
    Drawn {
        /// The scenario name used in results.
        name: String,
        /// Generates the plan for a seed.
        draw: fn(u64) -> Plan,
    },
    /// Coverage-guided plans, derived from plans that reached new states.
    Grown {
        /// The scenario name used in results.
        name: String,
        /// The current corpus.
        corpus: Corpus,
    },
}

impl Source {
    /// How many scenarios there are.
    pub fn count(&self) -> usize {
        match self {
            Self::Files(plans) => plans.len(),
            Self::Drawn { .. } | Self::Grown { .. } => 1,
        }
    }

    /// The name of a scenario in results.
    pub fn name(&self, place: usize) -> &str {
        match self {
            Self::Files(plans) => &plans[place].file,
            Self::Drawn { name, .. } | Self::Grown { name, .. } => name,
        }
    }

    /// The plan of a run.
    pub fn plan(&self, item: Item) -> Cow<'_, Plan> {
        match self {
            Self::Files(plans) => Cow::Borrowed(&plans[item.place]),
            Self::Drawn { draw, .. } => Cow::Owned(draw(item.seed)),
            Self::Grown { corpus, .. } => Cow::Owned(corpus.plan(item.seed)),
        }
    }

    fn working(&self) -> Scenarios<'_> {
        match self {
            Self::Files(plans) => Scenarios::Files(plans.iter().map(Scenario::from).collect()),
            Self::Drawn { name, draw } => {
                Scenarios::Generated { name: name.clone(), generate: Box::new(|seed| Scenario::from(&draw(seed))) }
            }
            Self::Grown { name, corpus } => Scenarios::Grown { name: name.clone(), corpus },
        }
    }
}

/// Executes a plan with a seed and returns the result.
pub type Runner<'r> = &'r (dyn Fn(&Plan, u64) -> Ran + Sync);

/// What is to be run, and how.
pub struct Campaign<'c> {
    /// The plans.
    pub source: &'c Source,
    /// The first seed and the last.
    pub seeds: (u64, u64),
    /// The shard to run.
    pub shard: Shard,
    /// Number of parallel runs.
    pub jobs: usize,
    /// No run starts after this time.
    pub deadline: Option<Instant>,
    /// Executes a run.
    pub runner: Runner<'c>,
}

impl Campaign<'_> {
    /// Its runs.
    pub fn work(&self) -> Work {
        Work { scenarios: self.source.count(), seeds: self.seeds, shard: self.shard }
    }

    /// The identity stored in the campaign directory. `program` identifies the build.
    pub fn identity(&self, program: String) -> Identity {
        self.with_working(|driver, campaign| driver.identity(campaign, program))
    }

    /// Executes the runs that `folder` does not have yet, and calls `watch` before the first run and after each. Afterwards
    /// `folder`, if given, holds all results in work order, and `junit.xml`.
    pub fn run(&self, folder: Option<&mut Folder>, watch: &mut dyn FnMut(&Summary)) -> Result<Summary, FolderError> {
        self.with_working(|driver, campaign| driver.run(campaign, folder, watch))
    }

    fn with_working<T>(&self, work: impl FnOnce(&Driver, &ScenarioCampaign<'_>) -> T) -> T {
        let mut driver = Driver::new(self.seeds.0..=self.seeds.1);
        driver.shard = self.shard;
        driver.jobs = self.jobs;
        driver.stop = Stop::at(self.deadline);
        let runner = |scenario: &Scenario, seed| (self.runner)(&scenario.to_plan(), seed).working();
        work(&driver, &ScenarioCampaign::new(self.source.working(), &runner))
    }
}

/// The result that a runner returns for one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ran {
    /// The verdict.
    pub judgement: Judgement,
    /// The trace hash, in hexadecimal digits.
    pub trace: String,
    /// The failure signature; `None` if the run passed.
    pub signature: Option<Signature>,
    /// Descriptions of the unmet expectations.
    pub unmet: Vec<String>,
    /// Simulated duration.
    pub virtual_micros: u64,
    /// CPU time.
    pub cpu_micros: u64,
    /// The distinct abstract states reached.
    pub states: Vec<u32>,
}

impl Ran {
    /// Extracts the result from a run.
    pub fn of(run: &Run) -> Self {
        Self::from_working(result_of(run))
    }

    /// Runs a plan. Unlike [`Ran::of`], this also records which faults overlapped which features.
    pub fn by_running(plan: &Plan, seed: u64) -> Self {
        Self::from_working(run_scenario(&Scenario::from(plan), seed))
    }

    /// The result of a run in which the test harness panicked.
    pub fn broken_off(message: &str) -> Self {
        Self::from_working(harness_panic(message))
    }

    /// Marks this run as nondeterministic: `other` had the same seed and a different trace.
    pub fn differing_from(self, other: &Ran) -> Self {
        let mut other = other.clone().working();
        // The caller has decided that they differ.
        other.digest = 1;
        Self::from_working(self.working().compared_with(&other))
    }

    fn from_working(result: CaseResult) -> Self {
        let CaseResult { verdict, trace, signature, unmet, virtual_micros, cpu_micros, states, .. } = result;
        Self { judgement: verdict, trace, signature, unmet, virtual_micros, cpu_micros, states }
    }

    fn working(self) -> CaseResult {
        let mut result = CaseResult::holds().with_details(&matrix::Details::of(&overlaps_in(&self.states)));
        result.verdict = self.judgement;
        result.trace = self.trace;
        result.signature = self.signature;
        result.unmet = self.unmet;
        result.virtual_micros = self.virtual_micros;
        result.cpu_micros = self.cpu_micros;
        result.states = self.states;
        result
    }
}

/// A [`Ran`] has no field for its overlaps, so they are decoded from its states.
pub(super) fn overlaps_in(states: &[u32]) -> Overlaps {
    let pairs = states.iter().filter_map(|state| state.checked_sub(matrix::FIRST_STATE));
    pairs
        .filter_map(|pair| Some((matrix::faults().nth(pair as usize >> 8)?, Feature::ALL.get(pair as usize & 0xff)?.1)))
        .collect()
}

/// How failures are shrunk.
pub struct Shrinking<'s> {
    /// Executes a run.
    pub tried: Tried<'s>,
    /// Time limit per cause.
    pub time: Duration,
    /// Run limit per cause.
    pub runs: u64,
    /// Number of parallel runs.
    pub jobs: usize,
}

/// A failure cause and its reproducer.
#[derive(Debug, Clone)]
pub struct Found {
    /// How it fails.
    pub signature: Signature,
    /// The file's path, relative to the campaign directory.
    pub file: String,
    /// The shrink result; `None` if this call did not shrink it.
    pub shrunk: Option<Shrunk>,
}

/// Writes a reproducer for each cause, and shrinks the failing ones if `shrinking` is given. `watch` receives the current cause
/// and the shrinker's progress.
pub fn write_failures(
    campaign: &Campaign<'_>,
    summary: &Summary,
    folder: &Folder,
    shrinking: Option<&Shrinking<'_>>,
    watch: &mut dyn FnMut(&Signature, &Standing),
) -> Result<Vec<Found>, FolderError> {
    let runner = shrinking.map(|shrinking| |scenario: &Scenario| (shrinking.tried)(&scenario.to_plan(), scenario.seed));
    let settings = shrinking.zip(runner.as_ref());
    let settings =
        settings.map(|(&Shrinking { time, runs, jobs, .. }, runner)| ShrinkSettings { runner, time, runs, jobs });
    let reproducers =
        campaign.with_working(|_, campaign| write_reproducers(campaign, summary, folder, settings.as_ref(), watch))?;
    let found = |Reproducer { signature, file, shrunk }| Found { signature, file, shrunk: shrunk.map(Shrunk::from) };
    Ok(reproducers.into_iter().map(found).collect())
}
