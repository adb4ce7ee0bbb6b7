//! Campaigns: run many seeds of many scenarios on all cores, group the failures by cause, and shrink each cause.
//!
//! ```text
//!   work       scenarios x seeds, or one shard ─▶ drive  all cores, ordered results ─▶ outcome  one line per run
//!   coverage   abstract states reached by a run; coverage-guided scenarios derive from runs that reached new states
//!   folder     results.jsonl, resumable after any interruption ─▶ summary  causes by signature ─▶ junit
//!   shrink     a failing plan ─▶ a minimal plan that fails the same way ─▶ failures/*.yaml
//!   diff       where two traces diverge
//! ```
//!
//! The runner is a function of plan and seed supplied by the caller, so this module can be tested without running the database.
//! One run in twenty is executed twice and must produce the same trace, because a nondeterministic failure cannot be reproduced.
//!
//! A campaign runs on one machine. Use shards to distribute it.

mod coverage;
pub mod diff;
mod drive;
mod failures;
#[cfg(test)]
mod fixtures;
mod folder;
mod junit;
mod matrix;
mod outcome;
pub mod shrink;
mod signature;
mod summary;
#[cfg(test)]
mod tests;
mod work;

use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

pub use failures::{Found, Shrinking, write_failures};
pub use folder::{Folder, FolderError, Identity};
pub use matrix::read_matrix;
pub use outcome::{Judgement, Outcome, Ran, unmet};
pub use signature::Signature;
pub use summary::{Cause, NAMED_MAX, ScenarioSummary, Summary};
pub use work::{InvalidShard, Item, Shard, Work};

use crate::scenario::{Plan, write};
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

    /// Whether the scenarios are generated.
    fn is_drawn(&self) -> bool {
        !matches!(self, Self::Files(_))
    }

    /// How many runs may start before their results must be fed back to the corpus.
    fn ahead(&self) -> u64 {
        match self {
            Self::Files(_) | Self::Drawn { .. } => u64::MAX,
            Self::Grown { corpus, .. } => corpus.left_of_generation(),
        }
    }

    /// Feeds a run's outcome back to the corpus.
    fn learn(&self, outcome: &Outcome) {
        if let Self::Grown { corpus, .. } = self {
            corpus.learn(outcome.seed, outcome.new_states.len() as u64, outcome.signature.is_some());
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

    /// A hash of the scenarios' contents. The plan generator is covered by the build's identity instead.
    fn fingerprint(&self) -> String {
        let text = match self {
            Self::Files(plans) => plans.iter().map(|plan| write(plan, &[])).collect(),
            Self::Drawn { name, .. } => name.clone(),
            Self::Grown { name, .. } => format!("{name}, grown"),
        };
        format!("{:016x}", xxhash_rust::xxh3::xxh3_64(text.as_bytes()))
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
        Identity {
            program,
            scenarios: (0..self.source.count()).map(|place| self.source.name(place).to_string()).collect(),
            fingerprint: self.source.fingerprint(),
            seeds: format!("{}..{}", self.seeds.0, self.seeds.1),
            shard: self.shard.to_string(),
        }
    }

    /// Executes the runs that `folder` does not have yet, and calls `watch` before the first run and after each. Afterwards
    /// `folder`, if given, holds all results in work order, and `junit.xml`.
    pub fn run(
        &self,
        mut folder: Option<&mut Folder>,
        watch: &mut dyn FnMut(&Summary),
    ) -> Result<Summary, FolderError> {
        let (mut summary, mut reached) = (Summary::default(), BTreeSet::new());
        let mut items = self.work().items();
        if let Some(folder) = &mut folder {
            folder.resume(|_, outcome| {
                let item = items.next().ok_or("the campaign has no more runs")?;
                let expected = (self.source.name(item.place), item.seed);
                if expected != (outcome.scenario.as_str(), outcome.seed) {
                    return Err(format!("expected the run of {} seed {} here", expected.0, expected.1));
                }
                reached.extend(outcome.new_states.iter().copied());
                self.source.learn(&outcome);
                summary.add(item, &outcome);
                Ok(())
            })?;
        }
        watch(&summary);
        let (failed, mut items) = (RefCell::new(None), items.peekable());
        let goes_on = || self.deadline.is_none_or(|deadline| Instant::now() < deadline);
        let mut take = |item: Item, (mut outcome, states): (Outcome, Vec<u32>)| {
            let overlaps = matrix::named(&states);
            outcome.new_states = states.into_iter().filter(|state| reached.insert(*state)).collect();
            if let Some(folder) = &mut folder
                && let Err(error) = folder.add_with_overlaps(&outcome, &overlaps)
            {
                *failed.borrow_mut() = Some(error);
                return ControlFlow::Break(());
            }
            self.source.learn(&outcome);
            summary.add(item, &outcome);
            watch(&summary);
            ControlFlow::Continue(())
        };
        while failed.borrow().is_none() && goes_on() && items.peek().is_some() {
            let ahead = usize::try_from(self.source.ahead()).unwrap_or(usize::MAX);
            drive::drive(items.by_ref().take(ahead), self.jobs, &goes_on, &|item| self.make(item), &mut take);
        }
        if let Some(error) = failed.into_inner() {
            return Err(error);
        }
        if let Some(folder) = folder {
            write_junit(folder, &summary)?;
        }
        Ok(summary)
    }

    /// Executes a run, twice if it is sampled for the determinism check.
    fn make(&self, item: Item) -> (Outcome, Vec<u32>) {
        let started = Instant::now();
        let plan = self.source.plan(item);
        let mut ran = guarded(self.runner, &plan, item.seed);
        let twice = outcome::is_made_twice(item);
        if twice {
            let again = guarded(self.runner, &plan, item.seed);
            ran.cpu_micros += again.cpu_micros;
            if again.trace != ran.trace {
                ran = ran.differing_from(&again);
            }
        }
        // A generated scenario has no specific purpose, so a fault without hits is not a failure.
        if (self.source.is_drawn() || crate::swarm::is_generated(&plan)) && ran.judgement == Judgement::Vacuous {
            ran.signature = None;
        }
        let Ran { judgement, trace, signature, unmet, virtual_micros, cpu_micros, states } = ran;
        let outcome = Outcome {
            scenario: self.source.name(item.place).to_string(),
            seed: item.seed,
            verdict: judgement,
            trace,
            twice,
            signature,
            unmet,
            virtual_micros,
            wall_micros: u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX),
            cpu_micros,
            new_states: Vec::new(),
        };
        (outcome, states)
    }
}

/// Catches panics in the checkers so that they do not end the campaign. The simulator catches panics in the code under test.
fn guarded(runner: Runner<'_>, plan: &Plan, seed: u64) -> Ran {
    catch_unwind(AssertUnwindSafe(|| runner(plan, seed))).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        Ran::broken_off(text.unwrap_or("no panic message"))
    })
}

fn write_junit(folder: &Folder, summary: &Summary) -> Result<(), FolderError> {
    let outcomes = folder.outcomes()?;
    folder.write_whole("junit.xml", |file| {
        junit::begin(file, summary)?;
        for outcome in outcomes {
            junit::add(file, &outcome?)?;
        }
        junit::end(file)
    })
}
