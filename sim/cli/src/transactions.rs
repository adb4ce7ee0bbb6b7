//! `storm transactions`: runs concurrent transactions on the engine and checks each history for dependency cycles. Seeds run in parallel,
//! each in its own simulator, so the number of jobs does not affect a seed's result. The `check` and `generate` subcommands are in
//! `transactions_check`.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::json;
use stormglass_harness::campaign::{Campaign, CaseResult, Item, Record};
use stormglass_runner::check::cycles::Phenomenon;
use stormglass_tools::transactions::{EngineIsolation, Settings, Tally, Trial, isolation_name, try_seed};

use crate::arguments::parse_seeds;
use crate::campaign::{self, Storage};
use crate::transactions_check::{self, Check, Generate};
use crate::{Failed, failed_at, print, progress};

/// The campaign stops after this many failures.
const FAILURES_MAX: u64 = 5;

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
    #[command(flatten)]
    storage: Storage,
    /// Run only the first seed, and write its history to this file as JSON lines.
    #[arg(long, value_name = "FILE", conflicts_with = "shard")]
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
    by_isolation: BTreeMap<String, OfIsolation>,
    failures: Vec<Failure>,
    seeds: u64,
}

#[derive(Default)]
struct OfIsolation {
    seeds: u64,
    tally: Tally,
    operations: u64,
    /// Per anomaly: the seeds that showed it, its total count, and whether the isolation level forbids it.
    anomalies: BTreeMap<String, Occurrences>,
    skewed: u64,
}

#[derive(Debug, Serialize)]
struct Occurrences {
    seeds: u64,
    count: u64,
    forbidden: bool,
}

#[derive(Serialize)]
struct Failure {
    seed: u64,
    isolation: String,
    what: String,
    sub_history: Vec<String>,
    replay: String,
}

/// What a seed's line of `results.jsonl` adds.
#[derive(Serialize, Deserialize)]
struct Details {
    isolation: String,
    tally: Tally,
    operations: u64,
    /// Per anomaly: its count, and whether the isolation level forbids it.
    anomalies: BTreeMap<String, (u64, bool)>,
    has_write_skew: bool,
    /// The transactions of the first anomaly, if the seed failed by it.
    sub_history: Vec<String>,
}

impl Found {
    fn add(&mut self, seed: u64, details: Details, complaint: Option<String>) {
        let Details { isolation, tally, operations, anomalies, has_write_skew, sub_history } = details;
        self.seeds += 1;
        let of = self.by_isolation.entry(isolation.clone()).or_default();
        of.seeds += 1;
        of.tally.add(&tally);
        of.operations += operations;
        for (name, (count, forbidden)) in anomalies {
            let total = of.anomalies.entry(name).or_insert(Occurrences { seeds: 0, count: 0, forbidden });
            total.seeds += 1;
            total.count += count;
        }
        of.skewed += u64::from(has_write_skew);
        if let Some(what) = complaint {
            let replay =
                format!("storm transactions --seeds {seed} --isolation {isolation} --history seed-{seed}.jsonl");
            self.failures.push(Failure { seed, isolation, what, sub_history, replay });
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

/// One history of concurrent transactions for each seed.
struct Histories {
    settings: Settings,
    found: Mutex<Found>,
}

impl Campaign for Histories {
    type Case = u64;

    fn name(&self) -> String {
        "storm transactions".to_string()
    }

    fn settings(&self) -> String {
        format!("{:?}", self.settings)
    }

    fn generate(&self, item: Item) -> u64 {
        item.seed
    }

    fn run(&self, seed: &u64) -> CaseResult {
        let trial = try_seed(*seed, &self.settings);
        let counts = &trial.report.counts;
        let complaint = trial.complaint();
        let anomaly = trial.report.anomalies.first().filter(|_| complaint.is_some() && trial.failure.is_none());
        let details = Details {
            isolation: isolation_name(trial.isolation).to_string(),
            tally: trial.tally,
            operations: trial.report.examined.operations,
            anomalies: counts
                .iter()
                .map(|(kind, count)| (kind.to_string(), (*count, trial.level.forbids(*kind))))
                .collect(),
            has_write_skew: counts.keys().any(|kind| kind.phenomenon == Phenomenon::G2Item),
            sub_history: anomaly.map(|anomaly| anomaly.sub_history.clone()).unwrap_or_default(),
        };
        let forbidden = counts.keys().find(|kind| trial.level.forbids(**kind));
        let signature = forbidden.map_or("an error".to_string(), ToString::to_string);
        complaint
            .map_or_else(CaseResult::holds, |complaint| CaseResult::fails(signature, complaint))
            .with_details(&details)
    }

    fn replay(&self, _: &str, seed: u64) -> String {
        let isolation = self.settings.isolation.map(|isolation| format!(" --isolation {}", isolation_name(isolation)));
        format!("storm transactions --seeds {seed}{}", isolation.unwrap_or_default())
    }

    fn learn(&self, item: Item, record: &Record) -> Result<(), String> {
        let mut found = self.found.lock();
        found.add(item.seed, record.details()?, record.outcome.unmet.first().cloned());
        Ok(())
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
    let mut driver = campaign::driver(first..=last_seed, arguments.storage.shard, arguments.jobs, arguments.time);
    driver.failures_max = Some(FAILURES_MAX);
    let histories = Histories { settings, found: Mutex::default() };
    let seeds = (last_seed < u64::MAX).then(|| driver.work(&histories).count());
    let template = match seeds {
        Some(_) => "{wide_bar} {pos}/{len} seeds, {per_sec}, {msg}, {eta} left",
        None => "{spinner} {pos} seeds, {per_sec}, {msg}, {elapsed}",
    };
    let bar = progress::bar(json, seeds, template);
    let mut resumed = None;
    campaign::run(&driver, &histories, arguments.storage.out.as_deref(), &mut |summary| {
        resumed.get_or_insert(summary.runs);
        bar.set_position(summary.runs);
        bar.set_message(format!("{} failed", summary.failures()));
    })?;
    bar.finish_and_clear();
    let found = histories.found.into_inner();
    show(&found, resumed.unwrap_or(0), started.elapsed(), driver.jobs, json);
    Ok(ExitCode::from(u8::from(!found.failures.is_empty() || found.vacuous().is_some())))
}

fn write_history(path: &std::path::Path, trial: &Trial) -> Result<(), Failed> {
    let mut text = Vec::new();
    stormglass_check::history::transactions::write_transactions(&trial.history, &mut text)
        .map_err(Failed::environment)?;
    std::fs::write(path, text).map_err(failed_at(path))
}

fn show(found: &Found, resumed: u64, elapsed: Duration, jobs: usize, json: bool) {
    let seconds = elapsed.as_secs_f64();
    if json {
        return print(&summary(found, seconds).to_string());
    }
    for failure in &found.failures {
        print(&format!("seed {} ({}): {}", failure.seed, failure.isolation, failure.what));
        failure.sub_history.iter().for_each(|line| print(&format!("    {line}")));
        print(&format!("    replay: {}", failure.replay));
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
        for (name, Occurrences { seeds, count, forbidden }) in anomalies {
            let allowed = if *forbidden { "forbidden" } else { "allowed" };
            print(&format!("    {count} {name} in {seeds} seeds, {allowed}"));
        }
        if anomalies.is_empty() {
            print("    no anomaly");
        }
    }
    if let Some(why) = found.vacuous() {
        print(&format!("VACUOUS: {why}"));
    }
    let new = found.seeds - resumed;
    let earlier = campaign::earlier(resumed);
    let rate = new as f64 / seconds;
    let failed = found.failures.len();
    print(&format!("{new} seeds in {seconds:.1} s{earlier}, {jobs} jobs: {rate:.0} seeds/s, {failed} failed"));
}

fn summary(found: &Found, seconds: f64) -> serde_json::Value {
    let mut by_isolation = json!({});
    for (isolation, OfIsolation { seeds, tally, operations, anomalies, .. }) in &found.by_isolation {
        by_isolation[isolation] = json!({
            "seeds": seeds, "transactions": tally.transactions(), "operations": operations, "tally": tally,
            "anomalies": anomalies,
        });
    }
    json!({
        "seeds": found.seeds, "failed": found.failures.len(), "vacuous": found.vacuous(), "seconds": seconds,
        "by_isolation": by_isolation, "failures": found.failures,
    })
}
