//! A user's system as a campaign of the shared driver, and that campaign's results.
//!
//! Failures, and one run in twenty, are repeated. A different trace means that the system has a source of randomness or time of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use reports::facts::Verdict;
use serde::{Deserialize, Serialize};

use super::command_line::replay_command;
use super::supervise::Keep;
use super::{Run, aimed, locked, shrink, uncovered};
use crate::campaign::{
    Campaign, CaseResult, Driver, Folder, FolderError, Item, Judgement, Outcome, Record, Shard, Signature, Stop,
    Summary, build_id,
};
use crate::difference::between_events;
use crate::fault;
use crate::scenario::Scenario;

const REPEATED_ONE_IN: u64 = 20;

/// How many more failures of one cause are kept. Two failures at one assertion may have different reasons.
const OTHER_EXAMPLES_MAX: usize = 2;

/// How often a scenario is repeated in search of the first event that differs.
const COMPARISONS_MAX: usize = 5;

const ONLY_ONCE: &str =
    "further runs had equal events, so look at the replies and errors, and for a static that changes outside the runs";

const NONDETERMINISM: &str = "two runs of this seed differ: the system uses a clock, randomness, addresses, threads or files that the \
    simulator does not control; without `stormglass-tokio`, the feature `interpose` simulates clocks and hash orders";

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
    /// The part of the seeds to run. Default: all.
    pub shard: Shard,
}

impl Limits {
    /// All of these seeds.
    pub fn seeds(seeds: RangeInclusive<u64>) -> Self {
        let Driver { seeds, shard, jobs, .. } = Driver::new(seeds);
        Self { seeds, time: None, jobs, repeats_all: false, shard }
    }
}

/// The results of many runs.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct CampaignResults {
    /// The number of runs.
    pub runs: u64,
    /// Those that an earlier process had stored.
    pub resumed: u64,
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
    /// The probes of `System::SOMETIMES` that no run has hit.
    pub never_hit: Vec<&'static str>,
    /// A hash of the traces of all runs. Another process that runs the same seeds must get the same.
    pub traces: u64,
    /// What the verdict says nothing about.
    pub uncovered: BTreeSet<String>,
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
    /// Up to two more, which may have other reasons.
    pub others: Vec<Scenario>,
    /// What went wrong in the first.
    pub sentence: String,
    /// Whether the cause is that two runs of one seed differ.
    pub is_nondeterminism: bool,
}

impl CampaignResults {
    /// Fails if any run did. Otherwise it holds if at least one run did, and every required probe was hit.
    pub fn verdict(&self) -> Verdict {
        match () {
            () if !self.causes.is_empty() => Verdict::Fails,
            () if !self.never_hit.is_empty() => Verdict::Vacuous,
            () if self.runs > self.vacuous + self.undecided => Verdict::Holds,
            () if self.undecided > 0 => Verdict::Undecided,
            () => Verdict::Vacuous,
        }
    }
}

/// The generic functions of a `Simulation`.
pub(super) struct Runners {
    pub(super) generate: fn(u64) -> Scenario,
    pub(super) run: fn(&Scenario, Keep, bool) -> Run,
}

/// The campaign of one system. It is not generic, so a user's program compiles little of it.
pub(super) struct SystemCampaign<'s> {
    runners: Runners,
    sometimes: &'static [&'static str],
    /// The scenario of every seed, and its path. Without one, each seed generates its own.
    pub(super) file: Option<(&'s Path, Scenario)>,
    repeats_all: bool,
    /// Whether generated scenarios are replayed with faults at their probes.
    has_replays: bool,
    has_hung: AtomicBool,
    /// Whether each action has succeeded in any run.
    actions: Mutex<BTreeMap<String, bool>>,
    /// The same for each kind of request.
    requests: Mutex<BTreeMap<String, bool>>,
    /// The results so far, and the failures by cause.
    totals: Mutex<(CampaignResults, Summary)>,
}

/// What a line of `results.jsonl` adds. It describes the first run, also if a second one differed.
#[derive(Serialize, Deserialize)]
struct Details {
    first_verdict: Verdict,
    first_failure: Option<String>,
    hits: BTreeMap<String, u64>,
    /// The probes of `System::SOMETIMES` that it hit.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    probes: Vec<String>,
    #[serde(default)]
    actions: BTreeMap<String, bool>,
    #[serde(default)]
    requests: BTreeMap<String, bool>,
    #[serde(default)]
    uncovered: BTreeSet<String>,
}

impl SystemCampaign<'_> {
    pub(super) fn new(runners: Runners, sometimes: &'static [&'static str]) -> Self {
        let results = CampaignResults { never_hit: sometimes.to_vec(), ..CampaignResults::default() };
        Self {
            runners,
            sometimes,
            file: None,
            repeats_all: false,
            has_replays: true,
            has_hung: AtomicBool::new(false),
            actions: Mutex::default(),
            requests: Mutex::default(),
            totals: Mutex::new((results, Summary::default())),
        }
    }

    pub(super) fn without_replays(mut self) -> Self {
        self.has_replays = false;
        self
    }

    fn run_once(&self, scenario: &Scenario, keep: Keep) -> Run {
        let run = (self.runners.run)(scenario, keep, self.has_hung.load(Ordering::Relaxed));
        self.has_hung.fetch_or(run.data.has_hung, Ordering::Relaxed);
        run
    }

    /// The run of a scenario, or its first replay that fails.
    pub(super) fn try_out(&self, scenario: &Scenario) -> Run {
        let run = |scenario: &Scenario| self.run_once(scenario, Keep::Nothing);
        if self.has_replays && self.file.is_none() { aimed::search(scenario, &run) } else { run(scenario) }
    }

    fn describe_nondeterminism(&self, scenario: &Scenario) -> String {
        let events = || self.run_once(scenario, Keep::Events).data.event_texts;
        let first = events();
        let difference = (0..COMPARISONS_MAX).find_map(|_| between_events(&first, &events()));
        format!("{NONDETERMINISM}; {}", difference.as_deref().unwrap_or(ONLY_ONCE))
    }

    /// Runs it, in `directory` if there is one.
    pub(super) fn fuzz(
        mut self,
        limits: &Limits,
        directory: Option<&Path>,
        watch: &mut dyn FnMut(&Summary),
    ) -> Result<CampaignResults, FolderError> {
        self.repeats_all = limits.repeats_all;
        let mut driver = Driver::new(limits.seeds.clone());
        driver.shard = limits.shard;
        driver.jobs = limits.jobs;
        driver.stop = Stop::after(limits.time);
        let mut folder = directory.map(|path| Folder::open(path, &driver.identity(&self, build_id()))).transpose()?;
        let mut resumed = None;
        let summary = driver.run(&self, folder.as_mut(), &mut |summary| {
            resumed.get_or_insert(summary.runs);
            watch(summary);
        })?;
        let (mut results, failures) = std::mem::take(&mut *locked(&self.totals));
        for (name, _) in locked(&self.actions).iter().filter(|(_, has_succeeded)| !**has_succeeded) {
            results.uncovered.insert(format!("the action `{name}`, which never succeeded"));
        }
        let requests = std::mem::take(&mut *locked(&self.requests));
        for (name, _) in requests.iter().filter(|(_, has_succeeded)| !**has_succeeded).take(uncovered::LISTED_MAX) {
            results.uncovered.insert(format!("the request `{name}`, which never succeeded"));
        }
        results.runs = summary.runs;
        results.resumed = resumed.unwrap_or(0);
        for (signature, cause) in failures.causes {
            let is_nondeterminism = cause.judgement == Judgement::NotDeterministic;
            let example = |item: &Item| self.try_out(&self.generate(*item)).scenario;
            let scenario = example(&cause.first[0]);
            let sentence = match is_nondeterminism {
                true => self.describe_nondeterminism(&scenario),
                false => cause.unmet.last().cloned().unwrap_or_default(),
            };
            results.causes.push(Cause {
                signature: signature.to_string(),
                runs: cause.count,
                scenario,
                others: cause.first[1..].iter().take(OTHER_EXAMPLES_MAX).map(example).collect(),
                sentence,
                is_nondeterminism,
            });
        }
        results.causes.sort_by_key(|cause| cause.scenario.seed);
        Ok(results)
    }
}

impl Campaign for SystemCampaign<'_> {
    type Case = Scenario;

    fn name(&self) -> String {
        "fuzz".to_string()
    }

    fn scenarios(&self) -> Vec<String> {
        vec![self.file.as_ref().map_or("generated".to_string(), |(path, _)| path.display().to_string())]
    }

    fn settings(&self) -> String {
        let text = self.file.as_ref().map(|(_, scenario)| scenario.to_yaml());
        format!("{} repeats all: {}", text.unwrap_or_default(), self.repeats_all)
    }

    fn generate(&self, Item { seed, .. }: Item) -> Scenario {
        self.file
            .as_ref()
            .map_or_else(|| (self.runners.generate)(seed), |(_, scenario)| Scenario { seed, ..scenario.clone() })
    }

    fn run(&self, scenario: &Scenario) -> CaseResult {
        let run = self.try_out(scenario);
        let failure = run.failure();
        let mut result = match &failure {
            Some((signature, sentence)) => CaseResult::fails(signature, sentence),
            None => CaseResult::holds(),
        };
        result.verdict = run.verdict().into();
        if run.verdict() == Verdict::Undecided {
            result.signature = Signature::of(run.facts());
        }
        result.trace.clone_from(&run.facts().trace);
        // A run that panicked has no trace, so the outcomes are compared too.
        result.digest = run.data.digest;
        result.virtual_micros = run.facts().virtual_micros;
        result.cpu_micros = run.data.cpu_micros;
        let mut hits = BTreeMap::new();
        for (place, fault) in &run.data.faults {
            *hits.entry(run.scenario.faults[*place].action.declaration().key.to_string()).or_default() += fault.met;
        }
        let is_hit = |probe: &&&str| run.data.probes.contains_key(**probe);
        result.with_details(&Details {
            first_verdict: run.verdict(),
            first_failure: failure.map(|(signature, _)| signature),
            hits,
            probes: self.sometimes.iter().filter(is_hit).map(ToString::to_string).collect(),
            actions: run.data.actions.clone(),
            requests: run.data.requests.clone(),
            uncovered: run.uncovered().clone(),
        })
    }

    fn smaller(&self, scenario: &Scenario) -> Vec<Scenario> {
        shrink::candidates(&self.run_once(scenario, Keep::Nothing))
    }

    fn replay(&self, _: &str, seed: u64) -> String {
        format!("{} --seed {seed}", replay_command(self.file.as_ref().map(|(path, _)| *path)))
    }

    fn repeats(&self, item: Item, result: &CaseResult) -> bool {
        self.repeats_all || item.seed % REPEATED_ONE_IN == 1 || result.verdict == Judgement::Fails
    }

    fn learn(&self, item: Item, record: &Record) -> Result<(), String> {
        let Details { first_verdict, first_failure, hits, probes, actions, requests, uncovered } = record.details()?;
        let (results, failures) = &mut *locked(&self.totals);
        results.never_hit.retain(|probe| !probes.iter().any(|hit| hit == probe));
        for (name, has_succeeded) in actions {
            *locked(&self.actions).entry(name).or_default() |= has_succeeded;
        }
        for (name, has_succeeded) in requests {
            *locked(&self.requests).entry(name).or_default() |= has_succeeded;
        }
        if results.uncovered.len() < uncovered::LISTED_MAX {
            results.uncovered.extend(uncovered);
        }
        let trace = xxhash_rust::xxh3::xxh3_64_with_seed(record.outcome.trace.as_bytes(), item.seed);
        results.traces = results.traces.wrapping_add(trace);
        results.vacuous += u64::from(first_verdict == Verdict::Vacuous);
        if first_verdict == Verdict::Undecided {
            results.undecided += 1;
            results.first_undecided.get_or_insert(item.seed);
        }
        for (key, count) in hits {
            let declared = fault::all().find(|declared| declared.key == key).ok_or(format!("unknown fault `{key}`"))?;
            let total = results.hits.entry(declared.key).or_default();
            *total = total.saturating_add(count);
        }
        // A run can both fail and differ from its repetition, which are two causes.
        if let Some(signature) = first_failure {
            let signature = Some(Signature::single(signature));
            failures.add(item, &Outcome { verdict: Judgement::Fails, signature, ..record.outcome.clone() });
        }
        if record.outcome.verdict == Judgement::NotDeterministic {
            failures.add(item, &record.outcome);
        }
        Ok(())
    }
}
