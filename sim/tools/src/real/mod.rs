//! Runs a scenario on real node processes, with the simulator's workload and checkers and as many of its faults as possible.
//!
//! ```text
//!   plan ─▶ feasible ─▶ nodes: `stormglass serve` each ◀─ links: the proxy ◀─ sessions: real clients ─▶ history ─╮
//!               │                     ▲                        ▲                                                 ├─▶ run::outside checks
//!               ╰▶ omitted parts      ╰──── faults: signals, folders, cuts ────╯       settle: final reads ──────╯
//! ```
//!
//! The seed determines the requests and the fault schedule. Results also depend on the machine's timing, so histories differ between
//! runs. Processes and directories are cleaned up however a run ends.

mod clock;
mod faults;
mod feasible;
mod links;
mod nodes;
mod sessions;
mod settle;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use cluster::metadata::Request;
use reports::RunDetail;
use tokio::signal::unix::{SignalKind, signal};

use self::clock::WorkloadClock;
pub use self::feasible::RealScenario;
use self::links::Links;
use self::nodes::Nodes;
use crate::run::external::{self, ExternalObservations};
use crate::run::{Progress, Run, workloads};
use crate::scenario::Scenario;
use crate::world::simulator_rng;

/// The name of the node binary.
const PROGRAM: &str = "stormglass";

/// Why there is no verdict.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// A problem with the machine or the node binary.
    #[error("{0}")]
    Environment(String),
    /// The run was interrupted by this signal.
    #[error("{0}: the run was interrupted, and its nodes were stopped")]
    Interrupted(&'static str),
}

impl Failure {
    fn environment(error: impl ToString) -> Self {
        Self::Environment(error.to_string())
    }
}

/// The path of the node binary: `said` if given, otherwise next to the current executable.
///
/// # Errors
///
/// Fails if the file does not exist.
pub fn program(said: Option<&Path>) -> Result<PathBuf, Failure> {
    let beside = std::env::current_exe().map_err(Failure::environment)?.with_file_name(PROGRAM);
    let program = said.map_or(beside, Path::to_path_buf);
    if program.is_file() {
        return Ok(program);
    }
    Err(Failure::Environment(format!(
        "{} not found: build it with `cargo build -p cluster`, or give its path with --program",
        program.display()
    )))
}

/// Runs the feasible part of a scenario on real nodes and checks the result.
///
/// # Errors
///
/// When the nodes do not start, or when the run is interrupted.
pub fn run_scenario(
    feasible: &RealScenario,
    seed: u64,
    program: &Path,
    progress: &Progress,
) -> Result<(Run, RunDetail), Failure> {
    let started = std::time::Instant::now();
    let runtime = tokio::runtime::Runtime::new().map_err(Failure::environment)?;
    let folder = tempfile::Builder::new().prefix("storm-real-").tempdir().map_err(Failure::environment)?;
    let seen = runtime.block_on(async {
        tokio::select! {
            biased;
            name = interrupted() => Err(Failure::Interrupted(name)),
            seen = observe(feasible, seed, program, folder.path(), progress) => seen,
        }
    });
    // Dropping the runtime ends the tasks that own the nodes, which kills the nodes. Only then is the directory safe to remove.
    drop(runtime);
    drop(folder);
    Ok(external::judged(&feasible.plan, seed, started, seen?, &feasible.left_out))
}

/// The name of the first signal that asks this process to end.
async fn interrupted() -> &'static str {
    let next = async |kind| match signal(kind) {
        Ok(mut signals) => drop(signals.recv().await),
        Err(_) => std::future::pending().await,
    };
    tokio::select! {
        biased;
        () = next(SignalKind::interrupt()) => "SIGINT",
        () = next(SignalKind::terminate()) => "SIGTERM",
        () = next(SignalKind::hangup()) => "SIGHUP",
    }
}

async fn observe(
    feasible: &RealScenario,
    seed: u64,
    program: &Path,
    folder: &Path,
    progress: &Progress,
) -> Result<ExternalObservations, Failure> {
    let (plan, links) = (Arc::new(feasible.plan.clone()), Arc::new(Links::default()));
    let nodes = Arc::new(Nodes::start(program, folder, &plan, &links).await?);
    let _ending = Ending(nodes.clone());
    links.begin_plan(&plan);
    let clock = WorkloadClock::start();
    let mut faults = faults::begin(&nodes, &links, &plan, feasible.schedule(seed), (clock, &simulator_rng(seed)));
    let workload = sessions::run_workload(&nodes, &plan, seed, clock, progress);
    let (mut seen, ()) = tokio::join!(workload, send_commands(&nodes, &plan, seed, clock));
    while let Some(ended) = faults.join_next().await {
        let fault = ended.unwrap_or_else(|error| std::panic::resume_unwind(error.into_panic()));
        seen.faults.extend(fault.map_err(|error| Failure::Environment(format!("cannot inject a fault: {error}")))?);
    }
    settle::settle(&nodes, &links, &plan, &mut seen).await;
    seen.settled_micros = clock.now_micros();
    Ok(seen)
}

/// Sends the metadata commands that run beside the clients.
async fn send_commands(nodes: &Nodes, plan: &Scenario, seed: u64, clock: WorkloadClock) {
    let end = plan.workload.duration_micros;
    for (at_micros, change) in workloads::of(plan).timed_commands(plan, &simulator_rng(seed)) {
        clock.sleep_until(at_micros).await;
        // Continue with the next change even if this one times out.
        nodes.operate(&Request::Change(change), clock.at(end)).await;
    }
}

/// Kills the node processes when the run ends, even if other references to them remain.
struct Ending(Arc<Nodes>);

impl Drop for Ending {
    fn drop(&mut self) {
        self.0.end();
    }
}
