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
use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use engine::world::Rng;
use parking_lot::Mutex;
use stormglass_node::coordinator::Level;
use stormglass_node::metadata::{Balance, Command, Metadata, Request};
use stormglass_node::world::NodeId;
use stormglass_server::members::members;

use super::fill::{CLIENTS, fill, key};
use super::measure::progress;
use super::nodes::{ANSWER, Nodes, PATIENCE, wait_for};
use super::table::{Cell, Column, Table, grouped};
use super::{Common, Workplace};
use crate::connection::connect;
use crate::error::Failed;
use crate::load::{Load, Plan, Tally, Turns};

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
}

impl Shared {
    fn address(&self, turn: usize) -> String {
        let asked = self.asked.lock();
        self.addresses[&asked[turn % asked.len()]].clone()
    }
}

pub(super) async fn run(arguments: &Movement, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let mut nodes = Nodes::start(8, &workplace.path)?;
    let addresses = nodes.addresses.clone();
    nodes.found(5, Some(3), 256).await?;
    let first: Vec<NodeId> = (1..=5).map(NodeId).collect();
    let shared = Arc::new(Shared { addresses: addresses.clone(), asked: Mutex::new(first) });
    let filled: Vec<String> = (1..=5).map(|node| addresses[&NodeId(node)].clone()).collect();
    fill(arguments.keys, arguments.value_bytes, &filled, json).await?;
    let mut load = Load::start(Plan::default(), 0..arguments.clients, |client, turns| {
        write(client, arguments.value_bytes, arguments.common.seed, shared.clone(), turns)
    });
    let table = Table::new("Nodes join, leave and die under client load.", COLUMNS, json);
    load.halve_rate().await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    load.take_tally();
    tokio::time::sleep(Duration::from_secs(3)).await;
    tell(&table, "nothing moves", 3.0, (0, 0), &load.take_tally());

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
        load.take_tally();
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
        tell(&table, phase, started.elapsed().as_secs_f64(), moved, &load.take_tally());
        if let Some(node) = leaves {
            change(Command::RemoveNode { node: NodeId(node) }).await?;
        }
        shared.asked.lock().extend(joins.iter().map(|node| NodeId(*node)));
    }
    load.stop();
    let mut missing: u64 = load.join().await?.into_iter().sum();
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

fn tell(table: &Table, phase: &str, seconds: f64, (copied, least): (u64, u64), tally: &Tally) {
    table.row(&[
        Cell::text(phase),
        Cell::number(seconds, 1),
        Cell::count(copied),
        Cell::count(least),
        Cell::count(tally.operations()),
        Cell::percent(tally.ok as f64 / tally.operations().max(1) as f64, 2),
        Cell::number(tally.millis(0.5), 1),
        Cell::number(tally.millis(0.99), 1),
    ]);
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
    let plan = Plan { operations: arguments.keys, progress: progress("read", arguments.keys, json), ..Plan::default() };
    let mut load =
        Load::start(plan, (0..CLIENTS as usize).map(|reader| shared.address(reader)), |address, turns| async move {
            let client = connect(&address).await?;
            let mut missing = 0;
            while let Some(turn) = turns.next().await {
                let read = client.entry(key(turn.number)).level(Level::Quorum).timeout(PATIENCE).await;
                turns.end(turn, &read).await;
                missing += u64::from(read?.values.is_empty());
            }
            Ok(missing)
        });
    Ok(load.join().await?.into_iter().sum())
}

/// Writes and reads back this client's keys through any node that responds. Returns how many reads missed an acknowledged write.
async fn write(
    client: u64,
    value_bytes: u64,
    seed: u64,
    shared: Arc<Shared>,
    turns: Arc<Turns>,
) -> Result<u64, Failed> {
    let mut rng = Rng::from_seed(seed).fork(&format!("client {client}"));
    let mut acknowledged = BTreeMap::new();
    let mut sent = 0_u64;
    let mut turn = client as usize;
    let padding = "v".repeat(value_bytes as usize);
    let own = |number: u64| Bytes::from(format!("own{client:04}/{number:03}"));
    let mut missing = 0;
    while !turns.is_stopped() {
        turn += 1;
        let Ok(connection) = connect(&shared.address(turn)).await else { continue };
        while let Some(operation) = turns.next().await {
            let number = rng.below(100);
            let result = if rng.chance(1, 2) {
                connection.entry(own(number)).level(Level::Quorum).timeout(ANSWER).await.map(|read| {
                    let found = read.value().and_then(|value| counter(value));
                    missing += u64::from(found.unwrap_or(0) < acknowledged.get(&number).copied().unwrap_or(0));
                })
            } else {
                sent += 1;
                let value = format!("{sent} {padding}");
                connection.put(own(number), value).level(Level::Quorum).timeout(ANSWER).await.map(|_| {
                    acknowledged.insert(number, sent);
                })
            };
            turns.end(operation, &result).await;
            if result.is_err() {
                break;
            }
        }
    }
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
    Ok(missing)
}

fn counter(value: &[u8]) -> Option<u64> {
    std::str::from_utf8(value).ok()?.split(' ').next()?.parse().ok()
}
