//! `experiment movement`: nodes join, leave and die under load, and no acknowledged write is lost.
//!
//! ```text
//!   five processes, full of keys     clients at half their peak rate, each writing and reading back its own keys
//!   two join ─▶ one is drained ─▶ one is killed and replaced        duration, data copied and client latency of each phase
//!   finally   every key is read at quorum; each node's data is compared with its fair share
//! ```

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use engine::world::Rng;
use parking_lot::Mutex;
use stormglass_node::coordinator::Level;
use stormglass_node::metadata::{Balance, Command, Metadata, Request};
use stormglass_node::world::NodeId;
use stormglass_server::members::members;

use super::load::{CLIENTS, fill, key};
use super::measure::progress;
use super::nodes::{ANSWER, Nodes, PATIENCE, wait_for};
use super::table::{Cell, Column, Table, grouped};
use super::{Common, Workplace};
use crate::connection::connect;
use crate::error::Failed;

#[derive(Debug, Args)]
#[command(
    after_help = "Five nodes are loaded. Then two join, one is drained, and one is killed and replaced, while clients read and write at \
    half their peak rate. `copied` counts partition replicas, and `least` is the minimum that any plan must copy.\n\n\
    Claim: no acknowledged write is lost, at most 10% more than the minimum is copied, and every node ends within 10% of \
    its share.\n\n\
    Example:\n  \
    stormglass experiment movement --keys 50000"
)]
pub(crate) struct Movement {
    /// Number of keys loaded before data moves.
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(100..=100_000_000))]
    keys: u64,
    /// Value size.
    #[arg(long, value_name = "BYTES", default_value_t = 200, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    value_bytes: u64,
    /// Number of clients running while data moves.
    #[arg(long, value_name = "N", default_value_t = 32, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    clients: u64,
    #[command(flatten)]
    common: Common,
}

const COLUMNS: &[Column] = &[
    ("phase", "phase", 22),
    ("seconds", "seconds", 8),
    ("copied", "copied", 7),
    ("least", "least", 6),
    ("requests", "requests", 9),
    ("succeeded", "succeeded", 10),
    ("p50_ms", "p50/ms", 7),
    ("p99_ms", "p99/ms", 7),
];

/// State shared with the clients.
struct Shared {
    addresses: BTreeMap<NodeId, String>,
    /// The current members, which clients send requests to.
    asked: Mutex<Vec<NodeId>>,
    is_over: AtomicBool,
    /// The pause between one client's requests, in microseconds.
    pause_micros: AtomicU64,
    seen: Mutex<ClientResults>,
}

/// Client results since the last report.
#[derive(Default)]
struct ClientResults {
    requests: u64,
    succeeded: u64,
    /// Latencies of successful requests, in microseconds.
    took: Vec<u64>,
    /// Reads that missed an acknowledged write.
    missing: u64,
}

impl Shared {
    fn address(&self, turn: usize) -> String {
        let asked = self.asked.lock();
        self.addresses[&asked[turn % asked.len()]].clone()
    }

    fn seen(&self) -> ClientResults {
        std::mem::take(&mut *self.seen.lock())
    }
}

pub(super) async fn run(arguments: &Movement, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let mut nodes = Nodes::start(8, &workplace.path)?;
    let addresses = nodes.addresses.clone();
    nodes.found(5, Some(3), 256).await?;
    let first: Vec<NodeId> = (1..=5).map(NodeId).collect();
    let shared = Arc::new(Shared {
        addresses: addresses.clone(),
        asked: Mutex::new(first),
        is_over: AtomicBool::new(false),
        pause_micros: AtomicU64::new(0),
        seen: Mutex::default(),
    });
    let filled: Vec<String> = (1..=5).map(|node| addresses[&NodeId(node)].clone()).collect();
    fill(arguments.keys, arguments.value_bytes, &filled, json).await?;
    let writers: Vec<_> = (0..arguments.clients)
        .map(|client| tokio::spawn(write(client, arguments.value_bytes, arguments.common.seed, shared.clone())))
        .collect();
    let table = Table::new("Nodes join, leave and die under client load.", COLUMNS, json);
    // Measure the peak rate; clients then run at half of it.
    tokio::time::sleep(Duration::from_secs(1)).await;
    drop(shared.seen());
    tokio::time::sleep(Duration::from_secs(3)).await;
    let most = shared.seen().succeeded.max(1) / 3;
    shared.pause_micros.store(arguments.clients * 2_000_000 / most.max(1), Ordering::Release);
    let mut missing = 0;
    tokio::time::sleep(Duration::from_secs(1)).await;
    drop(shared.seen());
    tokio::time::sleep(Duration::from_secs(3)).await;
    missing += tell(&table, "nothing moves", 3.0, (0, 0), shared.seen());

    let group = addresses[&NodeId(1)].clone();
    let change = async |command: Command| -> Result<(), Failed> {
        Ok(connect(&group).await?.admin().timeout(PATIENCE).metadata(Request::Change(command)).await.map(drop)?)
    };
    let topology = async || Ok::<_, Failed>(connect(&group).await?.admin().timeout(ANSWER).topology(false).await?);
    let evenly = Command::Balance(Balance { evenly: true, is_paused: false });
    let mut copied = (0, 0);
    for (phase, joins, leaves) in
        [("n6 and n7 join", &[6, 7][..], None), ("n2 is drained", &[], Some(2)), ("n3 dies, n8 for it", &[8], Some(3))]
    {
        // A drain begins to move data at once.
        let before = topology().await?;
        if leaves == Some(3) {
            nodes.kill(NodeId(3));
        }
        for node in joins.iter().map(|node| NodeId(*node)) {
            change(Command::AddNode { node, address: addresses[&node].clone() }).await?;
            wait_for("the new node to join", async || {
                let members = self::members(&connect(&group).await.ok()?, ANSWER).await.ok()?;
                members.get(&node).filter(|member| member.disk != 0).map(drop)
            })
            .await?;
        }
        if let Some(node) = leaves {
            change(Command::DrainNode { node: NodeId(node) }).await?;
            shared.asked.lock().retain(|asked| *asked != NodeId(node));
        }
        let started = Instant::now();
        drop(shared.seen());
        change(evenly.clone()).await?;
        while topology().await?.balance().evenly {
            if started.elapsed() > PATIENCE * 10 {
                return Err(Failed::check(format!("{phase}: data still moves after {:?}", started.elapsed())));
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        // A topology's placement is read before its balance, so the last one may lack the last step.
        let after = topology().await?;
        let moved = (arrived(&before, &after), least(&before, &after));
        copied = (copied.0 + moved.0, copied.1 + moved.1);
        missing += tell(&table, phase, started.elapsed().as_secs_f64(), moved, shared.seen());
        if let Some(node) = leaves {
            change(Command::RemoveNode { node: NodeId(node) }).await?;
        }
        shared.asked.lock().extend(joins.iter().map(|node| NodeId(*node)));
    }
    shared.is_over.store(true, Ordering::Release);
    for writer in writers {
        missing += writer.await.map_err(|error| Failed::environment(format!("a client failed: {error}")))?;
    }
    missing += count_missing(arguments, &shared, json).await?;
    let placement = topology().await?;
    let held: Vec<usize> = placement.planned(Balance::default()).nodes.values().map(|node| node.held).collect();
    let share = held.iter().sum::<usize>() as f64 / held.len() as f64;
    let off = held.iter().map(|held| (*held as f64 / share - 1.0).abs()).fold(0.0, f64::max);
    let holds = missing == 0 && off <= 0.1 && copied.0 as f64 <= 1.1 * copied.1 as f64;
    let text = format!(
        "{} of {} keys. {} replicas were copied, against a minimum of {}; every node holds its share to within {:.0}%.",
        if missing == 0 {
            "No acknowledged write is missing".to_string()
        } else {
            format!("{missing} reads MISSED something")
        },
        grouped(arguments.keys),
        grouped(copied.0),
        grouped(copied.1),
        (off * 100.0).ceil(),
    );
    Ok(table.conclude(holds, &text))
}

/// Prints a row; returns how many reads missed something.
fn tell(table: &Table, phase: &str, seconds: f64, (copied, least): (u64, u64), mut seen: ClientResults) -> u64 {
    seen.took.sort_unstable();
    let at = |percent: usize| seen.took.get(seen.took.len().saturating_sub(1) * percent / 100).copied().unwrap_or(0);
    table.row(&[
        Cell::text(phase),
        Cell::number(seconds, 1),
        Cell::count(copied),
        Cell::count(least),
        Cell::count(seen.requests),
        Cell::percent(seen.succeeded as f64 / seen.requests.max(1) as f64, 2),
        Cell::number(at(50) as f64 / 1_000.0, 1),
        Cell::number(at(99) as f64 / 1_000.0, 1),
    ]);
    seen.missing
}

/// Replicas that a node holds now, and did not before.
fn arrived(before: &Metadata, after: &Metadata) -> u64 {
    let (Some(before), Some(after)) = (before.placement(), after.placement()) else { return 0 };
    let new = |partition| {
        let had = before.replicas(partition);
        after.replicas(partition).iter().filter(|node| !had.contains(node)).count() as u64
    };
    after.all().map(new).sum()
}

/// The minimum number of replicas that any plan must copy to give these nodes their shares.
fn least(before: &Metadata, after: &Metadata) -> u64 {
    let (Some(before), Some(after)) = (before.placement(), after.placement()) else { return 0 };
    let share = (after.partitions() as usize * after.replication()) as f64 / after.members().len() as f64;
    let lacks = |node: &NodeId| (share - before.held_by(*node).count() as f64).max(0.0);
    after.members().iter().map(lacks).sum::<f64>().round() as u64
}

/// Reads all keys at a quorum; returns how many have no value.
async fn count_missing(arguments: &Movement, shared: &Arc<Shared>, json: bool) -> Result<u64, Failed> {
    let bar = progress("read", arguments.keys, json);
    let keys = arguments.keys;
    let readers = (0..CLIENTS).map(|reader| {
        let shared = shared.clone();
        let bar = bar.clone();
        tokio::spawn(async move {
            let client = connect(&shared.address(reader as usize)).await?;
            let mut missing = 0;
            for number in (reader..keys).step_by(CLIENTS as usize) {
                let read = client.entry(key(number)).level(Level::Quorum).timeout(PATIENCE).await?;
                missing += u64::from(read.values.is_empty());
                bar.inc(1);
            }
            Ok::<_, Failed>(missing)
        })
    });
    let mut missing = 0;
    for reader in readers.collect::<Vec<_>>() {
        missing += reader.await.map_err(|error| Failed::environment(format!("a client failed: {error}")))??;
    }
    bar.finish_and_clear();
    Ok(missing)
}

/// Writes and reads back this client's keys through any node that responds. Returns how many are missing at the end.
async fn write(client: u64, value_bytes: u64, seed: u64, shared: Arc<Shared>) -> u64 {
    let mut rng = Rng::from_seed(seed).fork(&format!("client {client}"));
    let mut acknowledged = BTreeMap::new();
    let mut sent = 0_u64;
    let mut turn = client as usize;
    let padding = "v".repeat(value_bytes as usize);
    let own = |number: u64| Bytes::from(format!("own{client:04}/{number:03}"));
    while !shared.is_over.load(Ordering::Acquire) {
        turn += 1;
        let Ok(connection) = connect(&shared.address(turn)).await else { continue };
        while !shared.is_over.load(Ordering::Acquire) {
            let started = Instant::now();
            let number = rng.below(100);
            let is_read = rng.chance(1, 2);
            let mut missing = 0;
            let succeeded = if is_read {
                let read = connection.entry(own(number)).level(Level::Quorum).timeout(ANSWER).await;
                let found = read.as_ref().ok().and_then(|read| read.value()).and_then(|value| counter(value));
                missing =
                    u64::from(read.is_ok() && found.unwrap_or(0) < acknowledged.get(&number).copied().unwrap_or(0));
                read.is_ok()
            } else {
                sent += 1;
                let value = format!("{sent} {padding}");
                let written = connection.put(own(number), value).level(Level::Quorum).timeout(ANSWER).await.is_ok();
                if written {
                    acknowledged.insert(number, sent);
                }
                written
            };
            let took = started.elapsed();
            {
                let mut seen = shared.seen.lock();
                seen.requests += 1;
                seen.missing += missing;
                if succeeded {
                    seen.succeeded += 1;
                    seen.took.push(took.as_micros() as u64);
                }
            }
            if !succeeded {
                break;
            }
            let pause = Duration::from_micros(shared.pause_micros.load(Ordering::Acquire));
            tokio::time::sleep(pause.saturating_sub(took)).await;
        }
    }
    let mut missing = 0;
    for (number, last) in acknowledged {
        let mut found = None;
        let until = Instant::now() + PATIENCE;
        while found.is_none() && Instant::now() < until {
            turn += 1;
            let Ok(connection) = connect(&shared.address(turn)).await else { continue };
            found = connection.entry(own(number)).level(Level::Quorum).timeout(ANSWER).await.ok();
        }
        let value = found.and_then(|read| read.value().cloned());
        missing += u64::from(value.as_deref().and_then(counter).unwrap_or(0) < last);
    }
    missing
}

fn counter(value: &[u8]) -> Option<u64> {
    std::str::from_utf8(value).ok()?.split(' ').next()?.parse().ok()
}
