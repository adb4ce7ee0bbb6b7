//! Reads a key once and explains where the time went: the coordinator, the replicas and their engines.
//!
//! ```text
//!   get user1 ─▶ report: n1 after 0.2 ms, n2 after 180 ms, 2 needed ─┐
//!   each replica: system table `explain`, `pressure`, `requests`   ──┴▶ causes, the most expensive first, each with a remedy
//! ```

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use serde_json::{Value, json};
use stormglass_node::client::{Client, Detailed};
use stormglass_node::coordinator::{ConsistencyReport, Level, Said};
use stormglass_node::world::NodeId;

use super::gather::{Ask, Connections};
use crate::Error;
use crate::render::object_of_key;

/// The most reasons reported.
const REASONS_MAX: usize = 3;

/// The most earlier slow requests reported.
const EARLIER_MAX: usize = 5;

/// A cause of latency, its cost to this read, and its remedy.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Reason {
    micros: u64,
    what: String,
    remedy: String,
}

/// A replica's engine diagnostics, for the key and overall.
#[derive(Debug, Default)]
struct Replica {
    explained: Value,
    pressure: Vec<Value>,
}

/// Reads a key and explains it.
pub async fn explain(
    client: &Client,
    (key, keyspace, level, timeout): (Bytes, String, Option<Level>, Duration),
    fixed: &BTreeMap<NodeId, String>,
    connections: &Connections,
) -> Result<Value, Error> {
    let Detailed { result, report, .. } = client.entry(&key).level(level).timeout(timeout).detailed().await;
    let Some(report) = report else {
        return Err(result
            .err()
            .map_or_else(|| Error::Unavailable("the node returned no consistency report".to_string()), Error::from));
    };
    let mut nodes = connections.roster(client, fixed).await;
    let all = nodes.clone();
    nodes.addresses.retain(|node, _| report.answers.contains_key(node));
    let explained = connections.rows_of_all(&nodes, &Ask::new("explain", key.clone(), &keyspace)).await;
    let pressure = connections.rows_of_all(&nodes, &Ask::table("pressure")).await;
    let mut replicas: BTreeMap<NodeId, Replica> = BTreeMap::new();
    for (node, rows) in explained {
        replicas.entry(node).or_default().explained =
            rows.ok().and_then(|rows| rows.into_iter().next()).unwrap_or_default();
    }
    for (node, rows) in pressure {
        replicas.entry(node).or_default().pressure = rows.unwrap_or_default();
    }
    let slow = connections.rows_of_all(&all, &Ask::table("requests")).await;
    let (mut answer, own) = (object_of_key(&key), object_of_key(&key));
    let is_same = |row: &Value| {
        row["keyspace"] == keyspace.as_str() && own.iter().all(|(name, value)| row[name.as_str()] == *value)
    };
    let mut earlier: Vec<Value> = slow.into_values().filter_map(Result::ok).flatten().filter(is_same).collect();
    earlier.sort_by_key(|row| std::cmp::Reverse(row["ended_micros"].as_u64()));
    earlier.truncate(EARLIER_MAX);
    let catalog = client.admin().timeout(timeout).system_table("keyspaces", Bytes::new()).await.unwrap_or_default();
    let definition = catalog.into_iter().find(|row| row["keyspace"] == keyspace.as_str()).unwrap_or_default();
    for field in ["kind", "conflict", "replication"] {
        answer.insert(field.to_string(), definition[field].clone());
    }
    let mut found = reasons(&report, &replicas, definition["conflict"] == "linearizable");
    found.truncate(REASONS_MAX);
    let outcome = match &result {
        Ok(entry) if let Some(value) = entry.value() => format!("found, {} bytes", value.len()),
        Ok(_) => "no value".to_string(),
        Err(failure) => failure.message.clone(),
    };
    let was_sent = !failed_fast(&report);
    let parts = report.answers.iter().map(|(node, said)| {
        let explained = replicas.get(node).map_or(&Value::Null, |replica| &replica.explained);
        json!({
            "node": node.to_string(),
            "after_micros": said.after_micros,
            "asked": was_sent,
            "answered": said.has_answered(),
            "engine_micros": explained["micros"],
            "blocks": explained["cost"]["blocks"],
            "blocks_cached": explained["cost"]["blocks_cached"],
            "tables": explained["cost"]["tables"],
        })
    });
    answer.insert("keyspace".to_string(), keyspace.into());
    answer.insert("outcome".to_string(), outcome.into());
    answer.insert("has_decided".to_string(), result.is_ok().into());
    answer.insert("level".to_string(), report.level.to_string().into());
    answer.insert("required".to_string(), report.required.into());
    answer.insert("coordinator".to_string(), report.coordinator.to_string().into());
    answer.insert("took_micros".to_string(), report.took_micros.into());
    answer.insert("replicas".to_string(), parts.collect());
    answer.insert("writes".to_string(), writes(&replicas).into());
    answer.insert("earlier".to_string(), earlier.into());
    let told = found
        .into_iter()
        .map(|reason| json!({ "micros": reason.micros, "what": reason.what, "remedy": reason.remedy }));
    answer.insert("reasons".to_string(), told.collect());
    Ok(Value::Object(answer))
}

/// Whether the coordinator failed the read without sending it. It then records the unavailable replicas as refusing at time 0.
fn failed_fast(report: &ConsistencyReport) -> bool {
    let mut recorded = report.answers.values().filter(|answer| answer.said != Said::Nothing).peekable();
    recorded.peek().is_some() && recorded.all(|answer| !answer.has_answered() && answer.after_micros == Some(0))
}

/// The causes of a read's latency, largest first.
fn reasons(report: &ConsistencyReport, replicas: &BTreeMap<NodeId, Replica>, is_linearizable: bool) -> Vec<Reason> {
    let required_min = if is_linearizable { report.answers.len() / 2 + 1 } else { 1 };
    let mut found = Vec::new();
    let Some((decisive, node)) = report.decisive() else {
        let was_sent = !failed_fast(report);
        let alternative = if report.answers.len() == 1 {
            "the keyspace has no other replica"
        } else if report.required > required_min {
            "a lower consistency level needs fewer replicas"
        } else if is_linearizable {
            "a linearizable keyspace needs a majority at every level"
        } else {
            "no level needs fewer replicas"
        };
        for (node, answer) in report.answers.iter().filter(|(_, answer)| !answer.has_answered()) {
            let why = match &answer.said {
                Said::Refused(reason) if was_sent => format!("refused: {reason}"),
                Said::Refused(reason) => format!("is unavailable: {reason}"),
                _ if was_sent => "did not answer".to_string(),
                _ => continue,
            };
            let what = format!("{node} {why}, and {} of {} replicas are needed", report.required, report.answers.len());
            let remedy = format!("check it with `stormglass top`; {alternative}");
            found.push(Reason { micros: report.took_micros, what, remedy });
        }
        return found;
    };
    let explained = replicas.get(&node).map_or(&Value::Null, |replica| &replica.explained);
    let engine = explained["micros"].as_u64().unwrap_or(0).min(decisive);
    let needed = if report.required > 1 { format!(" ({} responses required)", report.required) } else { String::new() };
    let cost =
        explained["reasons"].as_array().and_then(|reasons| reasons.first()?.as_str()).unwrap_or("served from memory");
    let from_disk = explained["cost"]["disk_reads"].as_u64().unwrap_or(0) > 0;
    let remedy = if from_disk { "more memory for its block cache" } else { "" };
    if !explained.is_null() {
        let what = format!("the engine of {node}: {cost}");
        found.push(Reason { micros: engine, what, remedy: remedy.to_string() });
    }
    let way = decisive - engine;
    let network = format!("the network to {node}, and its queue{needed}");
    let (what, remedy) = if node == report.coordinator {
        (format!("queueing in {node}"), "check its CPU and disk load with `stormglass top`")
    } else if report.required > required_min {
        (network, "a lower consistency level, a nearer node, or less load on that one")
    } else {
        (network, "a nearer node, or less load on that one")
    };
    found.push(Reason { micros: way, what, remedy: remedy.to_string() });
    let rest = report.took_micros.saturating_sub(decisive);
    let repaired: Vec<String> = report.repaired().iter().map(ToString::to_string).collect();
    if !repaired.is_empty() {
        let what = format!("blocking read repair of {}", repaired.join(", "));
        found.push(Reason {
            micros: rest,
            what,
            remedy: "none needed; the next read finds the replicas equal".to_string(),
        });
    } else if rest > 0 {
        found.push(Reason {
            micros: rest,
            what: format!("the coordinator {}", report.coordinator),
            remedy: String::new(),
        });
    }
    found.sort_by_key(|reason| std::cmp::Reverse(reason.micros));
    found
}

/// Whether writes to the key are being throttled, and why.
fn writes(replicas: &BTreeMap<NodeId, Replica>) -> Vec<String> {
    let of_node = replicas.iter().flat_map(|(node, replica)| replica.pressure.iter().map(move |part| (node, part)));
    let waits = of_node.filter_map(|(node, part)| {
        let (percent, cause) = (part["percent"].as_u64()?, part["cause"].as_str()?);
        match percent {
            100.. => Some(format!("{node} is throttling writes: {cause}, {percent} % of the threshold")),
            90.. => Some(format!("{node} is close to throttling writes: {cause}, {percent} % of the threshold")),
            _ => None,
        }
    });
    waits.collect()
}

#[cfg(test)]
mod tests {
    use stormglass_node::coordinator::Answer;

    use super::*;

    fn report(took_micros: u64, answers: &[(u16, Option<u64>)]) -> ConsistencyReport {
        let nodes: Vec<NodeId> = answers.iter().map(|(node, _)| NodeId(*node)).collect();
        let mut report = ConsistencyReport::new(NodeId(1), Level::Quorum, 2, &nodes);
        for (node, after) in answers {
            let said = if after.is_some() { Said::Holds(None) } else { Said::Nothing };
            report.answers.insert(NodeId(*node), Answer { said, after_micros: *after, repaired: false });
        }
        report.took_micros = took_micros;
        report
    }

    #[test]
    fn the_most_expensive_cause_comes_first() {
        let engine = |micros: u64| Replica {
            explained: json!({ "micros": micros, "reasons": ["2 blocks were read from the disk"], "cost": { "disk_reads": 2 } }),
            pressure: vec![],
        };
        let replicas = [(NodeId(1), engine(50)), (NodeId(2), engine(90_000))].into();
        let found = reasons(&report(101_000, &[(1, Some(100)), (2, Some(100_000)), (3, None)]), &replicas, false);
        assert_eq!(found[0].micros, 90_000);
        assert_eq!(found[0].what, "the engine of n2: 2 blocks were read from the disk");
        assert_eq!((found[1].micros, found[2].micros), (10_000, 1_000));
    }

    #[test]
    fn nothing_is_claimed_about_an_engine_that_gave_no_statistics() {
        let found = reasons(&report(900, &[(1, Some(100)), (2, Some(900)), (3, None)]), &BTreeMap::new(), false);
        assert_eq!(found.len(), 1);
        assert!(found[0].what.starts_with("the network to n2"), "{found:?}");
    }

    #[test]
    fn a_read_that_failed_fast_names_only_the_unavailable_replica() {
        let mut report = report(20, &[(1, None), (2, None), (3, None)]);
        let down = Answer { said: Said::Refused("down".to_string()), after_micros: Some(0), repaired: false };
        report.answers.insert(NodeId(3), down);
        let found = reasons(&report, &BTreeMap::new(), false);
        assert_eq!(found.len(), 1);
        assert!(found[0].what.starts_with("n3 is unavailable: down"), "{found:?}");
    }

    #[test]
    fn a_lower_level_is_advised_only_where_it_needs_fewer_replicas() {
        let advises = |report: &ConsistencyReport, is_linearizable| {
            reasons(report, &BTreeMap::new(), is_linearizable)[0].remedy.contains("a lower consistency level")
        };
        for after in [Some(900), None] {
            let of_three = report(900, &[(1, Some(100)), (2, after), (3, None)]);
            let mut of_one = report(900, &[(2, after)]);
            of_one.required = 1;
            assert_eq!(
                [advises(&of_three, false), advises(&of_three, true), advises(&of_one, false)],
                [true, false, false]
            );
        }
    }

    #[test]
    fn silent_replicas_are_the_cause_when_too_few_respond() {
        let found = reasons(&report(1_000_000, &[(1, Some(100)), (2, None), (3, None)]), &BTreeMap::new(), false);
        assert_eq!(found.len(), 2);
        assert!(found[0].what.starts_with("n2 did not answer, and 2 of 3"), "{found:?}");
    }
}
