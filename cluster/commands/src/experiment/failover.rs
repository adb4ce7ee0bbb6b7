//! `experiment failover`: repeatedly kills the metadata leader during a stream of changes.
//!
//! ```text
//!   five processes on loopback, initialized like any cluster
//!   writers   set w0 1, 2, 3 ...   set w1 1, 2, 3 ...        each change waits for its response
//!   killer    find the leader ─▶ kill -9 ─▶ the next committed change ─▶ restart ─▶ a new epoch ─▶ repeat
//!   finally   every setting is at least its last acknowledged value; all nodes report one placement per epoch
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Instant;

use clap::Args;
use stormglass_node::client::Client;
use stormglass_node::metadata::{Answer, Command, Plan, Request};
use stormglass_node::world::NodeId;

use super::measure::progress;
use super::nodes::{ANSWER, Nodes, leader, wait_for};
use super::table::{Cell, Column, Table, grouped};
use super::{Common, Workplace};
use crate::connection::connect;
use crate::error::Failed;
use crate::load::{self, Load, Turns};

#[derive(Debug, Args)]
#[command(
    after_help = "Membership, placement and settings are decided by a Raft group. When its leader dies, the other voters time out and \
    elect a new one. Every acknowledged change is in the log of any node that can win.\n\n\
    The nodes are real processes, killed with SIGKILL, and every change is synced before it is acknowledged. `gap` is the \
    time from the kill to the next committed change; the election timeout is 1 to 2 seconds.\n\n\
    Claim: the cluster recovers from every kill, no acknowledged change is lost, and nodes at the same epoch report the \
    same placement.\n\n\
    Example:\n  \
    stormglass experiment failover --nodes 3 --kills 5"
)]
pub(crate) struct Failover {
    /// Number of nodes.
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u16).range(3..=9))]
    nodes: u16,
    /// Number of leaders to kill in turn.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=10_000))]
    kills: u64,
    /// Number of clients, each with one change in flight.
    #[arg(long, value_name = "N", default_value_t = 4, value_parser = clap::value_parser!(u64).range(1..=256))]
    writers: u64,
    #[command(flatten)]
    common: Common,
}

const COLUMNS: &[Column] = &[
    ("kill", "kill", 4),
    ("killed", "killed", 7),
    ("leader", "new/leader", 7),
    ("term", "term", 5),
    ("epoch", "epoch", 6),
    ("gap_ms", "gap/ms", 7),
    ("changes", "changes", 9),
];

/// A writer's last acknowledged and last sent values.
struct Written {
    acknowledged: u64,
    sent: u64,
}

pub(super) async fn run(arguments: &Failover, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let mut nodes = Nodes::start(arguments.nodes, &workplace.path)?;
    let addresses = nodes.addresses.clone();
    nodes.found(arguments.nodes, None, 64).await?;
    let mut load = Load::start(load::Plan::default(), 0..arguments.writers, |writer, turns| {
        write(writer, addresses.clone(), turns)
    });
    let bar = progress("kill", arguments.kills, json);
    let table = Table::new("Leaders are killed while clients change settings.", COLUMNS, json);
    let mut gaps = Vec::new();
    let mut plans = BTreeMap::new();
    for kill in 1..=arguments.kills {
        let (leader, _) = wait_for("a leader", async || leader(&addresses).await).await?;
        nodes.kill(leader);
        let killed_at = Instant::now();
        let before = load.tally().ok;
        // Changes in flight at the kill may still complete. With two more per writer, at least one started after it.
        let enough = before + 2 * arguments.writers;
        wait_for("the next change", async || (load.tally().ok >= enough).then_some(())).await?;
        let gap = killed_at.elapsed();
        nodes.begin(leader, &workplace.path)?;
        let (next, term) = wait_for("a leader", async || leader_but(&addresses, leader).await).await?;
        let epoch = wait_for("a new epoch", async || new_epoch(&addresses, leader).await).await?;
        wait_for("a node that answers", async || connect(&addresses[&leader]).await.ok()).await?;
        look_at_plans(&addresses, &mut plans).await;
        gaps.push(gap.as_millis() as u64);
        bar.inc(1);
        let changes = load.tally().ok;
        table.row(&[
            Cell::count(kill),
            Cell::text(leader.to_string()),
            Cell::text(next.to_string()),
            Cell::count(term),
            Cell::count(epoch),
            Cell::count(gap.as_millis() as u64),
            Cell::count(changes),
        ]);
    }
    bar.finish_and_clear();
    load.stop();
    let mut lost = 0;
    for (writer, written) in load.join().await?.into_iter().enumerate() {
        let name = format!("w{writer}");
        let value = wait_for("the last value", async || setting(&addresses, &name).await).await?;
        lost += u64::from(!(written.acknowledged..=written.sent).contains(&value));
    }
    look_at_plans(&addresses, &mut plans).await;
    let torn = plans.values().filter(|plans: &&BTreeSet<String>| plans.len() > 1).count();
    gaps.sort_unstable();
    let at = |percent: usize| gaps[(gaps.len() - 1) * percent / 100];
    let text = format!(
        "{} leaders were killed, and failover took {} ms at p50, {} ms at p90 and {} ms at worst. Of {} \
         acknowledged changes {}; {} epochs were seen, {}.",
        arguments.kills,
        grouped(at(50)),
        grouped(at(90)),
        grouped(at(100)),
        grouped(load.tally().ok),
        if lost == 0 { "none was lost".to_string() } else { format!("{lost} writers lost their last change") },
        plans.len(),
        if torn == 0 { "each the same on every node".to_string() } else { format!("{torn} not the same everywhere") },
    );
    Ok(table.conclude(lost == 0 && torn == 0, &text))
}

async fn leader_but(addresses: &BTreeMap<NodeId, String>, killed: NodeId) -> Option<(NodeId, u64)> {
    leader(addresses).await.filter(|(node, _)| *node != killed)
}

/// Advances the epoch without changing the placement.
async fn new_epoch(addresses: &BTreeMap<NodeId, String>, but: NodeId) -> Option<u64> {
    let (_, address) = addresses.iter().find(|(node, _)| **node != but)?;
    let client = connect(address).await.ok()?;
    let plan = plan(&client, false).await?;
    let after_epoch = plan.epoch;
    let nodes = plan.nodes;
    let replication = plan.replication;
    let place = Request::Change(Command::Place { after_epoch, nodes, replication });
    client.admin().timeout(ANSWER).metadata(place).await.ok().map(|_| after_epoch + 1)
}

async fn plan(client: &Client, stale: bool) -> Option<Plan> {
    let read = Request::Read { prefix: "placement".to_string(), after: String::new(), stale };
    let Ok(Answer::Documents { mut documents, .. }) = client.admin().timeout(ANSWER).metadata(read).await else {
        return None;
    };
    serde_json::from_value(documents.remove("placement")?).ok()
}

/// Records the placement that each node reports for its epoch.
async fn look_at_plans(addresses: &BTreeMap<NodeId, String>, plans: &mut BTreeMap<u64, BTreeSet<String>>) {
    for address in addresses.values() {
        if let Ok(client) = connect(address).await
            && let Some(plan) = plan(&client, true).await
        {
            let text = serde_json::to_string(&plan).expect("a plan is serializable");
            plans.entry(plan.epoch).or_default().insert(text);
        }
    }
}

async fn setting(addresses: &BTreeMap<NodeId, String>, name: &str) -> Option<u64> {
    let client = connect(addresses.values().next()?).await.ok()?;
    let read = Request::Read { prefix: format!("setting/{name}"), after: String::new(), stale: false };
    let Ok(Answer::Documents { mut documents, .. }) = client.admin().timeout(ANSWER).metadata(read).await else {
        return None;
    };
    documents.remove(&format!("setting/{name}"))?["value"].as_str()?.parse().ok()
}

/// Repeatedly changes one setting through any node that responds.
async fn write(writer: u64, addresses: BTreeMap<NodeId, String>, turns: Arc<Turns>) -> Result<Written, Failed> {
    let mut written = Written { acknowledged: 0, sent: 0 };
    let mut turn = writer as usize;
    while !turns.is_stopped() {
        turn += 1;
        let address = addresses.values().nth(turn % addresses.len()).expect("there are nodes");
        let Ok(client) = connect(address).await else { continue };
        while let Some(change) = turns.next().await {
            written.sent += 1;
            let name = format!("w{writer}");
            let value = Some(written.sent.to_string());
            let set = Request::Change(Command::Set { name, value, expected: None });
            let result = client.admin().timeout(ANSWER).metadata(set).await;
            turns.end(change, &result).await;
            if result.is_err() {
                break;
            }
            written.acknowledged = written.sent;
        }
    }
    Ok(written)
}
