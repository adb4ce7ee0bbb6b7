//! `storm dynamodb`: serves DynamoDB's protocol from a simulated cluster, or runs a test command against it for each seed.
//!
//! ```text
//!   listener   HTTP on loopback        plugin     the endpoint of a test runner's plugin
//!   seeds      the campaign            trial      one run of the command
//!   shrink     the fewest faults       symptoms   how a run has failed            report   what is printed
//! ```

mod listener;
mod plugin;
mod report;
mod seeds;
mod shrink;
mod symptoms;
mod trial;

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use clap::{ArgGroup, Args, value_parser};
use stormglass_harness::campaign::Shard;
use stormglass_runner::scenario::Scenario;
use stormglass_sim_dynamodb::{
    Accepted, Exchange, Faults, Observer, Plan, SearchOptions, Service, Settings, shell_command,
};
use tokio::runtime::Runtime;

use self::listener::Listener;
use crate::arguments::parse_seeds;
use crate::signals::cancel_on_signals;
use crate::{Failed, named, print, print_as};

const HEALTHY: &str = "name: dynamodb\nabout: Three healthy nodes.\n\
    cluster: { nodes: 3, replication: 3 }\nexpect: { converged: true }";

/// A plugin runs each test dozens of times, and its faults need no replicas.
const SINGLE_NODE: &str = "name: dynamodb\nabout: One healthy node.\n\
    cluster: { nodes: 1, replication: 1, partitions: 4 }\nexpect: { converged: true }";

const PLUGIN_OPTIONS: &str = "For the plugins of test runners";

/// Where DynamoDB Local listens.
const USUAL_PORT: u16 = 8000;

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("results").args(["seeds", "plugin"])))]
#[command(after_help = "Examples:\n  \
    storm dynamodb --seed 7                    # serve on 127.0.0.1:8000\n  \
    storm dynamodb --seeds 1..50 -- pytest     # run the tests for each seed\n  \
    storm dynamodb --seed 7 --faults stale-read@GetItem.3 -- pytest\n\n\
    The command finds the endpoint in AWS_ENDPOINT_URL_DYNAMODB, with dummy credentials, and starts with no tables. \
    Exit code 0: it passed for every seed; 1: it failed for one, or no fault struck; 4: interrupted before any failure.")]
pub(crate) struct Dynamodb {
    /// A scenario whose cluster and faults lie behind the endpoint [default: three healthy nodes].
    scenario: Option<PathBuf>,
    /// The seed [default: 1]. The command's output is shown, and a failure is not shrunk.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Run the command for each of these seeds, and shrink the failures.
    #[arg(long, value_name = "A..B", value_parser = parse_seeds, conflicts_with = "seed", requires = "command")]
    seeds: Option<(u64, u64)>,
    /// all, none, or a list of: stale-read, index-lag, conflict, throttling, unprocessed, short-page, lost-response, capacity,
    /// unavailable, server-error, reset, late-response, late-write, creating, shuffled, expiry, reordered-write (not part of all), and
    /// single faults such as stale-read@GetItem.3.
    #[arg(long, value_name = "LIST", default_value = "all")]
    faults: Faults,
    /// The port on 127.0.0.1; 0 takes a free one [default: 8000, or a free one with a command or --plugin].
    #[arg(long, value_name = "N")]
    port: Option<u16>,
    /// A run of the command that takes longer fails.
    #[arg(long, value_name = "TIME", default_value = "10m", value_parser = humantime::parse_duration, requires = "command")]
    timeout: Duration,
    /// How long to shrink each failing seed.
    #[arg(long, value_name = "TIME", default_value = "2m", value_parser = humantime::parse_duration, requires = "seeds")]
    shrink_time: Duration,
    /// Seeds to run in parallel. The runs of the command must not share files or ports.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = value_parser!(u16).range(1..=256), requires = "seeds", conflicts_with = "seed")]
    jobs: u16,
    /// Start no seed after this time.
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration, requires = "seeds", conflicts_with = "seed")]
    time: Option<Duration>,
    /// Run only shard I of N.
    #[arg(long, value_name = "I/N", requires = "seeds", conflicts_with = "seed")]
    shard: Option<Shard>,
    /// Store junit.xml in this directory, with results.jsonl, from which --seeds resumes, or with a plugin's findings.json.
    #[arg(long, value_name = "DIR", requires = "results")]
    out: Option<PathBuf>,
    /// Inject faults only as the control API asks. When standard input closes, report the findings and exit.
    #[arg(long, help_heading = PLUGIN_OPTIONS)]
    #[arg(conflicts_with_all = ["scenario", "command", "timeout", "shrink_time", "jobs", "time", "shard"])]
    plugin: bool,
    /// The most runs with new faults for each test.
    #[arg(long, value_name = "N", default_value_t = 200, requires = "plugin", conflicts_with = "command", help_heading = PLUGIN_OPTIONS)]
    runs: u64,
    /// Run each test once, with the plan of a finding.
    #[arg(long, value_name = "PLAN", requires = "plugin", conflicts_with = "command", help_heading = PLUGIN_OPTIONS)]
    replay: Option<Plan>,
    /// The findings that fail no test [default: storm-accepted.txt, if it exists].
    #[arg(long, value_name = "FILE", requires = "plugin", conflicts_with = "command", help_heading = PLUGIN_OPTIONS)]
    accepted: Option<PathBuf>,
    /// Add all findings to that file.
    #[arg(long, requires = "plugin", conflicts_with = "command", help_heading = PLUGIN_OPTIONS)]
    accept: bool,
    /// The test command, with its arguments.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<OsString>,
}

impl Dynamodb {
    fn seed(&self) -> u64 {
        self.seed.unwrap_or(1)
    }

    fn replay_command(&self, seed: u64, faults: &Faults) -> String {
        let mut words = vec!["storm".to_string(), "dynamodb".to_string()];
        words.extend(self.scenario.iter().map(|path| path.to_string_lossy().into_owned()));
        words.extend(self.port.map(|port| format!("--port={port}")));
        words.extend(["--seed".into(), seed.to_string(), "--faults".into(), faults.to_string(), "--".into()]);
        words.extend(self.command.iter().map(|word| word.to_string_lossy().into_owned()));
        shell_command(&words)
    }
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
    if arguments.plugin {
        plugin::serve(&setting)
    } else if arguments.command.is_empty() {
        serve(&setting)
    } else {
        seeds::test(&setting)
    }
}

impl Setting<'_> {
    fn scenario(&self, seed: u64) -> Result<Scenario, Failed> {
        let plan = match &self.arguments.scenario {
            Some(scenario) if named::is_swarm(scenario) => Scenario::generate(seed),
            Some(scenario) => Scenario::find(scenario).map_err(Failed::usage)?,
            None if self.arguments.plugin => Scenario::parse("dynamodb", SINGLE_NODE).expect("the scenario is valid"),
            None => Scenario::parse("dynamodb", HEALTHY).expect("the default scenario is valid"),
        };
        Ok(plan)
    }

    fn is_cancelled(&self) -> bool {
        self.cancel.load(Ordering::Relaxed)
    }

    fn listen(&self, seed: u64, faults: Faults, accepted: Accepted, observe: Observer) -> Result<Listener, Failed> {
        let arguments = self.arguments;
        let search = SearchOptions {
            faults: arguments.faults.clone(),
            seed,
            plans_max: arguments.runs,
            replay: arguments.replay.clone(),
        };
        let settings = Settings { scenario: self.scenario(seed)?, plan: Plan::new(faults, seed), search, observe };
        let default_port = if arguments.command.is_empty() && !arguments.plugin { USUAL_PORT } else { 0 };
        Listener::start(&self.runtime, arguments.port.unwrap_or(default_port), Service::start(settings, accepted))
    }

    fn serve_until(&self, listener: Listener, is_done: impl Fn() -> bool) -> Result<(), Failed> {
        let seed = self.arguments.seed();
        let text = format!("DynamoDB endpoint at {}, seed {seed}; Ctrl-C ends it", listener.url);
        print_as(self.json, serde_json::json!({ "endpoint": listener.url, "seed": seed }), &text);
        while !is_done() && !self.is_cancelled() && !listener.service.has_failed() {
            std::thread::sleep(Duration::from_millis(50));
        }
        listener.finish(&self.runtime)
    }
}

fn serve(setting: &Setting<'_>) -> Result<ExitCode, Failed> {
    let Setting { arguments, json, .. } = *setting;
    let show = move |exchange: &Exchange| report::hits(exchange).for_each(|hit| print(&hit.line(json)));
    let listener = setting.listen(arguments.seed(), arguments.faults.clone(), Accepted::default(), Arc::new(show))?;
    setting.serve_until(listener, || false).map(|()| ExitCode::SUCCESS)
}
