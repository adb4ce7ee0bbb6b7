//! `stormglass bench`: load on real nodes, from clients that each have one operation in flight. With `--data`, `embedded` runs the load on
//! a directory instead.
//!
//! ```text
//!   --acked FILE     sent<TAB>key<TAB>value      noted before each write is sent
//!                    acked<TAB>key<TAB>value     noted when it was acknowledged       (on a directory: see `workload::Notes`)
//!   --verify FILE    every acked key has its value; no key is there that was never sent
//! ```

pub(crate) mod arguments;
mod embedded;
mod ledger;
mod line_file;
mod recorder;
mod report;
mod store;
mod verify;

use std::io::IsTerminal;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use engine::world::real::{RealClock, RealWorld};
use engine::world::{Clock, Rng, World};
use ledger::Ledger;
use recorder::{Event, Kind, Recorder};
use serde_json::json;
use store::Store;
use stormglass_node::client::requester::{Pool, Requester, Routing};
use stormglass_node::world::{ClusterWorld, Network, NodeId};
use stormglass_server::workload::pad_with_letters;

use self::arguments::Bench;
use crate::arguments::usual_node;
use crate::connection::dial;
use crate::error::Failed;
use crate::load::{Load, Plan, Tally, Turns};
use crate::output::print;

/// The default operation count against nodes.
const OPERATIONS: u64 = 10_000;

/// What all clients share.
struct Shared {
    arguments: BenchPlan,
    ledger: Option<Ledger>,
    recorder: Option<Recorder>,
}

struct BenchPlan {
    run: u64,
    keys: u64,
    reads_percent: u64,
    value_bytes: usize,
    store: Store,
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
            keys: bench.keys,
            reads_percent: u64::from(bench.reads),
            value_bytes: bench.value_bytes,
            store,
        },
        ledger: bench.acked.as_deref().map(Ledger::create).transpose()?,
        recorder: bench.history.as_deref().map(Recorder::create).transpose()?,
    });
    let started = clock.now();
    let progress = progress(if operations == u64::MAX { 0 } else { operations }, json);
    let plan = Plan { operations, time: bench.time, rate: bench.rate, progress };
    let mut load = Load::start(plan, (0..).zip(clients), |(session, (client, node)), turns| {
        run_client(session, client, node, shared.clone(), turns)
    });
    load.join().await?;
    let total = load.take_tally();
    // The last operation's interval belongs to the run.
    let count = total.operations();
    let scheduled = bench.rate.map_or(0.0, |rate| count as f64 / rate as f64);
    clock.sleep_until(started + Duration::from_secs_f64(scheduled)).await;
    let seconds = clock.now().saturating_since(started).as_secs_f64();
    show(&total, seconds, json);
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
    client: Requester,
    node: NodeId,
    shared: Arc<Shared>,
    turns: Arc<Turns>,
) -> Result<(), Failed> {
    let plan = &shared.arguments;
    let mut random = RealWorld::new().rng("bench").fork(&format!("client {session}"));
    let mut client = client.in_keyspace(&plan.store.keyspace);
    // A Jepsen process is closed after an unknown outcome: the next operation belongs to a new one.
    let mut process = session;
    while let Some(turn) = turns.next().await {
        let number = turn.number;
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
        if let Some(recorder) = &shared.recorder {
            recorder.invoked(&event, value.as_deref(), turns.elapsed())?;
        }
        let (result, seen) = match &value {
            None => plan
                .store
                .get(&mut client, &key)
                .await
                .map_or_else(|failure| (Err(failure), None), |seen| (Ok(()), seen)),
            Some(value) => (plan.store.put(&mut client, &key, value).await, None),
        };
        if let Some(recorder) = &shared.recorder {
            let value = if read { seen.as_deref() } else { value.as_deref() };
            recorder.completed(&event, value, &result, turns.elapsed())?;
        }
        turns.end(turn, &result).await;
        if let (Ok(()), Some(ledger), Some(value)) = (&result, &shared.ledger, &value) {
            ledger.acked(&key, value)?;
        }
        if result.is_err_and(|error| error.is_unknown()) {
            process += 1_000_000;
        }
    }
    Ok(())
}

/// A unique value, padded to the requested length.
fn value(plan: &BenchPlan, number: u64, random: &mut Rng) -> String {
    let mut value = format!("v{}-{number}-", plan.run);
    pad_with_letters(&mut value, plan.value_bytes, random);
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

fn show(tally: &Tally, seconds: f64, json: bool) {
    let at = |quantile: f64| tally.latency_micros.value_at_quantile(quantile);
    let operations = tally.operations();
    let rate = operations as f64 / seconds.max(f64::EPSILON);
    if json {
        let facts = json!({
            "operations": operations, "ok": tally.ok, "not_applied": tally.not_applied, "unknown": tally.unknown,
            "seconds": seconds, "operations_per_second": rate, "failure": tally.failure,
            "latency_micros": { "p50": at(0.5), "p90": at(0.9), "p99": at(0.99), "p999": at(0.999), "max": tally.latency_micros.max() },
        });
        return print(&facts.to_string());
    }
    let ms = |micros: u64| format!("{:.2} ms", micros as f64 / 1_000.0);
    print(&format!("{operations} operations in {seconds:.2} s: {rate:.0} per second"));
    print(&format!("ok {}, not applied {}, unknown {}", tally.ok, tally.not_applied, tally.unknown));
    let failure = tally.failure.iter().flat_map(|failure| crate::output::wrapped(&format!("one failure: {failure}")));
    failure.for_each(|line| print(&line));
    print(&format!(
        "latency p50 {}  p90 {}  p99 {}  p99.9 {}  max {}",
        ms(at(0.5)),
        ms(at(0.9)),
        ms(at(0.99)),
        ms(at(0.999)),
        ms(tally.latency_micros.max())
    ));
}

/// The nodes that the clients are spread over.
fn nodes(bench: &Bench) -> Vec<String> {
    if bench.node.is_empty() { vec![usual_node()] } else { bench.node.clone() }
}
