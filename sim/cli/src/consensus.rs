//! `storm consensus`: tests the Raft state machine with long randomized executions, one per seed, or by exploring every state that a small
//! group can reach.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::json;
use stormglass_harness::campaign::{Campaign, CaseResult, Item, Record};
use stormglass_runner::consensus::{Scope, Walked, explore, walk};

use crate::arguments::parse_seeds;
use crate::campaign::{self, Storage};
use crate::{Failed, print, print_text, progress};

/// The campaign stops after this many failing seeds.
const FAILURES_MAX: u64 = 5;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm consensus --seeds 1..20000\n  \
    storm consensus --time 5m\n  \
    storm consensus --explore\n\n\
    Each execution has 1,500 events on five nodes: delayed, duplicated and lost messages, network partitions, crashes, \
    slow disks, proposals, reads, membership changes and leader changes. The five safety properties of the Raft paper \
    must hold after every event, and the execution must end with one leader and equal logs. --explore visits every state \
    that three nodes can reach with a few such events, in any order.\n\n\
    Exit codes: 0 all properties hold; 1 one is violated.")]
pub(crate) struct Consensus {
    /// The seed range, inclusive.
    #[arg(long, value_name = "A..B", value_parser = parse_seeds, default_value = "1..2000")]
    seeds: (u64, u64),
    /// Run for this long from the first seed, ignoring the last seed.
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    time: Option<Duration>,
    /// Seeds to run in parallel [default: one per CPU].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    #[command(flatten)]
    storage: Storage,
    /// Explore every reachable state of a small group instead.
    #[arg(long, conflicts_with_all = ["seeds", "time", "jobs", "shard", "out"])]
    explore: bool,
}

pub(crate) fn consensus(arguments: &Consensus, json: bool) -> Result<ExitCode, Failed> {
    if arguments.explore { Ok(explore_all(json)) } else { run_executions(arguments, json) }
}

/// What an execution that holds has done, or the sum over many.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Counts {
    committed: u64,
    reads: u64,
    changes: u64,
}

#[derive(Default)]
struct Totals {
    counts: Counts,
    /// The failing seeds, each with the violated property.
    failures: Vec<(u64, String)>,
}

/// One randomized execution for each seed.
#[derive(Default)]
struct Executions(Mutex<Totals>);

impl Campaign for Executions {
    type Case = u64;

    fn name(&self) -> String {
        "storm consensus".to_string()
    }

    fn generate(&self, item: Item) -> u64 {
        item.seed
    }

    fn run(&self, seed: &u64) -> CaseResult {
        match walk(*seed) {
            Ok(Walked { committed, reads, changes }) => {
                CaseResult::holds().with_details(&Counts { committed, reads, changes })
            }
            Err(violation) => CaseResult::fails("a property of Raft is violated", violation),
        }
    }

    fn replay(&self, _: &str, seed: u64) -> String {
        replay(&seed)
    }

    fn learn(&self, item: Item, record: &Record) -> Result<(), String> {
        let Counts { committed, reads, changes } = record.details()?;
        let mut totals = self.0.lock();
        totals.counts.committed += committed;
        totals.counts.reads += reads;
        totals.counts.changes += changes;
        totals.failures.extend(record.outcome.unmet.iter().map(|violation| (item.seed, violation.clone())));
        Ok(())
    }
}

fn replay(seed: &u64) -> String {
    format!("storm consensus --seeds {seed}..{seed}")
}

fn run_executions(arguments: &Consensus, json: bool) -> Result<ExitCode, Failed> {
    let started = Instant::now();
    let last = if arguments.time.is_some() { u64::MAX } else { arguments.seeds.1 };
    let mut driver =
        campaign::driver(arguments.seeds.0..=last, arguments.storage.shard, arguments.jobs, arguments.time);
    driver.failures_max = Some(FAILURES_MAX);
    let executions = Executions::default();
    let length = (last < u64::MAX).then(|| driver.work(&executions).count());
    let bar = progress::bar(json, length, "{wide_bar} {pos} executions, {per_sec}, {elapsed}");
    let out = arguments.storage.out.as_deref();
    let mut resumed = None;
    let (summary, _) = campaign::run(&driver, &executions, out, &mut |summary| {
        resumed.get_or_insert(summary.runs);
        bar.set_position(summary.runs);
    })?;
    bar.finish_and_clear();
    let totals = executions.0.into_inner();
    show(&totals, (summary.runs, resumed.unwrap_or(0)), started.elapsed(), json);
    Ok(ExitCode::from(summary.exit_code()))
}

fn show(totals: &Totals, (seeds, resumed): (u64, u64), took: Duration, json: bool) {
    let Totals { counts: Counts { committed, reads, changes }, failures: broken } = totals;
    if json {
        let failures = broken.iter().map(|(seed, what)| json!({ "seed": seed, "what": what, "replay": replay(seed) }));
        let failures: Vec<_> = failures.collect();
        let facts =
            json!({ "seeds": seeds, "committed": committed, "reads": reads, "changes": changes, "failures": failures });
        return print(&facts.to_string());
    }
    for (seed, what) in broken {
        print(&format!("seed {seed}: {what}\n    replay: {}", replay(seed)));
    }
    print(&format!("{committed} entries committed, {reads} reads served, {changes} membership changes"));
    let seconds = took.as_secs_f64();
    let new = seeds - resumed;
    let earlier = campaign::earlier(resumed);
    print(&format!(
        "{new} executions in {seconds:.1} s{earlier}: {:.0}/s, {} failed",
        new as f64 / seconds,
        broken.len()
    ));
}

fn explore_all(json: bool) -> ExitCode {
    let (mut facts, mut failures) = (Vec::new(), Vec::new());
    for scope in Scope::ALL {
        let bar = progress::bar(json, None, "{spinner} {pos} states, {per_sec}, {msg}").with_message(scope.name);
        let started = Instant::now();
        let explored = explore(scope, &mut |states| bar.set_position(states));
        bar.finish_and_clear();
        let seconds = started.elapsed().as_secs_f64();
        match explored {
            Ok(explored) => {
                let (states, steps, committed) = (explored.states, explored.steps, explored.committed_most);
                facts.push(json!({ "scope": scope.name, "states": states, "steps": steps }));
                let counts = format!("{states} states, {steps} steps, max commit index {committed}");
                print_text(json, &format!("{}: {counts}, {seconds:.1} s", scope.name));
            }
            Err(broken) => {
                print_text(json, &format!("{}: {broken}", scope.name));
                failures.push(json!({ "what": broken, "replay": "storm consensus --explore" }));
            }
        }
    }
    if json {
        print(&json!({ "scopes": facts, "failures": failures }).to_string());
    }
    ExitCode::from(u8::from(!failures.is_empty()))
}
