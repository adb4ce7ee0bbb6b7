//! `stormglass repair`: runs anti-entropy repair on every node and shows the latest results.
//!
//! ```text
//!   repair          start on every member ─▶ poll until all have finished ─▶ print as for status
//!   repair status   each member's last pass over each partition ─▶ keep the latest per partition
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;
use std::process::ExitCode;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use clap::{Args, Subcommand};
use engine::quantity::format_bytes;
use indicatif::ProgressBar;
use serde_json::{Value, json};
use stormglass_node::wire::RepairPass;
use stormglass_node::world::NodeId;

use crate::arguments::Asked;
use crate::connection::{Clients, Grant, connect, connect_with, nodes};
use crate::error::Failed;
use crate::output::{print, say};

/// Polling interval.
const LOOK: Duration = Duration::from_millis(100);

#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    after_help = "Nodes run anti-entropy repair continuously in the background, slowly enough not to affect clients. This command runs \
    it now at full speed, for example after a long outage or before a backup. Only differences are sent. If the command \
    is interrupted, the repair continues.\n\n\
    Examples:\n  \
    stormglass repair\n  \
    stormglass repair status\n  \
    stormglass repair status --partitions\n\n\
    Exit code 0: all replicas are equal; 1: some could not be verified, and the reasons are printed."
)]
pub(crate) struct Repair {
    #[command(subcommand)]
    command: Option<RepairCommand>,
    #[command(flatten)]
    asked: Asked,
}

#[derive(Debug, Subcommand)]
enum RepairCommand {
    /// Show when each partition's replicas were last verified equal, and the cost of the repair.
    Status(Status),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  stormglass repair status --partitions")]
struct Status {
    /// List every partition.
    #[arg(long)]
    partitions: bool,
    #[command(flatten)]
    asked: Asked,
}

/// The combined repair results of all nodes.
struct RepairResults {
    /// The latest pass and the node that ran it, by keyspace and partition.
    passes: BTreeMap<(String, u32), (NodeId, RepairPass)>,
    /// Total partitions, summed over all keyspaces.
    partitions: usize,
    /// Members that did not answer.
    away: Vec<NodeId>,
}

pub(crate) async fn repair(repair: &Repair, json: bool) -> Result<ExitCode, Failed> {
    if let Some(RepairCommand::Status(status)) = &repair.command {
        connect_with(Grant::Monitor, &status.asked).await?;
        let (nodes, away) = nodes(&status.asked).await?;
        return Ok(show(&look(&nodes, away, &status.asked).await?, status.partitions, json));
    }
    Ok(show(&compare_now(&repair.asked, json).await?, false, json))
}

/// Totals over the latest pass of every partition.
pub(crate) struct Totals {
    /// Total partitions; `equal` counts those whose replicas match.
    partitions: usize,
    equal: usize,
    pub rows: u64,
    pub healed_rows: u64,
    pub sent_bytes: u64,
    pub full_copy_bytes: u64,
}

impl Totals {
    pub(crate) fn is_equal(&self) -> bool {
        self.equal == self.partitions
    }
}

/// Runs a repair on all nodes and waits for it to finish.
pub(crate) async fn repair_now(asked: &Asked, json: bool) -> Result<Totals, Failed> {
    Ok(compare_now(asked, json).await?.totals())
}

async fn compare_now(asked: &Asked, json: bool) -> Result<RepairResults, Failed> {
    let (nodes, away) = nodes(asked).await?;
    let mut awaited = BTreeMap::new();
    for (node, client) in &nodes {
        awaited.insert(*node, client.admin().timeout(asked.timeout).repair(true).await?.begun);
    }
    let bar = if json || !std::io::stderr().is_terminal() { ProgressBar::hidden() } else { ProgressBar::new(0) };
    let mut progress: BTreeMap<NodeId, (u32, u32)> = BTreeMap::new();
    while !awaited.is_empty() {
        tokio::time::sleep(LOOK).await;
        for (node, begun) in awaited.clone() {
            let client = nodes.get(&node).expect("the node was connected above");
            match client.admin().timeout(asked.timeout).repair(false).await {
                // A node that restarted has reset its counters and lost the request.
                Ok(state) if state.ended >= begun || state.begun < begun => drop(awaited.remove(&node)),
                Ok(state) => drop(progress.insert(node, (state.done, state.partitions))),
                Err(failure) => {
                    say(&format!("{node}: {}; its repair result is unknown", failure.message));
                    awaited.remove(&node);
                }
            }
        }
        bar.set_length(progress.values().map(|(_, partitions)| u64::from(*partitions)).sum());
        bar.set_position(progress.values().map(|(done, _)| u64::from(*done)).sum());
    }
    bar.finish_and_clear();
    look(&nodes, away, asked).await
}

async fn look(nodes: &Clients, mut away: Vec<NodeId>, asked: &Asked) -> Result<RepairResults, Failed> {
    let mut passes: BTreeMap<(String, u32), (NodeId, RepairPass)> = BTreeMap::new();
    for (node, client) in nodes {
        let Ok(state) = client.admin().timeout(asked.timeout).repair(false).await else {
            away.push(*node);
            continue;
        };
        for pass in state.passes {
            let name = (pass.keyspace.clone(), pass.partition);
            if passes.get(&name).is_none_or(|(_, known)| known.ended_micros < pass.ended_micros) {
                passes.insert(name, (*node, pass));
            }
        }
    }
    let metadata = connect(&asked.address).await?.admin().timeout(asked.timeout).topology(true).await?;
    let partitions = metadata.placement().map_or(0, |placement| placement.partitions() as usize);
    // Clients cannot list the internal keyspaces of transactions, feeds and unique indexes.
    let internal = BTreeSet::from_iter(passes.keys().map(|(name, _)| name).filter(|name| name.starts_with('/')));
    let keyspaces = metadata.keyspaces().names().count() + internal.len();
    Ok(RepairResults { passes, partitions: partitions * (1 + keyspaces), away })
}

impl RepairResults {
    fn totals(&self) -> Totals {
        let sum = |part: fn(&RepairPass) -> u64| self.passes.values().map(|(_, pass)| part(pass)).sum::<u64>();
        Totals {
            partitions: self.partitions,
            equal: self.passes.values().filter(|(_, pass)| pass.obstacle.is_empty()).count(),
            rows: sum(|pass| pass.rows),
            healed_rows: sum(|pass| pass.healed_rows),
            sent_bytes: sum(|pass| pass.sent_bytes),
            full_copy_bytes: sum(|pass| pass.naive_bytes),
        }
    }
}

fn show(seen: &RepairResults, lists_all: bool, json: bool) -> ExitCode {
    let RepairResults { passes, partitions, away } = seen;
    let Totals { equal, rows, healed_rows: healed, sent_bytes: sent, full_copy_bytes: naive, .. } = seen.totals();
    let unproven = passes.values().map(|(_, pass)| pass).filter(|pass| !pass.obstacle.is_empty());
    let oldest = passes.values().filter(|(_, pass)| pass.obstacle.is_empty()).map(|(_, pass)| pass.equal_micros).min();
    let code = if equal == *partitions { ExitCode::SUCCESS } else { ExitCode::from(1) };
    if json {
        let away: Vec<String> = away.iter().map(ToString::to_string).collect();
        let listed: Vec<Value> = passes.values().map(|(node, pass)| pass_json(*node, pass)).collect();
        let facts = json!({
            "partitions": partitions, "equal": equal, "equal_up_to": oldest.map(time), "rows": rows,
            "healed_rows": healed, "sent_bytes": sent, "full_copy_bytes": naive, "away": away, "passes": listed,
        });
        print(&facts.to_string());
        return code;
    }
    let since = oldest.map_or(String::new(), |oldest| format!(", within the last {}", ago(oldest)));
    print(&format!("equal      {equal} of {partitions} partitions{since}"));
    print(&format!("healed     {healed} of {rows} rows"));
    let share = naive
        .checked_div(sent)
        .filter(|times| *times > 1)
        .map_or(String::new(), |times| format!(" ({times} times as much)"));
    print(&format!("sent       {}; a full copy would be {}{share}", format_bytes(sent), format_bytes(naive)));
    away.iter().for_each(|node| print(&format!("down       {node} is unreachable")));
    let never = partitions.saturating_sub(passes.len());
    if never > 0 {
        print(&format!("waiting    {never} partitions not compared yet; run `stormglass repair`"));
    }
    let mut reasons: BTreeMap<&str, usize> = BTreeMap::new();
    unproven.for_each(|pass| *reasons.entry(&pass.obstacle).or_default() += 1);
    for (reason, count) in reasons {
        print(&format!("not equal  {count} partitions: {reason}"));
    }
    if lists_all {
        print(&format!(
            "\n{:<20}{:<7}{:>12}{:>10}{:>9}{:>11}  obstacle",
            "partition", "by", "equal", "rows", "healed", "sent"
        ));
        for ((keyspace, partition), (node, pass)) in passes {
            let equal =
                if pass.equal_micros == 0 { "never".to_string() } else { format!("{} ago", ago(pass.equal_micros)) };
            let name = named(keyspace, *partition);
            let by = node.to_string();
            let RepairPass { rows, healed_rows, sent_bytes, obstacle, .. } = pass;
            print(&format!(
                "{name:<20}{by:<7}{equal:>12}{rows:>10}{healed_rows:>9}{:>11}  {obstacle}",
                format_bytes(*sent_bytes)
            ));
        }
    }
    code
}

fn named(keyspace: &str, partition: u32) -> String {
    if keyspace.is_empty() { partition.to_string() } else { format!("{keyspace}/{partition}") }
}

fn pass_json(node: NodeId, pass: &RepairPass) -> Value {
    let RepairPass {
        keyspace,
        partition,
        ended_micros,
        equal_micros,
        rows,
        naive_bytes,
        sent_bytes,
        healed_rows,
        obstacle,
    } = pass;
    let known = |micros: u64| if micros == 0 { Value::Null } else { time(micros).into() };
    json!({
        "keyspace": keyspace, "partition": partition, "compared_by": node.to_string(), "compared_at": known(*ended_micros),
        "equal_up_to": known(*equal_micros), "rows": rows, "healed_rows": healed_rows, "sent_bytes": sent_bytes,
        "full_copy_bytes": naive_bytes, "obstacle": if obstacle.is_empty() { Value::Null } else { obstacle.clone().into() },
    })
}

fn time(micros: u64) -> String {
    let at = UNIX_EPOCH.checked_add(Duration::from_micros(micros)).unwrap_or(UNIX_EPOCH);
    humantime::format_rfc3339_seconds(at).to_string()
}

/// The time since `micros`, in a single unit.
fn ago(micros: u64) -> String {
    let at = UNIX_EPOCH.checked_add(Duration::from_micros(micros)).unwrap_or(UNIX_EPOCH);
    let seconds = SystemTime::now().duration_since(at).unwrap_or_default().as_secs();
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{} h", seconds / 3_600),
        _ => format!("{} days", seconds / 86_400),
    }
}
