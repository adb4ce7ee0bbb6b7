//! `cluster rebalance` and `cluster replace`: planning data movement and following its progress.
//!
//! ```text
//!   rebalance --plan   placement metadata ─▶ replicas that each node gains and loses, and their size
//!   rebalance          the metadata group moves a few partitions at a time ─▶ progress, until every node holds its share
//!   replace n2 n6      add n6 ─▶ drain n2 ─▶ wait until it is empty ─▶ remove n2
//! ```

use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use engine::quantity::format_bytes;
use indicatif::{HumanDuration, ProgressBar, ProgressStyle};
use serde_json::{Value, json};
use stormglass_node::client::Client;
use stormglass_node::metadata::{Balance, Command, Metadata, Planned, Request};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::NodeId;
use stormglass_server::members::members;

use super::arguments::{Rebalance, Replace};
use super::durability::{Ticker, remove};
use super::{added, check_newcomer};
use crate::arguments::Asked;
use crate::connection::{change, commit, connect, print_entry, wait_for};
use crate::error::Failed;
use crate::output::{print, say};

/// Polling interval.
const LOOK: Duration = Duration::from_millis(200);

/// After this long without progress, a rebalance says that it is waiting.
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// How long a newly added node may take to contact the cluster.
const MEETING: Duration = Duration::from_secs(10);

pub(crate) async fn rebalance(rebalance: &Rebalance, json: bool) -> Result<ExitCode, Failed> {
    let Rebalance { plan, pause, stop, detach, asked } = rebalance;
    let client = connect(&asked.address).await?;
    let metadata = client.admin().timeout(asked.timeout).topology(false).await?;
    if *plan {
        let planned = metadata.planned(Balance { evenly: true, is_paused: false });
        return show(&planned, &client, asked, json).await;
    }
    let before = metadata.balance();
    if *pause || *stop {
        let paused = Balance { evenly: before.evenly && !stop, is_paused: true };
        let entry = commit(Command::Balance(paused), asked).await?;
        // Only now, and whatever the placement shows: the leader may have proposed a step just before it applied the pause.
        if *stop
            && let Err(error) = commit(Command::GiveUpMoving, asked).await
            && error.code() != ErrorCode::InvalidState
        {
            return Err(error);
        }
        let summary = if *stop { "stopped the rebalance, and paused data movement" } else { "paused data movement" };
        return Ok(print_entry(summary, entry, json));
    }
    let command = Command::Balance(Balance { evenly: true, is_paused: false });
    if *detach {
        return change(command, asked, json).await;
    }
    client.admin().timeout(asked.timeout).metadata(Request::Change(command)).await?;
    follow(&client, asked, json).await
}

/// Replaces a node, up or down, with a new one that takes over its partitions.
pub(crate) async fn replace(replace: &Replace, json: bool) -> Result<ExitCode, Failed> {
    let Replace { old, new, listens, unchecked, asked } = replace;
    let client = connect(&asked.address).await?;
    let before = members(&client, asked.timeout).await?;
    if !before.contains_key(old) {
        return Err(Failed::new(
            ErrorCode::NotFound,
            format!("{old} is not a member: see `stormglass cluster status`"),
        ));
    }
    // Repeating an interrupted command resumes it.
    if !before.contains_key(new) {
        check_newcomer(&client, *new, listens, *unchecked, asked).await?;
        // The new node joins the old node's zone.
        let add = match before[old].address == *listens {
            true => Command::AddReplacement { node: *new, of: *old },
            // The zone of a host is not the new node's, which gets that of its own.
            false if !stormglass_node::ring::is_zone_name(&before[old].zone) => added(*new, listens, ""),
            false => added(*new, listens, &before[old].zone),
        };
        client.admin().timeout(asked.timeout).metadata(Request::Change(add)).await?;
        say(&format!("added {new}; waiting for it to join"));
        let is_met = wait_for(MEETING, async || {
            members(&client, asked.timeout).await.ok()?.get(new).filter(|member| member.disk != 0).map(drop)
        });
        is_met.await.ok_or_else(|| {
            Failed::environment(format!("{new} has not joined yet; check that it is running, then retry"))
        })?;
    }
    if !before[old].is_draining {
        let owners = client.admin().timeout(asked.timeout).topology(false).await?.plan().map(|plan| plan.nodes.clone());
        if before.contains_key(new) && owners.is_some_and(|owners| owners.contains(new)) {
            say(&format!("stormglass: {new} already holds data, so the cluster loses a node;"));
            say(&format!("to cancel, interrupt and run `stormglass cluster drain {old} --abort`"));
        }
        client.admin().timeout(asked.timeout).metadata(Request::Change(Command::DrainNode { node: *old })).await?;
    }
    let mut ticker = Ticker::new();
    loop {
        let metadata = client.admin().timeout(asked.timeout).topology(false).await?;
        let placement = metadata
            .placement()
            .ok_or_else(|| Failed::new(ErrorCode::NoCluster, "the node is not a member of a cluster yet"))?;
        let held = placement.all().filter(|partition| placement.concerned(*partition).contains(old)).count();
        if held == 0 {
            break;
        }
        if metadata.balance().is_paused && !placement.is_moving() {
            let reason = format!(
                "{old} holds {held} partitions, but data movement is paused; resume it with `stormglass cluster rebalance`"
            );
            return Err(Failed::negative(ErrorCode::InvalidState, reason));
        }
        let filling = filling(&client, asked).await?;
        let line = format!(
            "{old} holds {held} partitions{}",
            if filling.is_empty() { filling } else { format!("; {filling}") }
        );
        ticker.tick(line).await;
    }
    remove(*old, asked).await?;
    print(&if json {
        json!({ "left": old, "joined": new }).to_string()
    } else {
        format!("replaced {old} with {new}; {old} was removed")
    });
    Ok(ExitCode::SUCCESS)
}

/// Data sizes and streaming rate, as reported by the nodes.
#[derive(Default)]
struct Holdings {
    /// Average size of one partition replica.
    bytes: f64,
    rows: f64,
    /// The lowest streaming rate that any node has measured; 0 if none has.
    bytes_per_second: f64,
}

async fn holdings(client: &Client, asked: &Asked) -> Result<Holdings, Failed> {
    let mut bytes = 0.0;
    let mut rows = 0.0;
    let mut held = 0.0;
    let mut slowest = 0.0;
    for member in members(client, asked.timeout).await?.values() {
        let Ok(client) = connect(&member.address).await else { continue };
        let facts: BTreeMap<String, String> =
            client.admin().timeout(asked.timeout).status().await.unwrap_or_default().into_iter().collect();
        let number = |name: &str| facts.get(name).and_then(|value| value.parse::<f64>().ok()).unwrap_or(0.0);
        bytes += number("data_bytes");
        rows += number("data_entries");
        held += number("partitions_held");
        let speed = number("filled_bytes_per_second");
        if speed > 0.0 && (slowest == 0.0 || speed < slowest) {
            slowest = speed;
        }
    }
    Ok(Holdings { bytes: bytes / held.max(1.0), rows: rows / held.max(1.0), bytes_per_second: slowest })
}

async fn show(planned: &Planned, client: &Client, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let Holdings { bytes, rows, bytes_per_second } = holdings(client, asked).await?;
    let copied: usize = planned.nodes.values().map(|node| node.arrive).sum();
    // Nodes stream in parallel, so the one that receives the most determines the duration.
    let most = planned.nodes.values().map(|node| node.arrive).max().unwrap_or(0) as f64 * bytes;
    let seconds = (bytes_per_second > 0.0).then(|| (most / bytes_per_second).ceil() as u64);
    let bytes = (bytes * copied as f64) as u64;
    let rows = (rows * copied as f64) as u64;
    if json {
        let node = |(node, planned): (&NodeId, &stormglass_node::metadata::PlannedNode)| {
            let facts = json!({ "held": planned.held, "arrive": planned.arrive, "leave": planned.leave });
            (node.to_string(), facts)
        };
        let nodes: serde_json::Map<String, Value> = planned.nodes.iter().map(node).collect();
        print(
            &json!({ "partitions": planned.partitions, "replicas": copied, "bytes": bytes, "rows": rows, "seconds": seconds, "nodes": nodes })
                .to_string(),
        );
        return Ok(ExitCode::SUCCESS);
    }
    if copied == 0 {
        print("nothing to move: every node holds its share");
        return Ok(ExitCode::SUCCESS);
    }
    print(&format!("{:<6}{:>10}{:>10}{:>10}{:>10}", "node", "replicas", "incoming", "outgoing", "after"));
    for (node, planned) in &planned.nodes {
        let then = planned.held + planned.arrive - planned.leave;
        let node = node.to_string();
        print(&format!("{node:<6}{:>10}{:>10}{:>10}{then:>10}", planned.held, planned.arrive, planned.leave));
    }
    let partitions = planned.partitions;
    print(&format!(
        "\n{copied} replicas would be copied, about {} in {rows} rows\n{partitions} partitions would change owner",
        format_bytes(bytes)
    ));
    print(&match seconds {
        Some(seconds) => {
            let time = humantime::format_duration(Duration::from_secs(seconds.max(1)));
            format!("about {time}, at the last measured streaming rate")
        }
        None => "no time estimate: no streaming rate has been measured yet".to_string(),
    });
    Ok(ExitCode::SUCCESS)
}

/// Shows progress until the rebalance finishes or is paused.
async fn follow(client: &Client, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let is_shown = !json && std::io::stderr().is_terminal();
    let bar = if is_shown { ProgressBar::new(0) } else { ProgressBar::hidden() };
    bar.set_style(
        ProgressStyle::with_template("{bar:24} {pos}/{len} replicas{prefix}\n{msg}").expect("the template is valid"),
    );
    let mut most = 0;
    let mut last_left = usize::MAX;
    let mut last_progress = Instant::now();
    let mut last_line = Instant::now();
    loop {
        let mut metadata = client.admin().timeout(asked.timeout).topology(false).await?;
        if !is_moving_data(&metadata) {
            // The placement is read before the balance, so it may lack the last step.
            metadata = client.admin().timeout(asked.timeout).topology(false).await?;
        }
        let balance = metadata.balance();
        let planned = metadata.planned(Balance { evenly: true, is_paused: false });
        let left: usize = planned.nodes.values().map(|node| node.arrive).sum();
        most = most.max(left);
        if !is_moving_data(&metadata) {
            bar.finish_and_clear();
            let held: Vec<String> =
                planned.nodes.iter().map(|(node, planned)| format!("{node} {}", planned.held)).collect();
            let ends = if balance.is_paused { "paused" } else { "every node holds its share" };
            print(&if json {
                json!({ "paused": balance.is_paused, "left": left, "moved": most - left }).to_string()
            } else {
                format!("{ends}; replicas: {}", held.join(", "))
            });
            return Ok(if balance.is_paused { ExitCode::from(1) } else { ExitCode::SUCCESS });
        }
        bar.set_length(most as u64);
        bar.set_position((most - left) as u64);
        if left < most {
            bar.set_prefix(format!(", about {} left", HumanDuration(bar.eta())));
        }
        let has_progressed = left != last_left;
        if has_progressed {
            last_left = left;
            last_progress = Instant::now();
        }
        let mut detail = filling(client, asked).await?;
        if detail.is_empty() && last_progress.elapsed() >= SILENCE_MAX {
            detail = "waiting: a node may be down or overloaded".to_string();
        }
        bar.set_message(detail.clone());
        if !json && !is_shown && (has_progressed || last_line.elapsed() >= SILENCE_MAX) {
            let separator = if detail.is_empty() { "" } else { "; " };
            say(&format!("{left} replicas left to copy{separator}{detail}"));
            last_line = Instant::now();
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Whether a rebalance or a drain is unfinished, and not paused.
fn is_moving_data(metadata: &Metadata) -> bool {
    let balance = metadata.balance();
    let owners = metadata.plan().map_or(&[][..], |plan| &plan.nodes);
    let is_draining = metadata.members().iter().any(|(node, member)| member.is_draining && owners.contains(node));
    !balance.is_paused && (balance.evenly || is_draining || !metadata.replication_changes().is_empty())
}

/// Warns if data movement is paused, because a drain then makes no progress.
pub(crate) async fn warn_if_paused(asked: &Asked) {
    let Ok(client) = connect(&asked.address).await else { return };
    if client.admin().timeout(asked.timeout).topology(true).await.is_ok_and(|metadata| metadata.balance().is_paused) {
        say("data movement is paused; resume it with `stormglass cluster rebalance`");
    }
}

/// One line with the progress of every node that is receiving partitions.
pub(crate) async fn filling(client: &Client, asked: &Asked) -> Result<String, Failed> {
    let mut all = Vec::new();
    for (node, member) in members(client, asked.timeout).await? {
        let Ok(client) = connect(&member.address).await else {
            all.push(format!("{node} is unreachable"));
            continue;
        };
        let facts = client.admin().timeout(asked.timeout).status().await.unwrap_or_default();
        if facts.iter().any(|(name, value)| name == "node" && *value != node.to_string()) {
            // Its replacement has the address.
            continue;
        }
        all.extend(
            facts.into_iter().find(|(name, _)| name == "filling").map(|(_, progress)| format!("{node}: {progress}")),
        );
    }
    Ok(all.join("; "))
}
