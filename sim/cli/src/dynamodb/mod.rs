//! `storm dynamodb`: serves DynamoDB's protocol from a simulated cluster, or runs a test command against it for each seed.
//!
//! ```text
//!   listener   HTTP on loopback        trial    one run of the command
//!   shrink     the fewest faults       report   what is printed
//! ```

mod listener;
mod report;
mod shrink;
mod trial;

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use clap::Args;
use stormglass_runner::scenario::Scenario;
use stormglass_sim_dynamodb::{Faults, Session};
use tokio::runtime::Runtime;

use self::listener::Listener;
use self::report::{Failure, Report};
use self::trial::Trial;
use crate::arguments::parse_seeds;
use crate::signals::cancel_on_signals;
use crate::{Failed, named, print, print_as, progress};

const HEALTHY: &str = "name: dynamodb\nabout: Three healthy nodes.\n\
    cluster: { nodes: 3, replication: 3, metadata: true }\nexpect: { converged: true }";

/// Where DynamoDB Local listens.
const USUAL_PORT: u16 = 8000;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm dynamodb --seed 7                    serve on 127.0.0.1:8000\n  \
    storm dynamodb --seeds 1..50 -- pytest     run the tests for each seed\n  \
    storm dynamodb --seed 7 --faults stale-read@GetItem.3 -- pytest\n\n\
    The command finds the endpoint in AWS_ENDPOINT_URL_DYNAMODB, with dummy credentials, and starts with no tables. \
    Exit code 0: it passed for every seed; 1: it failed for one, or sent no request; 4: interrupted before any failure.")]
pub(crate) struct Dynamodb {
    /// A scenario whose cluster and faults lie behind the endpoint [default: three healthy nodes].
    scenario: Option<PathBuf>,
    /// The seed [default: 1]. The command's output is shown, and a failure is not shrunk.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Run the command for each of these seeds, and shrink the failures.
    #[arg(long, value_name = "A..B", value_parser = parse_seeds, conflicts_with = "seed", requires = "command")]
    seeds: Option<(u64, u64)>,
    /// all, none, or a list of: stale-read, index-lag, conflict, throttling, unprocessed, short-page, lost-response, and single faults
    /// such as stale-read@GetItem.3.
    #[arg(long, value_name = "LIST", default_value = "all")]
    faults: Faults,
    /// The port on 127.0.0.1; 0 takes a free one [default: 8000, or a free one with a command].
    #[arg(long, value_name = "N")]
    port: Option<u16>,
    /// A run of the command that takes longer fails.
    #[arg(long, value_name = "TIME", default_value = "10m", value_parser = humantime::parse_duration, requires = "command")]
    timeout: Duration,
    /// How long to shrink each failing seed.
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = humantime::parse_duration, requires = "seeds")]
    shrink_time: Duration,
    /// The test command, with its arguments.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

/// What all runs share.
struct Setting<'a> {
    arguments: &'a Dynamodb,
    json: bool,
    runtime: Runtime,
    cancel: Arc<AtomicBool>,
}

pub(crate) fn dynamodb(arguments: &Dynamodb, json: bool) -> Result<ExitCode, Failed> {
    let cancel = Arc::new(AtomicBool::new(false));
    let setting =
        Setting { arguments, json, runtime: cancel_on_signals(&cancel).map_err(Failed::environment)?, cancel };
    if arguments.command.is_empty() { serve(&setting) } else { test(&setting) }
}

impl Setting<'_> {
    fn plan(&self, seed: u64) -> Result<Scenario, Failed> {
        let plan = match &self.arguments.scenario {
            Some(scenario) if named::is_swarm(scenario) => Scenario::generate(seed),
            Some(scenario) => Scenario::find(scenario).map_err(Failed::usage)?,
            None => Scenario::parse("dynamodb", HEALTHY).expect("the default scenario is valid"),
        };
        match plan.cluster.metadata {
            true => Ok(plan),
            false => {
                Err(Failed::usage("tables need a metadata group: the scenario must have `cluster: { metadata: true }`"))
            }
        }
    }
}

fn serve(setting: &Setting<'_>) -> Result<ExitCode, Failed> {
    let (arguments, json) = (setting.arguments, setting.json);
    let seed = arguments.seed.unwrap_or(1);
    let session = Session::start(&setting.plan(seed)?, seed, arguments.faults.clone());
    let show = move |exchange: &_| report::hits(exchange).for_each(|hit| print(&hit.line(json)));
    let listener = Listener::start(&setting.runtime, arguments.port.unwrap_or(USUAL_PORT), session, show)?;
    let text = format!("DynamoDB endpoint at {}, seed {seed}; Ctrl-C ends it", listener.url);
    print_as(json, serde_json::json!({ "endpoint": listener.url, "seed": seed }), &text);
    while !setting.cancel.load(Ordering::Relaxed) && !listener.has_failed() {
        std::thread::sleep(Duration::from_millis(50));
    }
    listener.finish(&setting.runtime).map(|()| ExitCode::SUCCESS)
}

fn test(setting: &Setting<'_>) -> Result<ExitCode, Failed> {
    let mut report = Report::new(setting.arguments.scenario.is_some());
    match try_seeds(setting, &mut report) {
        Err(_) if setting.cancel.load(Ordering::Relaxed) => report.is_interrupted = true,
        result => result?,
    }
    print(&if setting.json { report.json() } else { report.text() });
    Ok(ExitCode::from(crate::exit_code(report.verdict())))
}

fn try_seeds(setting: &Setting<'_>, report: &mut Report) -> Result<(), Failed> {
    let arguments = setting.arguments;
    let (first, last) = arguments.seeds.unwrap_or((arguments.seed.unwrap_or(1), arguments.seed.unwrap_or(1)));
    let length = (last - first).checked_add(1);
    let bar = progress::bar(setting.json || arguments.seeds.is_none(), length, "{bar:30} {pos}/{len} seeds {msg}");
    for seed in first..=last {
        let plan = setting.plan(seed)?;
        let trial = Trial::run(setting, &plan, seed, arguments.faults.clone())?;
        report.count(&trial);
        if trial.has_failed() {
            bar.set_message(format!("(shrinking seed {seed})"));
            let deadline = Instant::now() + arguments.shrink_time;
            let has_time = || Instant::now() < deadline && !setting.cancel.load(Ordering::Relaxed);
            let rerun = |faults: &[_]| Trial::run(setting, &plan, seed, Faults::only(faults.to_vec()));
            let shrunk = match arguments.seeds {
                Some(_) => shrink::shrink(trial, rerun, has_time)?,
                None => shrink::Shrunk::untried(trial),
            };
            let failure = Failure::new(arguments, seed, shrunk);
            if !setting.json {
                bar.suspend(|| print(&failure.text()));
            }
            let needs_no_fault = failure.faults.is_empty() && arguments.scenario.is_none();
            report.failures.push(failure);
            if needs_no_fault {
                break;
            }
            bar.set_message("");
        } else if trial.requests == 0 {
            break;
        }
        bar.inc(1);
    }
    bar.finish_and_clear();
    Ok(())
}
