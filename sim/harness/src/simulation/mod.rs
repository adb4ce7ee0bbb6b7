//! A user's system in the simulator.
//!
//! ```text
//!   Scenario ─▶ execute (nodes, clients, record) ─▶ judge ─▶ report ─▶ Run ─▶ campaign, shrink ─▶ command_line
//! ```

mod aimed;
mod campaign;
mod clients;
mod command_line;
mod convergence;
mod execute;
mod exit;
mod judge;
mod losses;
mod nodes;
mod record;
mod report;
mod shrink;

use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use std::{fs, io};

use reports::facts::{RunFacts, Verdict};
use serde_json::{Value, json};
use stormglass_runtime::{Event, Recording};

pub use self::campaign::{CampaignResults, Cause, Limits};
use self::campaign::{Runners, SystemCampaign};
use self::execute::{Executed, execute};
use crate::campaign::{Bounds, Driver, FolderError};
use crate::declared::Declared;
use crate::errors::ScenarioError;
use crate::generate::{generate, generator};
use crate::load::{Subject, Twin};
use crate::scenario::{NODES_MAX, Scenario};
use crate::system::{System, Workload};

/// How long a failing test shrinks its scenario.
const TEST_SHRINK_TIME: Duration = Duration::from_secs(20);

/// The most notes in the text report.
const NOTES_SHOWN_MAX: usize = 12;

/// The most events of a run that are compared with those of its repetition.
const EVENTS_COMPARED_MAX: usize = 2_000_000;

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The system `S` under the workload `W`.
///
/// A store that keeps its registers only in memory loses acknowledged writes in a crash:
///
/// ```
/// use std::collections::BTreeMap;
/// use std::ops::RangeInclusive;
/// use std::sync::Mutex;
///
/// use stormglass_harness::{Error, Host, Limits, Model, Operation, Reply, Request, Simulation, System, Verdict, Workload};
///
/// #[derive(Default)]
/// struct Volatile;
///
/// impl System for Volatile {
///     type Node = Mutex<BTreeMap<u64, u64>>;
///     const NODES: RangeInclusive<u16> = 1..=1;
///     const FAULTS: &[&str] = &["crash"];
///
///     async fn start(&self, _: Host) -> Result<Self::Node, Error> {
///         Ok(Mutex::default())
///     }
/// }
///
/// impl Workload<Self> for Volatile {
///     const MODEL: Model = Model::Register;
///
///     async fn invoke(&self, node: &<Self as System>::Node, operation: Operation) -> Result<Reply, Error> {
///         let mut registers = node.lock()?;
///         let Request::Write(value) = operation.request else {
///             return Ok(Reply::Value(registers.get(&operation.key).copied()));
///         };
///         registers.insert(operation.key, value);
///         Ok(Reply::Done)
///     }
/// }
///
/// let calm = Simulation::<Volatile>::parse("workload: { duration: 1s }")?;
/// assert_eq!(Simulation::<Volatile>::run(&calm).verdict(), Verdict::Holds);
///
/// let results = Simulation::<Volatile>::fuzz(&Limits::seeds(1..=5));
/// assert_eq!(results.causes[0].signature, "not linearizable");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub struct Simulation<S, W = S>(PhantomData<fn() -> (S, W)>);

impl<S: System, W: Workload<S>> Simulation<S, W> {
    /// The scenario that a seed generates.
    ///
    /// # Panics
    ///
    /// A constant of the [`System`] is invalid.
    pub fn generate(seed: u64) -> Scenario {
        Self::check_constants().unwrap_or_else(|reason| panic!("{reason}"));
        generate(seed, &Declared::of::<S, W>())
    }

    fn check_constants() -> Result<(), String> {
        if *S::NODES.start() == 0 || S::NODES.is_empty() || u64::from(*S::NODES.end()) > NODES_MAX {
            return Err(format!("System::NODES must be a range within 1..={NODES_MAX}"));
        }
        Declared::of::<S, W>().check_names()?;
        let Some(key) = S::FAULTS.iter().find(|key| generator(key).is_none()) else { return Ok(()) };
        let valid: Vec<&str> = crate::fault::all().map(|it| it.key).filter(|key| generator(key).is_some()).collect();
        Err(format!("System::FAULTS: `{key}` is not one of {}", valid.join(", ")))
    }

    /// Reads a scenario from YAML text.
    pub fn parse(text: &str) -> Result<Scenario, ScenarioError> {
        Scenario::parse("scenario", text, &Declared::of::<S, W>())
    }

    /// Runs a scenario with its seed.
    pub fn run(scenario: &Scenario) -> Run {
        Self::run_logging(scenario, true)
    }

    /// A run without messages on its page, and without notes about power losses.
    fn run_quickly(scenario: &Scenario) -> Run {
        Self::run_logging(scenario, false)
    }

    fn run_logging(scenario: &Scenario, is_detailed: bool) -> Run {
        let began = Instant::now();
        let executed = execute::<S, W>(scenario, is_detailed, Recording::default());
        let model = W::LINEARIZABLE.then_some(W::MODEL);
        let mut judged = judge::judge(model, &executed);
        let run_twin = |Twin { load, faults, check, .. }| {
            let twin = Scenario { load, faults, expect: vec![check], ..scenario.clone() };
            execute::<S, W>(&twin, false, Recording::default()).record.load
        };
        let subject = Subject {
            load: &scenario.load,
            faults: &scenario.faults,
            duration_micros: scenario.duration_micros,
            per_second: scenario.operations_per_second,
            timeout_micros: scenario.timeout_micros,
            record: &executed.record.load,
            run_twin: &run_twin,
        };
        for check in &scenario.expect {
            judged.add(check.judge(&subject), scenario.duration_micros);
        }
        let signature = judged.signature.clone();
        let facts = report::facts((scenario, model), &executed, judged, began.elapsed().as_micros() as u64);
        Run { scenario: scenario.clone(), facts, signature, executed }
    }

    fn campaign<'s>() -> SystemCampaign<'s> {
        let runners =
            Runners { generate: Self::generate, run: Self::run_quickly, search: Self::search, events: Self::events };
        SystemCampaign::new(runners, S::SOMETIMES)
    }

    /// The events of a run, as text.
    fn events(scenario: &Scenario) -> Vec<String> {
        let events = Arc::<Mutex<Vec<String>>>::default();
        let kept = events.clone();
        let each = move |event: &Event<'_>| {
            let mut kept = locked(&kept);
            if kept.len() < EVENTS_COMPARED_MAX {
                kept.push(event.to_string());
            }
        };
        execute::<S, W>(scenario, false, Recording { last: 0, each: Some(Box::new(each)) });
        std::mem::take(&mut *locked(&events))
    }

    /// The run of a generated scenario, or the first that fails with more faults aimed at its probes.
    fn search(scenario: &Scenario) -> Run {
        aimed::search(scenario, Self::run_quickly, S::FAULTS)
    }

    /// Runs the scenario that each seed generates.
    pub fn fuzz(limits: &Limits) -> CampaignResults {
        Self::campaign().fuzz(limits, None, &mut |_| ()).expect("only a directory can fail")
    }

    /// Like [`Self::fuzz`], but resumes from the results in `directory`, adds the new ones, and writes `junit.xml` there.
    ///
    /// # Errors
    ///
    /// The directory cannot be written, is in use, or belongs to other seeds, another shard or another build.
    pub fn fuzz_in(directory: &Path, limits: &Limits) -> Result<CampaignResults, FolderError> {
        Self::campaign().fuzz(limits, Some(directory), &mut |_| ())
    }

    /// The run of the smallest scenario found within `time` that fails as this one does. If it does not fail, its own run.
    pub fn shrink(scenario: &Scenario, time: Duration) -> Run {
        Self::shrink_with_jobs(scenario, time, None)
    }

    fn shrink_with_jobs(scenario: &Scenario, time: Duration, jobs: Option<usize>) -> Run {
        let jobs = jobs.unwrap_or_else(Driver::default_jobs);
        let bounds = Bounds { runs: u64::MAX, deadline: Instant::now().checked_add(time), jobs };
        Self::run(&crate::campaign::shrink(&Self::campaign().without_replays(), scenario.clone(), &bounds))
    }

    /// A test: runs the scenario that each seed generates.
    ///
    /// # Panics
    ///
    /// A run fails, or none proves anything. The message has the report and the shrunk scenario.
    #[track_caller]
    pub fn assert_holds(seeds: RangeInclusive<u64>) {
        let campaign = Self::fuzz(&Limits::seeds(seeds));
        if let Some(Cause { scenario, sentence, .. }) = campaign.causes.first() {
            let run = Self::shrink(scenario, TEST_SHRINK_TIME);
            panic!("seed {}: {sentence}\n\n{}\n{}", scenario.seed, run.text(), run.scenario.to_yaml());
        }
        assert!(campaign.never_hit.is_empty(), "no run hit {:?}", campaign.never_hit);
        assert!(campaign.verdict() == Verdict::Holds, "all {} runs were {}", campaign.runs, campaign.verdict());
    }
}

/// One run of a scenario.
pub struct Run {
    scenario: Scenario,
    facts: RunFacts,
    signature: Option<String>,
    executed: Executed,
}

impl Run {
    /// What was run.
    pub fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    /// Its verdict.
    pub fn verdict(&self) -> Verdict {
        self.facts.verdict
    }

    /// Its results: expectations, faults, anomalies and counters.
    pub fn facts(&self) -> &RunFacts {
        &self.facts
    }

    /// The report for a terminal.
    pub fn text(&self) -> String {
        reports::text(&self.facts, reports::Style::default()) + &self.last_notes(NOTES_SHOWN_MAX)
    }

    /// Sentences that may explain the result. The faults that never started come first. What power losses undid, and failed actions and
    /// shutdowns, follow in order of time, up to the first anomaly.
    pub fn notes(&self) -> Vec<String> {
        let Executed { record, violation, .. } = &self.executed;
        let mut notes = Vec::new();
        if violation.is_none() {
            let has_started = |place: &usize| record.faults.iter().any(|(started, _)| started == place);
            let unused = (0..self.scenario.faults.len()).filter(|place| !has_started(place));
            notes.extend(unused.map(|place| format!("faults[{place}] never started")));
        }
        let end_micros = self.facts.anomalies.first().map_or(u64::MAX, |anomaly| anomaly.at_micros);
        let timed = record.notes.iter().filter(|(micros, _)| *micros <= end_micros);
        notes.extend(timed.map(|(micros, text)| format!("{:.3} s: {text}", *micros as f64 / 1e6)));
        notes
    }

    fn last_notes(&self, count: usize) -> String {
        let notes = self.notes();
        let last = notes[notes.len().saturating_sub(count)..].iter();
        last.map(|note| reports::wrapped(&format!("note:     {note}")) + "\n").collect()
    }

    fn json(&self) -> Value {
        let mut json = json!(self.facts);
        json["notes"] = json!(self.notes());
        json
    }

    /// Writes `report.html`, `report.json`, `history.jsonl` and `scenario.yaml` to a directory, which is created if need be.
    pub fn save(&self, directory: &Path) -> io::Result<()> {
        let detail = report::detail(&self.scenario, &self.facts, &self.executed);
        let replay = command_line::replay_command(Some(&directory.join("scenario.yaml")));
        let page = reports::run_page_with_load(&self.facts, &detail, Some(&replay), &self.executed.record.load.facts())
            .map_err(io::Error::other)?;
        fs::create_dir_all(directory)?;
        fs::write(directory.join("report.html"), page)?;
        fs::write(directory.join("report.json"), serde_json::to_string_pretty(&self.json())? + "\n")?;
        fs::write(directory.join("history.jsonl"), self.executed.record.history())?;
        fs::write(directory.join("scenario.yaml"), self.scenario.to_yaml())
    }

    /// The signature and the sentence of its first anomaly.
    fn failure(&self) -> Option<(String, String)> {
        self.signature.clone().zip(self.facts.anomalies.first().map(|anomaly| anomaly.sentence.clone()))
    }
}
