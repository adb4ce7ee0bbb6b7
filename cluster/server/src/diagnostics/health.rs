//! Derives cluster health from all nodes' summaries: write safety, unhealthy nodes and why, and background activity.
//!
//! ```text
//!   partitions and their replicas ┐
//!   nodes that answer             ┴─▶ the partition with the fewest replicas up: 3 of 3 good │ 2 of 3 one failure left │ 1 of 3 refused
//!   named keyspaces               ───▶ those that cannot reach their own write level
//!   pressure, hints, failures     ───▶ one line per problem, with a remedy
//! ```
//!
//! This module does no I/O.

use std::collections::BTreeSet;

use engine::quantity::format_bytes;
use serde_json::{Value, json};
use stormglass_node::coordinator::Demand;
use stormglass_node::world::NodeId;

/// Write pressure at which to warn, in percent of the throttling threshold. One sorted run below that threshold gives 88.
const PRESSURE_HIGH: u64 = 85;

/// Lower rates of failed requests are not reported.
const FAILURES_A_SECOND: f64 = 1.0;

/// A node with its summary, or the reason that it gave none.
#[derive(Debug)]
pub(crate) struct NodeSummary {
    pub(crate) node: NodeId,
    pub(crate) address: String,
    pub(crate) summary: Result<Value, String>,
}

impl NodeSummary {
    /// The node's summary if it counts in quorums, or else a predicate that says why not. One that is cut off from the others may
    /// respond here but receives no writes.
    pub(super) fn ready(&self) -> Result<&Value, String> {
        let summary = self.summary.as_ref().map_err(|error| format!("is unreachable: {error}"))?;
        let reason = match summary["ready"].as_bool() {
            Some(true) => summary["engine_state"].as_str().or(summary["not_in_quorums_reason"].as_str()),
            Some(false) => summary["not_ready_reason"].as_str().or(Some("no reason reported")),
            // Builds without readiness.
            None => (summary["engine_state"].as_str().or(summary["filling"].as_str()))
                .or((summary["can_write"] == false).then_some("it cannot write")),
        };
        reason.map_or(Ok(summary), |reason| Err(format!("is not ready: {reason}")))
    }
}

/// Severity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    Good,
    Warning,
    Bad,
}

impl Level {
    fn name(self) -> &'static str {
        match self {
            Self::Good => "good",
            Self::Warning => "warning",
            Self::Bad => "bad",
        }
    }
}

#[derive(Debug)]
struct Trouble {
    node: NodeId,
    level: Level,
    what: String,
    remedy: String,
}

/// The health verdict, together with the summaries.
pub(crate) fn overview(nodes: &[NodeSummary], partitions: &[Value], demands: &[Demand]) -> Value {
    let summaries = || nodes.iter().filter_map(|seen| seen.summary.as_ref().ok());
    let newest = summaries().max_by_key(|summary| summary["epoch"].as_u64());
    let mut troubles: Vec<Trouble> = nodes.iter().flat_map(troubles_of).collect();
    troubles.sort_by_key(|trouble| std::cmp::Reverse(trouble.level));
    let up: BTreeSet<NodeId> = nodes.iter().filter(|seen| seen.ready().is_ok()).map(|seen| seen.node).collect();
    let (level, headline) = match (writes(&up, partitions), refused_keyspaces(&up, demands)) {
        ((Level::Good | Level::Warning, _), Some(refused)) => (Level::Bad, refused),
        ((Level::Good, _), None) if summaries().any(has_hints) => {
            (Level::Good, "Writes succeed, and some replicas are still catching up.".to_string())
        }
        ((Level::Good, headline), None) => with_fewer_replicas(demands).unwrap_or((Level::Good, headline)),
        (of_default_keyspace, _) => of_default_keyspace,
    };
    let field = |name: &str| newest.map_or(Value::Null, |summary| summary[name].clone());
    let node = |seen: &NodeSummary| {
        let (summary, error) = match &seen.summary {
            Ok(summary) => (summary.clone(), Value::Null),
            Err(error) => (Value::Null, error.as_str().into()),
        };
        let worst = troubles.iter().filter(|trouble| trouble.node == seen.node).map(|trouble| trouble.level).max();
        json!({
            "node": seen.node.to_string(),
            "address": seen.address,
            "level": worst.unwrap_or(Level::Good).name(),
            "error": error,
            "summary": summary,
        })
    };
    json!({
        "level": level.name(),
        "headline": headline,
        "epoch": field("epoch"),
        "leader": field("leader"),
        "replication": field("replication"),
        "troubles": troubles.iter().map(|trouble| json!({
            "node": trouble.node.to_string(),
            "level": trouble.level.name(),
            "what": trouble.what,
            "remedy": trouble.remedy,
        })).collect::<Vec<_>>(),
        "activities": summaries().flat_map(activities_of).collect::<Vec<_>>(),
        "nodes": nodes.iter().map(node).collect::<Vec<_>>(),
        "partitions": partitions,
    })
}

fn has_hints(summary: &Value) -> bool {
    summary["hints"].as_array().is_some_and(|hints| !hints.is_empty())
}

/// Describes the named keyspaces that refuse writes, if there are any.
fn refused_keyspaces(up: &BTreeSet<NodeId>, demands: &[Demand]) -> Option<String> {
    let shortfalls = demands.iter().filter_map(|demand| demand.shortfall(up));
    let named: Vec<String> =
        shortfalls.filter(|short| !short.keyspaces.is_empty()).map(|short| short.to_string()).collect();
    (!named.is_empty()).then(|| format!("Some writes are refused: {}.", named.join("; ")))
}

/// The headline of a healthy cluster in which some keyspaces have fewer replicas than the default one.
fn with_fewer_replicas(demands: &[Demand]) -> Option<(Level, String)> {
    let usual = demands.first()?.replication();
    let named = |demand: &Demand| demand.keyspaces().iter().any(|name| !name.starts_with('/'));
    let fewest = demands
        .iter()
        .filter(|demand| named(demand))
        .map(Demand::replication)
        .min()
        .filter(|fewest| *fewest < usual)?;
    let names = demands.iter().filter(|demand| demand.replication() == fewest).flat_map(Demand::keyspaces);
    let names: Vec<&String> = names.filter(|name| !name.starts_with('/')).collect();
    let others = if names.len() > 1 { format!(" and {} more", names.len() - 1) } else { String::new() };
    let first = names[0].escape_debug();
    Some((
        Level::Good,
        format!("Most writes are stored on {usual} nodes, but on only {fewest} in keyspace `{first}`{others}."),
    ))
}

/// Whether quorum writes can succeed on every partition of the default keyspace.
fn writes(up: &BTreeSet<NodeId>, partitions: &[Value]) -> (Level, String) {
    let up: BTreeSet<String> = up.iter().map(ToString::to_string).collect();
    let counted = partitions.iter().filter_map(|partition| {
        let replicas = partition["replicas"].as_array()?;
        let is_up = |replica: &&Value| replica.as_str().is_some_and(|replica| up.contains(replica));
        Some((replicas.iter().filter(is_up).count(), replicas.len()))
    });
    let counted: Vec<(usize, usize)> = counted.collect();
    let Some(replication) = counted.iter().map(|(_, all)| *all).max() else {
        return (
            Level::Warning,
            "This node is not in a cluster yet: initialize one, or add this node to one.".to_string(),
        );
    };
    let majority = replication / 2 + 1;
    let refused = counted.iter().filter(|(up, _)| *up < majority).count();
    let fewest = counted.iter().map(|(up, _)| *up).min().unwrap_or(0);
    match () {
        () if refused == counted.len() => (Level::Bad, "Writes at quorum are refused.".to_string()),
        () if refused > 0 => {
            let share = 100 * refused / counted.len();
            (Level::Bad, format!("Writes at quorum are refused for {} % of the keys.", share.max(1)))
        }
        () if fewest < replication => {
            let left = fewest - majority;
            let more = match left {
                0 => "One more failure would stop some of them.".to_string(),
                left => format!("{left} more node{} may fail.", if left == 1 { "" } else { "s" }),
            };
            (Level::Warning, format!("Writes at quorum succeed, but some replicas are down. {more}"))
        }
        () if replication == 1 => (Level::Warning, "No redundancy: each write is stored on one node only.".to_string()),
        () => (Level::Good, format!("Writes are safe: each is stored on {replication} nodes.")),
    }
}

fn troubles_of(seen: &NodeSummary) -> Vec<Trouble> {
    let node = seen.node;
    let trouble = |level, what: String, remedy: &str| Trouble { node, level, what, remedy: remedy.to_string() };
    let summary = match &seen.summary {
        Ok(summary) => summary,
        Err(error) => {
            let remedy = "Check that its process is running and its machine is reachable.";
            return vec![trouble(Level::Bad, format!("is unreachable: {error}"), remedy)];
        }
    };
    let mut found = Vec::new();
    let text = |name: &str| summary[name].as_str().map(str::to_string);
    if let Some(state) = text("engine_state") {
        found.push(trouble(
            Level::Bad,
            format!("rejects writes: {state}"),
            "Free space on the disk, or repair it; writes then resume automatically.",
        ));
    } else if summary["can_write"] == false && summary["ready"] != true {
        let obstacles = summary["obstacles"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let obstacles = obstacles.collect::<Vec<_>>().join("; ");
        found.push(trouble(Level::Bad, format!("cannot coordinate writes: {obstacles}"), ""));
    }
    for part in summary["pressure"].as_array().into_iter().flatten() {
        let percent = part["percent"].as_u64().unwrap_or(0);
        let cause = part["cause"].as_str().unwrap_or_default();
        let remedy = "Reduce the write load or use a faster disk. The pressure falls when compaction catches up.";
        match percent {
            100.. => found.push(trouble(Level::Warning, format!("is throttling writes: {cause}, {percent} %"), remedy)),
            PRESSURE_HIGH.. => {
                found.push(trouble(
                    Level::Warning,
                    format!("is close to throttling writes: {cause}, {percent} %"),
                    remedy,
                ));
            }
            _ => {}
        }
    }
    let rate = |name: &str| summary["latest"][name].as_f64().unwrap_or(0.0);
    let failures = rate("not_applied_per_second") + rate("unknown_per_second");
    if failures >= FAILURES_A_SECOND
        && let Some(reason) = text("request_failure")
    {
        let requests = if failures < 1.5 { "request" } else { "requests" };
        let what = format!("is failing {failures:.0} {requests} per second; the last error was: {reason}");
        found.push(trouble(Level::Warning, what, "`stormglass system requests --all` lists the slow ones."));
    }
    if let Some(corruption) = text("corruption") {
        let remedy =
            "It is repaired once the other replicas are readable. If they are lost, see `stormglass scrub --help`.";
        found.push(trouble(Level::Bad, format!("has {corruption}"), remedy));
    }
    match text("filling") {
        Some(filling) if summary["is_rebuilding"] == false => {
            let remedy = "It serves its other partitions meanwhile.";
            found.push(trouble(Level::Warning, format!("is receiving partitions: {filling}"), remedy));
        }
        Some(filling) => {
            let remedy = "It serves reads once the rebuild is done.";
            found.push(trouble(Level::Warning, format!("is rebuilding: {filling}"), remedy));
        }
        None => {}
    }
    if summary["is_slow"] == true {
        let what = "is much slower than the other nodes, and has lost its roles".to_string();
        found.push(trouble(Level::Warning, what, "Check its disk, processor and network."));
    }
    if let Some(failure) = text("backup_task_failure") {
        found.push(trouble(Level::Warning, format!("reports that {failure}"), "See the runbook \"Failing backups\"."));
    }
    if summary["compactions_failed"].as_u64().is_some_and(|failed| failed > 0)
        && let Some(failure) = text("last_failure")
    {
        found.push(trouble(Level::Warning, format!("a flush or compaction failed: {failure}"), "It will be retried."));
    }
    if let Some(behind) = summary["partitions_behind"].as_u64().filter(|behind| *behind > 0) {
        let what = format!("{behind} partitions missed more writes than the hint limit allows");
        found.push(trouble(Level::Warning, what, "They are repaired first; `stormglass repair` shows the progress."));
    }
    found
}

/// A node's background activities.
fn activities_of(summary: &Value) -> Vec<String> {
    let node = summary["node"].as_str().unwrap_or("?");
    let mut doing = Vec::new();
    if summary["is_moving"] == true && summary["role"] == "leader" {
        doing.push("Partitions are moving to other nodes.".to_string());
    }
    for hint in summary["hints"].as_array().into_iter().flatten() {
        let to = hint["node"].as_str().unwrap_or("?");
        let bytes = hint["bytes"].as_u64().unwrap_or(0);
        if bytes > 0 {
            doing.push(format!("{node} holds {} of hints for {to}.", format_bytes(bytes)));
        }
    }
    if let Some(backup) = summary["backup"].as_str() {
        doing.push(format!("{node} is being backed up: {backup}."));
    }
    let done = summary["repair"]["done"].as_u64().unwrap_or(0);
    let all = summary["repair"]["partitions"].as_u64().unwrap_or(0);
    if done < all {
        doing.push(format!("{node} is running anti-entropy repair: {done} of {all} partitions."));
    }
    let debt = summary["debt_bytes"].as_u64().unwrap_or(0);
    if debt > 0 {
        doing.push(format!("{node} has {} to compact.", format_bytes(debt)));
    }
    doing
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cluster(up: &[bool]) -> Value {
        let nodes: Vec<NodeSummary> = (1..)
            .zip(up)
            .map(|(number, up)| NodeSummary {
                node: NodeId(number),
                address: String::new(),
                summary: if *up {
                    Ok(json!({ "node": format!("n{number}"), "epoch": 1 }))
                } else {
                    Err("gone".to_string())
                },
            })
            .collect();
        let partitions = [
            json!({ "partition": 0, "replicas": ["n1", "n2", "n3"] }),
            json!({ "partition": 1, "replicas": ["n2", "n3", "n4"] }),
        ];
        overview(&nodes, &partitions, &[])
    }

    #[test]
    fn the_partition_with_the_fewest_replicas_decides() {
        for (up, level, said) in [
            ([true, true, true, true], "good", "each is stored on 3 nodes"),
            ([false, true, true, true], "warning", "One more failure would stop some"),
            ([false, false, true, true], "bad", "50 %"),
            ([false, false, false, true], "bad", "Writes at quorum are refused."),
        ] {
            let seen = cluster(&up);
            assert_eq!(seen["level"], level, "{up:?}: {seen}");
            assert!(seen["headline"].as_str().is_some_and(|headline| headline.contains(said)), "{up:?}: {seen}");
        }
    }

    fn alone(summary: Value) -> NodeSummary {
        NodeSummary { node: NodeId(1), address: String::new(), summary: Ok(summary) }
    }

    #[test]
    fn a_move_a_rebuild_a_slow_node_and_a_failing_backup_are_told_apart() {
        for (summary, said) in [
            (json!({ "filling": "0 of 9", "is_rebuilding": false }), "is receiving partitions: 0 of 9"),
            (json!({ "filling": "0 of 9", "is_rebuilding": true }), "is rebuilding: 0 of 9"),
            (json!({ "filling": "0 of 9" }), "is rebuilding: 0 of 9"),
            (json!({ "is_slow": true }), "is much slower than the other nodes, and has lost its roles"),
            (json!({ "backup_task_failure": "the upload failed" }), "reports that the upload failed"),
        ] {
            let troubles: Vec<String> = troubles_of(&alone(summary)).into_iter().map(|trouble| trouble.what).collect();
            assert_eq!(troubles, [said]);
        }
    }

    #[test]
    fn the_headline_does_not_count_replicas_that_await_hints() {
        let nodes = [1, 2].map(|number| NodeSummary {
            node: NodeId(number),
            ..alone(json!({ "hints": [{ "node": "n2", "bytes": 7 }] }))
        });
        let seen = overview(&nodes, &[json!({ "partition": 0, "replicas": ["n1", "n2"] })], &[]);
        assert_eq!(seen["headline"], "Writes succeed, and some replicas are still catching up.");
    }

    #[test]
    fn pressure_is_named_before_writers_wait() {
        let summary = |percent: u64| NodeSummary {
            node: NodeId(2),
            address: String::new(),
            summary: Ok(json!({ "pressure": [{ "cause": "sorted runs in level 0", "percent": percent }] })),
        };
        let said = |percent| troubles_of(&summary(percent)).into_iter().map(|trouble| trouble.what).collect::<String>();
        assert_eq!(said(84), "");
        assert_eq!(said(99), "is close to throttling writes: sorted runs in level 0, 99 %");
        assert_eq!(said(150), "is throttling writes: sorted runs in level 0, 150 %");
    }
}
