//! `stormglass system TABLE`: the system tables of a node, or of all nodes, as a table or as JSON.
//!
//! ```text
//!   node  level  runs  tables  bytes          a row with many fields: one field per line
//!   n1    0      3     3       12,582,912
//! ```

use std::process::ExitCode;

use clap::Args;
use serde_json::{Value, json};
use stormglass_node::system::SYSTEM_TABLES;
use stormglass_server::diagnostics::{Ask, Connections};
use stormglass_server::render::with_node;

use crate::arguments::Asked;
use crate::connection::{connect, connect_to_one};
use crate::error::{Failed, not_read};
use crate::output::print;
use crate::values::typed_key;

/// Rows with more fields, or wider ones, are shown one field per line.
const COLUMNS_MAX: usize = 9;

const WIDTH_MAX: usize = 100;

/// Fields that come first; the rest follow in alphabetical order.
const FIRST: [&str; 17] = [
    "node",
    "at_micros",
    "what",
    "ended_micros",
    "level",
    "name",
    "value",
    "cause",
    "percent",
    "kind",
    "keyspace",
    "operation",
    "key",
    "key_base64",
    "partition",
    "replicas",
    "reason",
];

/// Longer cells are truncated, except with `--json`.
const CELL_MAX: usize = 60;

#[derive(Debug, Args)]
#[command(
    after_help = "Without TABLE, the tables are listed. The same rows are at /v1/system/TABLE of a node that serves HTTP.\n\nExamples:\n  stormglass system \
    levels\n  stormglass system requests --all           # slow requests through all nodes\n  stormglass system explain --key user1\n  stormglass system samples --json | jq \
    '.[-1].pressure_percent'"
)]
pub(crate) struct System {
    /// The system table.
    table: Option<String>,
    /// Query all nodes, and label each row with its node.
    #[arg(long)]
    all: bool,
    /// The key, for the `explain` table.
    #[arg(long, allow_hyphen_values = true)]
    key: Option<String>,
    /// The keyspace of that key [default: the default keyspace].
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    keyspace: String,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn system(wanted: &System, json: bool) -> Result<ExitCode, Failed> {
    let Some(table) = &wanted.table else {
        let width = SYSTEM_TABLES.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
        let rows = SYSTEM_TABLES.iter().map(|(name, about)| json!({ "table": name, "about": about }));
        match json {
            true => print(&Value::Array(rows.collect()).to_string()),
            false => SYSTEM_TABLES.iter().for_each(|(name, about)| print(&format!("{name:width$}  {about}"))),
        }
        return Ok(ExitCode::SUCCESS);
    };
    if table == "explain" && wanted.key.is_none() {
        return Err(Failed::usage("the `explain` table requires --key KEY"));
    }
    let key = wanted.key.as_deref().map(|key| typed_key(key, false)).transpose()?.unwrap_or_default();
    let address = &wanted.asked.address;
    let client = if wanted.all { connect(address).await } else { connect_to_one(address).await };
    let client = client?.keyspace(&wanted.keyspace);
    let mut rows = Vec::new();
    if wanted.all {
        let connections = Connections::with_timeout(wanted.asked.timeout);
        let nodes = connections.roster(&client, &Default::default()).await;
        let ask = Ask::new(table, key, &wanted.keyspace);
        for (node, answer) in connections.rows_of_all(&nodes, &ask).await {
            match answer {
                Ok(of_node) => rows.extend(of_node.into_iter().map(|row| with_node(&node.to_string(), row))),
                Err(error) => crate::output::say(&format!("stormglass: cannot query {node}: {error}")),
            }
        }
    } else {
        rows = client.admin().timeout(wanted.asked.timeout).system_table(table, key).await.map_err(not_read)?;
    }
    match json {
        true => print(&Value::Array(rows).to_string()),
        false => lines(&rows).iter().for_each(|line| print(line)),
    }
    Ok(ExitCode::SUCCESS)
}

/// Formats rows as text.
fn lines(rows: &[Value]) -> Vec<String> {
    let Some(Value::Object(first)) = rows.first() else { return vec!["(no rows)".to_string()] };
    let mut names: Vec<&String> = first.keys().collect();
    names.sort_by_key(|name| FIRST.iter().position(|first| first == name).unwrap_or(FIRST.len()));
    let one_a_line = || {
        let width = names.iter().map(|name| name.len()).max().unwrap_or(0);
        let fields = |row: &Value| {
            let of_row =
                names.iter().map(|name| format!("{name:width$}  {}", cell(name, &row[name.as_str()], usize::MAX)));
            of_row.chain([String::new()]).collect::<Vec<_>>()
        };
        rows.iter().flat_map(fields).collect()
    };
    if names.len() > COLUMNS_MAX {
        return one_a_line();
    }
    let cells: Vec<Vec<String>> =
        rows.iter().map(|row| names.iter().map(|name| cell(name, &row[name.as_str()], CELL_MAX)).collect()).collect();
    let width = |column: usize| {
        let of_cells = cells.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
        of_cells.max(names[column].len())
    };
    let widths: Vec<usize> = (0..names.len()).map(width).collect();
    if widths.iter().sum::<usize>() + 2 * (widths.len() - 1) > WIDTH_MAX {
        return one_a_line();
    }
    let line = |row: Vec<&str>| {
        let padded = row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}"));
        padded.collect::<Vec<_>>().join("  ").trim_end().to_string()
    };
    let head = line(names.iter().map(|name| name.as_str()).collect());
    [head].into_iter().chain(cells.iter().map(|row| line(row.iter().map(String::as_str).collect()))).collect()
}

fn cell(name: &str, value: &Value, most: usize) -> String {
    let moment = |micros: u64| {
        let at = std::time::UNIX_EPOCH + std::time::Duration::from_micros(micros);
        humantime::format_rfc3339_millis(at).to_string()
    };
    let text = match value {
        Value::Null => "-".to_string(),
        Value::Number(micros) if matches!(name, "at_micros" | "ended_micros" | "equal_micros" | "wall_micros") => {
            micros.as_u64().filter(|micros| *micros > 0).map_or("never".to_string(), moment)
        }
        Value::Array(answers) if name == "answers" => {
            let answer = |answer: &Value| {
                let after = answer["after_micros"]
                    .as_u64()
                    .map_or("-".to_string(), |after| format!("{:.1} ms", after as f64 / 1e3));
                format!("{} {after}", answer["node"].as_str().unwrap_or("?"))
            };
            answers.iter().map(answer).collect::<Vec<_>>().join(", ")
        }
        Value::String(text) => text.clone(),
        Value::Number(number) if number.is_u64() => grouped(number.as_u64().unwrap_or(0)),
        other => other.to_string(),
    };
    if text.chars().count() <= most { text } else { text.chars().take(most - 1).chain(['…']).collect() }
}

/// 12582912 as 12,582,912.
fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (place, digit) in digits.chars().enumerate() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_columns_and_rows_with_many_fields_are_lines() {
        let rows = [json!({ "level": 0, "bytes": 12_582_912 }), json!({ "level": 1, "bytes": null })];
        assert_eq!(lines(&rows), ["level  bytes", "0      12,582,912", "1      -"]);
        let wide: serde_json::Map<String, Value> = (0..10).map(|field| (format!("f{field}"), field.into())).collect();
        assert_eq!(lines(&[Value::Object(wide)])[..2], ["f0  0", "f1  1"]);
    }
}
