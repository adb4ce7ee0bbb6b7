//! `stormglass why KEY`: reads the key once and shows where the time went.
//! This file has the arguments and the text output.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use serde_json::Value;
use stormglass_node::config::parse_duration;
use stormglass_node::coordinator::Level;
use stormglass_server::diagnostics::{Connections, explain};

use crate::arguments::{NODE_VARIABLE, USUAL_NODE};
use crate::connection::connect;
use crate::error::{Failed, query_failed};
use crate::output::{print, wrapped, wrapped_at};
use crate::values::typed_key;

#[derive(Debug, Args)]
#[command(
    after_help = "The key is read once, now. For a problem that has passed, see the earlier slow requests (100 ms or more) that each \
    node keeps.\n\n\
    Examples:\n  \
    stormglass why user1\n  \
    stormglass why user1 --consistency all\n  \
    stormglass why user1 --json | jq '.reasons[0]'"
)]
pub(crate) struct Why {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// KEY is base64, as in the key_base64 field of --json output.
    #[arg(long)]
    key_base64: bool,
    /// The node that coordinates the read.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    node: String,
    /// The keyspace [default: the default keyspace].
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    keyspace: String,
    /// Consistency level: one, quorum, local_quorum, all, or a number [default: the keyspace's level].
    #[arg(long, value_name = "LEVEL")]
    consistency: Option<Level>,
    /// How long to wait for the read, and for each node's statistics.
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = parse_duration)]
    timeout: Duration,
}

pub(crate) async fn why(wanted: &Why, json: bool) -> Result<ExitCode, Failed> {
    let key = typed_key(&wanted.key, wanted.key_base64)?;
    let client = connect(&wanted.node).await?.keyspace(&wanted.keyspace);
    let connections = Connections::with_timeout(wanted.timeout);
    let asked = (key, wanted.keyspace.clone(), wanted.consistency, wanted.timeout);
    let answer = explain(&client, asked, &BTreeMap::new(), &connections).await.map_err(query_failed)?;
    match json {
        true => print(&answer.to_string()),
        false => text(&answer).iter().for_each(|line| print(line)),
    }
    Ok(ExitCode::SUCCESS)
}

fn millis(micros: u64) -> String {
    match micros {
        0..1_000 => format!("{micros} µs"),
        1_000..10_000 => format!("{:.1} ms", micros as f64 / 1e3),
        10_000..10_000_000 => format!("{} ms", micros / 1_000),
        _ => format!("{} s", micros / 1_000_000),
    }
}

/// Wraps `text` at 80 columns, with `lead` before its first line and as many spaces before the others.
fn hanging(lead: &str, text: &str) -> Vec<String> {
    let width = lead.len();
    let lines = wrapped_at(text, 80 - width).into_iter().enumerate();
    lines.map(|(place, line)| format!("{:width$}{line}", if place == 0 { lead } else { "" })).collect()
}

/// Formats the explanation as text.
fn text(answer: &Value) -> Vec<String> {
    let string = |value: &Value| value.as_str().unwrap_or_default().to_string();
    let time = |value: &Value| value.as_u64().map_or("-".to_string(), millis);
    let has_failed = answer["has_decided"] == false;
    let mut lines = vec![format!(
        "{} in {}: consistency {}, through {}",
        if has_failed { "failed".to_string() } else { string(&answer["outcome"]) },
        time(&answer["took_micros"]),
        string(&answer["level"]),
        string(&answer["coordinator"])
    )];
    if let Some(kind) = answer["kind"].as_str() {
        let conflict = string(&answer["conflict"]);
        lines.push(format!("keyspace: {kind}, {conflict}, replication factor {}", answer["replication"]));
    }
    if has_failed {
        lines.extend(wrapped(&format!("not read: {}", string(&answer["outcome"]))));
    }
    for replica in answer["replicas"].as_array().into_iter().flatten() {
        let came = match replica["answered"] == true {
            true => format!("after {}", time(&replica["after_micros"])),
            false if replica["asked"] == false => "not asked".to_string(),
            false if !has_failed => "not awaited".to_string(),
            false => "no answer".to_string(),
        };
        let engine = match replica["blocks"].as_u64() {
            Some(blocks) => {
                let time = time(&replica["engine_micros"]);
                let cached = &replica["blocks_cached"];
                format!("engine {time}, {blocks} blocks, {cached} of them cached")
            }
            None => "no engine statistics".to_string(),
        };
        lines.push(format!("  {:4} {came:16} {engine}", string(&replica["node"])));
    }
    lines.push("why".to_string());
    for (number, reason) in (1..).zip(answer["reasons"].as_array().into_iter().flatten()) {
        let remedy = Some(string(&reason["remedy"])).filter(|remedy| !remedy.is_empty());
        let remedy = remedy.map_or(String::new(), |remedy| format!(". Remedy: {remedy}"));
        let reason = format!("{}: {}{remedy}", time(&reason["micros"]), string(&reason["what"]));
        lines.extend(hanging(&format!("{number}. "), &reason));
    }
    let writes: Vec<String> = answer["writes"].as_array().into_iter().flatten().map(string).collect();
    if !writes.is_empty() {
        lines.push("writes of this key".to_string());
        lines.extend(writes.iter().flat_map(|write| hanging("  ", write)));
    }
    let earlier = answer["earlier"].as_array().into_iter().flatten();
    let earlier: Vec<String> = earlier
        .flat_map(|row| {
            let at = std::time::UNIX_EPOCH + Duration::from_micros(row["ended_micros"].as_u64().unwrap_or(0));
            let at = humantime::format_rfc3339_seconds(at);
            let what = format!("{} {}: {}", string(&row["kind"]), time(&row["took_micros"]), string(&row["because"]));
            hanging(&format!("  {at}  "), &what)
        })
        .collect();
    if !earlier.is_empty() {
        lines.push("earlier slow requests for it".to_string());
        lines.extend(earlier);
    }
    lines
}
