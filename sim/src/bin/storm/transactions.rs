//! `storm transactions`: runs concurrent transactions on the engine and checks each history for dependency cycles. Seeds run in parallel,
//! each in its own simulator, so the number of jobs does not affect a seed's result. The `check` and `generate` subcommands are in
//! `transactions_check`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use indicatif::ProgressBar;
use serde_json::json;
use sim::check::cycles::Phenomenon;
use sim::transactions::{EngineIsolation, Settings, Tally, Trial, isolation_name, try_seed};

use crate::arguments::parse_seeds;
use crate::transactions_check::{self, Check, Generate};
use crate::{Failed, print, progress};

/// The campaign stops after this many failures.
const TOLD_MAX: usize = 5;

/// This many snapshot isolation seeds must show write skew at least once, or the campaign is vacuous.
const SEEDS_THAT_MUST_SKEW: u64 = 50;

#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Examples:\n  \
    storm transactions --seeds 1..500\n  \
    storm transactions --time 5m --isolation serializable\n  \
    storm transactions --seeds 17 --history seed-17.jsonl\n  \
    storm transactions check history.edn --isolation serializable\n\n\
    Clients run list and register transactions on the real engine, interleaved at every I/O, while it flushes, compacts, \
    is killed and loses power. The seed chooses the isolation level, options, keys and clients. Snapshot isolation is \
    checked as strong snapshot isolation, and serializable as strict serializability. A snapshot isolation campaign must \
    observe write skew (G2-item), which that level allows, or it is vacuous."
)]
pub(crate) struct Transactions {
    #[command(subcommand)]
    pub(crate) command: Option<TransactionsCommand>,
    /// The seed range, inclusive [default: 1..500 without --time].
    #[arg(long, value_name = "A..B", value_parser = parse_seeds)]
    pub(crate) seeds: Option<(u64, u64)>,
    /// Run for this long from the first seed, ignoring the last seed.
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    pub(crate) time: Option<Duration>,
    /// The isolation level of all transactions [default: chosen by the seed].
    #[arg(long, value_parser = PossibleValuesParser::new(["snapshot", "serializable"]))]
    pub(crate) isolation: Option<String>,
    /// Seeds to run in parallel [default: one per CPU].
    #[arg(long, value_name = "N")]
    pub(crate) jobs: Option<usize>,
    /// Run only the first seed, and write its history to this file as JSON lines.
    #[arg(long, value_name = "FILE")]
    pub(crate) history: Option<PathBuf>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum TransactionsCommand {
    /// Check a transaction history in Jepsen's EDN or JSON lines.
    Check(Check),
    /// Generate a strictly serializable history for benchmarking checkers.
    Generate(Generate),
}

/// The combined results of all jobs.
#[derive(Default)]
struct Found {
    by_isolation: BTreeMap<&'static str, OfIsolation>,
    failures: Vec<Failure>,
    seeds: u64,
}

#[derive(Default)]
struct OfIsolation {
    seeds: u64,
    tally: Tally,
    operations: u64,
    /// Per anomaly: the seeds that showed it, its total count, and whether the isolation level forbids it.
    anomalies: BTreeMap<String, (u64, u64, bool)>,
    skewed: u64,
}

struct Failure {
    seed: u64,
    isolation: &'static str,
    complaint: String,
    sub_history: Vec<String>,
}

impl Failure {
    fn replay(&self) -> String {
        let Self { seed, isolation, .. } = self;
        format!("storm transactions --seeds {seed} --isolation {isolation} --history seed-{seed}.jsonl")
    }
}

impl Found {
    fn add(&mut self, trial: &Trial) {
        self.seeds += 1;
        let isolation = isolation_name(trial.isolation);
        let of = self.by_isolation.entry(isolation).or_default();
        of.seeds += 1;
        of.tally.add(&trial.tally);
        of.operations += trial.report.examined.operations;
        for (kind, count) in &trial.report.counts {
            let entry = of.anomalies.entry(kind.to_string()).or_insert((0, 0, trial.level.forbids(*kind)));
            (entry.0, entry.1) = (entry.0 + 1, entry.1 + count);
        }
        of.skewed += u64::from(trial.report.counts.keys().any(|kind| kind.phenomenon == Phenomenon::G2Item));
        if let Some(complaint) = trial.complaint() {
            let anomaly = trial.report.anomalies.first().filter(|_| trial.failure.is_none());
            let sub_history = anomaly.map(|anomaly| anomaly.sub_history.clone()).unwrap_or_default();
            self.failures.push(Failure { seed: trial.seed, isolation, complaint, sub_history });
        }
    }

    /// Why the campaign is vacuous, if it is.
    fn vacuous(&self) -> Option<&'static str> {
        let committed: u64 = self.by_isolation.values().map(|of| of.tally.committed).sum();
        let snapshot = self.by_isolation.get(isolation_name(EngineIsolation::Snapshot));
        if committed == 0 {
            return Some("no transaction was committed");
        }
        let is_blind = snapshot.is_some_and(|of| of.seeds >= SEEDS_THAT_MUST_SKEW && of.skewed == 0);
        is_blind.then_some("no seed showed write skew, which snapshot isolation allows: the check may be ineffective")
    }
}

/// State shared by the jobs: stop conditions and results.
struct Campaign {
    settings: Settings,
    last_seed: u64,
    deadline: Option<Instant>,
    next_seed: AtomicU64,
    is_over: AtomicBool,
    found: Mutex<Found>,
    bar: ProgressBar,
}

impl Campaign {
    fn work(&self) {
        while !self.is_over.load(Ordering::Relaxed) && self.deadline.is_none_or(|deadline| Instant::now() < deadline) {
            let seed = self.next_seed.fetch_add(1, Ordering::Relaxed);
            if seed > self.last_seed {
                return;
            }
            let trial = try_seed(seed, &self.settings);
            let mut found = self.found();
            found.add(&trial);
            self.bar.inc(1);
            self.bar.set_message(format!("{} failed", found.failures.len()));
            if found.failures.len() >= TOLD_MAX {
                self.is_over.store(true, Ordering::Relaxed);
            }
        }
    }

    fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) fn transactions(arguments: &Transactions, json: bool) -> Result<ExitCode, Failed> {
    match &arguments.command {
        Some(TransactionsCommand::Check(check)) => return transactions_check::check(check, json),
        Some(TransactionsCommand::Generate(generate)) => return transactions_check::generate(generate),
        None => {}
    }
    let isolation = arguments.isolation.as_deref().map(|name| match name {
        "snapshot" => EngineIsolation::Snapshot,
        _ => EngineIsolation::Serializable,
    });
    let settings = Settings { isolation, ..Settings::default() };
    let (first, last) = arguments.seeds.unwrap_or((1, 500));
    if let Some(path) = &arguments.history {
        write_history(path, &try_seed(first, &settings))?;
    }
    let started = Instant::now();
    let last_seed = match (&arguments.history, arguments.time) {
        (Some(_), _) => first,
        (None, Some(_)) => u64::MAX,
        (None, None) => last,
    };
    let jobs = arguments.jobs.unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from)).max(1);
    let seeds = (last_seed < u64::MAX).then(|| last_seed - first + 1);
    let template = match seeds {
        Some(_) => "{wide_bar} {pos}/{len} seeds, {per_sec}, {msg}, {eta} left",
        None => "{spinner} {pos} seeds, {per_sec}, {msg}, {elapsed}",
    };
    let campaign = Campaign {
        settings,
        last_seed,
        deadline: arguments.time.map(|time| started + time),
        next_seed: AtomicU64::new(first),
        is_over: AtomicBool::new(false),
        found: Mutex::default(),
        bar: progress::bar(json, seeds, template),
    };
    thread::scope(|scope| {
        for _ in 0..jobs {
            scope.spawn(|| campaign.work());
        }
    });
    campaign.bar.finish_and_clear();
    let mut found = campaign.found.into_inner().unwrap_or_else(PoisonError::into_inner);
    found.failures.sort_by_key(|failure| failure.seed);
    show(&found, started.elapsed(), jobs, json);
    Ok(ExitCode::from(u8::from(!found.failures.is_empty() || found.vacuous().is_some())))
}

fn write_history(path: &std::path::Path, trial: &Trial) -> Result<(), Failed> {
    let mut text = Vec::new();
    sim::history::transactions::write_transactions(&trial.history, &mut text).map_err(Failed::environment)?;
    std::fs::write(path, text).map_err(|error| Failed::environment(format!("{}: {error}", path.display())))
}

fn show(found: &Found, elapsed: Duration, jobs: usize, json: bool) {
    let seconds = elapsed.as_secs_f64();
    if json {
        return print(&summary(found, seconds).to_string());
    }
    for failure in &found.failures {
        print(&format!("seed {} ({}): {}", failure.seed, failure.isolation, failure.complaint));
        failure.sub_history.iter().for_each(|line| print(&format!("    {line}")));
        print(&format!("    replay: {}", failure.replay()));
    }
    for (isolation, of) in &found.by_isolation {
        let OfIsolation { seeds, tally, operations, anomalies, .. } = of;
        let Tally { committed, conflicts, too_old, cut_off, unknown, given_up } = tally;
        print(&format!(
            "{isolation}: {seeds} seeds, {} transactions with {operations} operations: {committed} committed, \
             {conflicts} conflicts, {too_old} snapshots too old, {cut_off} interrupted, {} unknown",
            tally.transactions(),
            unknown + given_up,
        ));
        for (name, (seeds, count, is_forbidden)) in anomalies {
            let allowed = if *is_forbidden { "forbidden" } else { "allowed" };
            print(&format!("    {count} {name} in {seeds} seeds, {allowed}"));
        }
        if anomalies.is_empty() {
            print("    no anomaly");
        }
    }
    if let Some(why) = found.vacuous() {
        print(&format!("VACUOUS: {why}"));
    }
    let rate = found.seeds as f64 / seconds;
    let failed = found.failures.len();
    print(&format!("{} seeds in {seconds:.1} s, {jobs} jobs: {rate:.0} seeds/s, {failed} failed", found.seeds));
}

fn summary(found: &Found, seconds: f64) -> serde_json::Value {
    let by_isolation: BTreeMap<&str, serde_json::Value> = found
        .by_isolation
        .iter()
        .map(|(isolation, of)| {
            let anomalies: BTreeMap<&String, serde_json::Value> = of
                .anomalies
                .iter()
                .map(|(name, (seeds, count, forbidden))| {
                    (name, json!({ "seeds": seeds, "count": count, "forbidden": forbidden }))
                })
                .collect();
            let value = json!({
                "seeds": of.seeds, "transactions": of.tally.transactions(), "operations": of.operations, "tally": of.tally,
                "anomalies": anomalies,
            });
            (*isolation, value)
        })
        .collect();
    let failures = found.failures.iter().map(|failure| {
        json!({
            "seed": failure.seed, "isolation": failure.isolation, "what": failure.complaint,
            "sub_history": failure.sub_history, "replay": failure.replay(),
        })
    });
    json!({
        "seeds": found.seeds, "failed": found.failures.len(), "vacuous": found.vacuous(), "seconds": seconds,
        "by_isolation": by_isolation, "failures": failures.collect::<Vec<_>>(),
    })
}
