//! `stormglass bench`: load on real nodes, from clients that each have one operation in flight. With `--data`, `embedded` runs the load on
//! a directory instead.
//!
//! ```text
//!   --acked FILE     sent<TAB>key<TAB>value      noted before each write is sent
//!                    acked<TAB>key<TAB>value     noted when it was acknowledged       (on a directory: see `ack_log`)
//!   --verify FILE    every acked key has its value; no key is there that was never sent
//! ```

mod ack_log;
pub(crate) mod arguments;
mod embedded;
mod ledger;
mod line_file;
mod recorder;
mod report;
mod store;
mod verify;
mod workload;
pub(crate) use workload::Workload;

use std::io::IsTerminal;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use engine::world::real::{RealClock, RealWorld};
use engine::world::{Clock, Instant, Rng, World};
use hdrhistogram::Histogram;
use ledger::Ledger;
use recorder::{Event, Kind, Recorder};
use serde_json::json;
use store::Store;
use stormglass_node::client::requester::{Pool, Requester, Routing};
use stormglass_node::world::{ClusterWorld, Network, NodeId};

use self::arguments::Bench;
use crate::arguments::usual_node;
use crate::connection::dial;
use crate::error::Failed;
use crate::output::print;

/// The default operation count against nodes.
const OPERATIONS: u64 = 10_000;

/// Latencies above an hour count as an hour.
const HOUR_MICROS: u64 = 3_600_000_000;

/// What all clients share.
struct Shared {
    arguments: BenchPlan,
    next: AtomicU64,
    ledger: Option<Ledger>,
    recorder: Option<Recorder>,
    progress: indicatif::ProgressBar,
}

struct BenchPlan {
    run: u64,
    operations: u64,
    /// No operation starts after this time.
    until: Option<Instant>,
    /// Operations per second; `None` for as many as possible.
    rate: Option<u64>,
    keys: u64,
    reads_percent: u64,
    value_bytes: usize,
    store: Store,
}

/// One client's results.
struct Tally {
    latency_micros: Histogram<u64>,
    ok: u64,
    not_applied: u64,
    unknown: u64,
    /// Why one of the operations failed.
    failure: Option<String>,
}

pub(crate) async fn bench(bench: &Bench, json: bool) -> Result<ExitCode, Failed> {
    if let Some(data) = &bench.embedded.data {
        return embedded::bench(data, bench, json).await;
    }
    if let Some(file) = &bench.verify {
        return verify::verify(file, bench, json).await;
    }
    if bench.reads > 0 && bench.keys == 0 {
        return Err(Failed::usage("--reads needs --keys: otherwise every write has a new key and no key is read"));
    }
    if bench.acked.is_some() && bench.keys > 0 {
        return Err(Failed::usage("--acked on nodes needs --keys 0: an overwritten key has more than one valid value"));
    }
    if bench.clients == 0 {
        return Err(Failed::usage("invalid --clients 0: the minimum is 1"));
    }
    if bench.operations == Some(0) {
        return Err(Failed::usage("invalid --operations 0: the minimum is 1"));
    }
    if bench.acked.is_some() && bench.acked == bench.history {
        return Err(Failed::usage("--acked and --history need different files"));
    }
    let nodes = nodes(bench);
    let clients = connect(bench, &nodes).await?;
    let store = Store::look_up(bench, &nodes[0]).await?;
    let clock = RealClock;
    let operations = match (bench.operations, bench.time) {
        (Some(operations), _) => operations,
        (None, Some(_)) => u64::MAX,
        (None, None) => OPERATIONS,
    };
    let shared = Arc::new(Shared {
        arguments: BenchPlan {
            run: clock.wall().micros,
            operations,
            until: bench.time.map(|time| clock.now() + time),
            rate: bench.rate,
            keys: bench.keys,
            reads_percent: u64::from(bench.reads),
            value_bytes: bench.value_bytes,
            store,
        },
        next: AtomicU64::new(0),
        ledger: bench.acked.as_deref().map(Ledger::create).transpose()?,
        recorder: bench.history.as_deref().map(Recorder::create).transpose()?,
        progress: progress(if operations == u64::MAX { 0 } else { operations }, json),
    });
    let started = clock.now();
    let tasks: Vec<_> = (0..)
        .zip(clients)
        .map(|(session, connected)| {
            let shared = shared.clone();
            tokio::spawn(async move { run_client(session, connected, &shared, started).await })
        })
        .collect();
    let mut total = Tally::new();
    for task in tasks {
        total.add(&task.await.map_err(|error| Failed::environment(format!("a client failed: {error}")))??);
    }
    // The last operation's interval belongs to the run.
    let count = total.ok + total.not_applied + total.unknown;
    let scheduled = bench.rate.map_or(0.0, |rate| count as f64 / rate as f64);
    clock.sleep_until(started + Duration::from_secs_f64(scheduled)).await;
    let seconds = clock.now().saturating_since(started).as_secs_f64();
    shared.progress.finish_and_clear();
    total.show(seconds, json);
    if let Some(rate) = bench.rate.filter(|_| scheduled < 0.9 * seconds) {
        eprintln!("warning: the rate of {rate} per second was missed; lower it, or add clients");
    }
    Ok(if total.ok > 0 { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// The clients, each with the node that it was given.
async fn connect(bench: &Bench, nodes: &[String]) -> Result<Vec<(Requester, NodeId)>, Failed> {
    let mut clients = Vec::new();
    if bench.pool {
        let (world, seed) = dial(&nodes.join(",")).await?;
        let mut others = Vec::new();
        for address in nodes.iter().flat_map(|list| list.split(',')) {
            // One node that answers is enough. Another client asks, because a second connection to the seed would end the first.
            if let Ok((_, node)) = dial(address.trim()).await
                && node != seed
            {
                world.network().know(node, address.trim());
                others.push(node);
            }
        }
        let pool = Pool::new(world, seed, &others, Routing::ByKey);
        clients.extend((0..bench.clients).map(|_| (pool.requester(), seed)));
        return Ok(clients);
    }
    for number in 0..bench.clients {
        let (world, node) = dial(&nodes[number as usize % nodes.len()]).await?;
        clients.push((Requester::new(world, node), node));
    }
    Ok(clients)
}

async fn run_client(
    session: u64,
    (client, node): (Requester, NodeId),
    shared: &Shared,
    started: Instant,
) -> Result<Tally, Failed> {
    let plan = &shared.arguments;
    let mut random = RealWorld::new().rng("bench").fork(&format!("client {session}"));
    let clock = RealClock;
    let mut client = client.in_keyspace(&plan.store.keyspace);
    let mut tally = Tally::new();
    // A Jepsen process is closed after an unknown outcome: the next operation belongs to a new one.
    let mut process = session;
    loop {
        let number = shared.next.fetch_add(1, Ordering::Relaxed);
        let due = plan.rate.map(|rate| started + Duration::from_secs_f64(number as f64 / rate as f64));
        if number >= plan.operations || plan.until.is_some_and(|until| due.max(Some(clock.now())) >= Some(until)) {
            return Ok(tally);
        }
        // A timer may end a millisecond late, which is no latency of the node.
        let overdue = due.filter(|due| *due <= clock.now());
        if let Some(due) = due {
            clock.sleep_until(due).await;
        }
        let read = plan.reads_percent > 0 && random.chance(plan.reads_percent, 100);
        let key = match plan.keys {
            0 => format!("bench-{}-{number:010}", plan.run),
            // A checker assumes that every key starts without a value.
            keys if shared.recorder.is_some() => format!("bench-{}-{:010}", plan.run, random.below(keys)),
            keys => format!("bench-{:010}", random.below(keys)),
        };
        let kind = if read { Kind::Read } else { Kind::Write };
        let value = (!read).then(|| value(plan, number, &mut random));
        if let (Some(ledger), Some(value)) = (&shared.ledger, &value) {
            ledger.sent(&key, value)?;
        }
        let event = Event { process, kind, key: key.clone(), node, level: plan.store.level };
        let begun = clock.now();
        if let Some(recorder) = &shared.recorder {
            recorder.invoked(&event, value.as_deref(), begun.saturating_since(started))?;
        }
        let (result, seen) = match &value {
            None => plan
                .store
                .get(&mut client, &key)
                .await
                .map_or_else(|failure| (Err(failure), None), |seen| (Ok(()), seen)),
            Some(value) => (plan.store.put(&mut client, &key, value).await, None),
        };
        let ended = clock.now();
        if let Some(recorder) = &shared.recorder {
            let value = if read { seen.as_deref() } else { value.as_deref() };
            recorder.completed(&event, value, &result, ended.saturating_since(started))?;
        }
        if let Err(failure) = &result {
            tally.failure.get_or_insert_with(|| failure.message.clone());
        }
        match &result {
            Ok(()) => {
                tally.ok += 1;
                if let (Some(ledger), Some(value)) = (&shared.ledger, &value) {
                    ledger.acked(&key, value)?;
                }
            }
            Err(failure) if failure.is_unknown() => {
                tally.unknown += 1;
                process += 1_000_000;
            }
            Err(_) => tally.not_applied += 1,
        }
        let micros = u64::try_from(ended.saturating_since(overdue.unwrap_or(begun)).as_micros()).unwrap_or(u64::MAX);
        tally.latency_micros.saturating_record(micros.max(1));
        shared.progress.inc(1);
    }
}

/// A unique value, padded to the requested length with random letters, which the engine's LZ4 cannot compress.
fn value(plan: &BenchPlan, number: u64, random: &mut Rng) -> String {
    let mut value = format!("v{}-{number}-", plan.run);
    let missing = plan.value_bytes.saturating_sub(value.len());
    let words = std::iter::repeat_with(|| random.next_u64());
    value.extend(words.flat_map(u64::to_le_bytes).take(missing).map(|byte| char::from(b'A' + byte % 26)));
    value
}

/// A progress bar, shown only on a terminal.
fn progress(operations: u64, json: bool) -> indicatif::ProgressBar {
    if json || !std::io::stderr().is_terminal() {
        indicatif::ProgressBar::hidden()
    } else {
        indicatif::ProgressBar::new(operations)
    }
}

impl Tally {
    fn new() -> Self {
        let latency_micros =
            Histogram::new_with_max(HOUR_MICROS, 3).expect("three significant digits is a valid precision");
        Self { latency_micros, ok: 0, not_applied: 0, unknown: 0, failure: None }
    }

    fn add(&mut self, other: &Self) {
        self.latency_micros += &other.latency_micros;
        self.ok += other.ok;
        self.not_applied += other.not_applied;
        self.unknown += other.unknown;
        self.failure = self.failure.take().or_else(|| other.failure.clone());
    }

    fn show(&self, seconds: f64, json: bool) {
        let at = |quantile: f64| self.latency_micros.value_at_quantile(quantile);
        let operations = self.ok + self.not_applied + self.unknown;
        let rate = operations as f64 / seconds.max(f64::EPSILON);
        if json {
            let facts = json!({
                "operations": operations, "ok": self.ok, "not_applied": self.not_applied, "unknown": self.unknown,
                "seconds": seconds, "operations_per_second": rate, "failure": self.failure,
                "latency_micros": { "p50": at(0.5), "p90": at(0.9), "p99": at(0.99), "p999": at(0.999), "max": self.latency_micros.max() },
            });
            return print(&facts.to_string());
        }
        let ms = |micros: u64| format!("{:.2} ms", micros as f64 / 1_000.0);
        print(&format!("{operations} operations in {seconds:.2} s: {rate:.0} per second"));
        print(&format!("ok {}, not applied {}, unknown {}", self.ok, self.not_applied, self.unknown));
        let failure =
            self.failure.iter().flat_map(|failure| crate::output::wrapped(&format!("one failure: {failure}")));
        failure.for_each(|line| print(&line));
        print(&format!(
            "latency p50 {}  p90 {}  p99 {}  p99.9 {}  max {}",
            ms(at(0.5)),
            ms(at(0.9)),
            ms(at(0.99)),
            ms(at(0.999)),
            ms(self.latency_micros.max())
        ));
    }
}

/// The nodes that the clients are spread over.
fn nodes(bench: &Bench) -> Vec<String> {
    if bench.node.is_empty() { vec![usual_node()] } else { bench.node.clone() }
}
