//! A user's system in the simulator.
//!
//! ```text
//!   Scenario ─▶ supervise: execute (nodes, clients, recovery, record) ─▶ judge ─▶ report ─▶ Run ─▶ campaign, shrink ─▶ command_line
//! ```

mod aimed;
mod campaign;
mod clients;
mod command_line;
mod convergence;
mod custom;
mod execute;
mod exit;
mod judge;
mod losses;
mod nodes;
mod record;
mod recovery;
mod report;
mod run;
mod shrink;
mod supervise;
mod uncovered;

use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use reports::facts::Verdict;

pub use self::campaign::{CampaignResults, Cause, Limits};
use self::campaign::{Runners, SystemCampaign};
pub use self::run::Run;
use self::supervise::Keep;
use crate::campaign::{Bounds, Driver, FolderError};
use crate::declared::Declared;
use crate::errors::ScenarioError;
use crate::generate::{generate, generator};
use crate::scenario::{NODES_MAX, Scenario};
use crate::system::{System, Workload};

/// How long a failing test shrinks its scenario.
const TEST_SHRINK_TIME: Duration = Duration::from_secs(20);

/// Where a test saves the failure of a seed: below Cargo's target directory, if the program is there.
fn failure_directory(seed: u64) -> PathBuf {
    let program = std::env::current_exe().unwrap_or_default();
    let target = program.ancestors().find(|folder| folder.join("CACHEDIR.TAG").exists());
    let test = std::thread::current().name().unwrap_or("test").replace("::", "-");
    target.map_or("out".into(), |target| target.join("stormglass")).join(test).join(format!("seed-{seed}"))
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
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
        supervise::run::<S, W>(scenario, Keep::Details, false)
    }

    fn campaign<'s>() -> SystemCampaign<'s> {
        SystemCampaign::new(Runners { generate: Self::generate, run: supervise::run::<S, W> }, S::SOMETIMES)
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
        let run = Self::run(&crate::campaign::shrink(&Self::campaign().without_replays(), scenario.clone(), &bounds));
        // While it shrinks a hang, the watchdog may take a slow run for one.
        if run.verdict() == Verdict::Fails || run.scenario == *scenario { run } else { Self::run(scenario) }
    }

    /// A test: runs the scenario that each seed generates.
    ///
    /// # Panics
    ///
    /// A run fails, or none proves anything. The message has the report, the shrunk scenario, and the path of its timeline page.
    #[track_caller]
    pub fn assert_holds(seeds: RangeInclusive<u64>) {
        let campaign = Self::fuzz(&Limits::seeds(seeds));
        if let Some(Cause { scenario, sentence, .. }) = campaign.causes.first() {
            let run = Self::shrink(scenario, TEST_SHRINK_TIME);
            let directory = failure_directory(scenario.seed);
            let saved = match run.save(&directory) {
                Ok(()) => format!("timeline: {}", directory.join("report.html").display()),
                Err(error) => format!("cannot write to {}: {error}", directory.display()),
            };
            panic!("seed {}: {sentence}\n\n{}\n{}\n{saved}", scenario.seed, run.text(), run.scenario.to_yaml());
        }
        print!("{}", uncovered::text(&campaign.uncovered));
        assert!(campaign.never_hit.is_empty(), "no run hit {:?}", campaign.never_hit);
        assert!(campaign.verdict() == Verdict::Holds, "all {} runs were {}", campaign.runs, campaign.verdict());
    }
}
