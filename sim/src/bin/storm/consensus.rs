//! `storm consensus`: tests the Raft state machine with long randomized executions, one per seed, or by exploring every state that a small
//! group can reach.

use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use clap::Args;
use serde_json::json;
use sim::consensus::{Scope, Walked, explore, walk};

use crate::arguments::parse_seeds;
use crate::{Failed, print, progress};

/// The campaign stops after this many failing seeds.
const TOLD_MAX: usize = 5;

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
    /// Explore every reachable state of a small group instead.
    #[arg(long, conflicts_with_all = ["seeds", "time", "jobs"])]
    explore: bool,
}

pub(crate) fn consensus(arguments: &Consensus, json: bool) -> Result<ExitCode, Failed> {
    Ok(if arguments.explore { explore_all(json) } else { live(arguments, json) })
}

/// The combined results of all jobs.
#[derive(Default)]
struct Seen {
    seeds: u64,
    all: Walked,
    broken: Vec<(u64, String)>,
}

fn live(arguments: &Consensus, json: bool) -> ExitCode {
    let started = Instant::now();
    let (first, last) = if arguments.time.is_some() { (arguments.seeds.0, u64::MAX) } else { arguments.seeds };
    let jobs = arguments.jobs.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from)).max(1);
    let (next, seen) = (AtomicU64::new(first), Mutex::new(Seen::default()));
    let bar = progress::bar(
        json,
        (last < u64::MAX).then(|| last - first + 1),
        "{wide_bar} {pos} executions, {per_sec}, {elapsed}",
    );
    let has_time = || arguments.time.is_none_or(|time| started.elapsed() < time);
    let work = || {
        while has_time() {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed > last {
                return;
            }
            let walked = walk(seed);
            let mut seen = seen.lock().unwrap_or_else(PoisonError::into_inner);
            seen.seeds += 1;
            bar.inc(1);
            match walked {
                Ok(Walked { committed, reads, changes }) => {
                    seen.all.committed += committed;
                    seen.all.reads += reads;
                    seen.all.changes += changes;
                }
                Err(broken) => seen.broken.push((seed, broken)),
            }
            if seen.broken.len() >= TOLD_MAX {
                return;
            }
        }
    };
    thread::scope(|scope| (0..jobs).for_each(|_| drop(scope.spawn(work))));
    bar.finish_and_clear();
    let mut seen = seen.into_inner().unwrap_or_else(PoisonError::into_inner);
    seen.broken.sort();
    show(&seen, started.elapsed(), json);
    ExitCode::from(u8::from(!seen.broken.is_empty()))
}

fn show(seen: &Seen, took: Duration, json: bool) {
    let Seen { seeds, all: Walked { committed, reads, changes }, broken } = seen;
    let replay = |seed: &u64| format!("storm consensus --seeds {seed}..{seed}");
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
    let (seconds, failed) = (took.as_secs_f64(), broken.len());
    print(&format!("{seeds} executions in {seconds:.1} s: {:.0}/s, {failed} failed", *seeds as f64 / seconds));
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
                if !json {
                    print(&format!(
                        "{}: {states} states, {steps} steps, max commit index {committed}, {seconds:.1} s",
                        scope.name
                    ));
                }
            }
            Err(broken) => {
                if !json {
                    print(&format!("{}: {broken}", scope.name));
                }
                failures.push(json!({ "what": broken, "replay": "storm consensus --explore" }));
            }
        }
    }
    if json {
        print(&json!({ "scopes": facts, "failures": failures }).to_string());
    }
    ExitCode::from(u8::from(!failures.is_empty()))
}
