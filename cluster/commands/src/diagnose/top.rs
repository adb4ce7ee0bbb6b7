//! `stormglass top`: the dashboard for a terminal, at most 80 columns wide.
//!
//! ```text
//!   Writes are safe: each is stored on 3 nodes.
//!   node  reads/s  p99      writes/s  p99      pressure  data      hints
//!   n1    1,204    1.8 ms   310       4.1 ms   12 %      1.2 GiB   -
//! ```

use std::io::IsTerminal;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use engine::quantity::format_bytes;
use serde_json::Value;
use stormglass_node::config::parse_duration;
use stormglass_server::diagnostics::{Connections, look};

use crate::arguments::Asked;
use crate::connection::{Grant, connect_with};
use crate::error::Failed;
use crate::output::{is_unread, print, wrapped};

#[derive(Debug, Args)]
#[command(
    after_help = "Metrics cover the last five seconds; latencies are accurate to 20%. Pressure shows how close a node's engine is to \
    throttling writes, which starts at 100%. In a pipe, or with --once, the dashboard is printed once.\n\n\
    Examples:\n  \
    stormglass top\n  \
    stormglass top --once --json | jq '.troubles'"
)]
pub(crate) struct Top {
    /// Print once and exit.
    #[arg(long)]
    once: bool,
    /// Refresh interval.
    #[arg(long, value_name = "TIME", default_value = "2s", value_parser = parse_duration)]
    every: Duration,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn top(wanted: &Top, json: bool) -> Result<ExitCode, Failed> {
    let client = connect_with(Grant::Monitor, &wanted.asked).await?;
    let connections = Connections::with_timeout(wanted.asked.timeout);
    let once = wanted.once || json || !std::io::stdout().is_terminal();
    loop {
        let seen = look(&client, &Default::default(), &connections).await;
        if json {
            print(&seen.to_string());
        } else {
            if !once {
                // Move the cursor home and clear the screen. `print` would escape these control characters.
                use std::io::Write as _;
                let _ = std::io::stdout().write_all(b"\x1b[H\x1b[J");
            }
            lines(&seen).iter().for_each(|line| print(line));
        }
        if once || is_unread() {
            return Ok(ExitCode::SUCCESS);
        }
        tokio::time::sleep(wanted.every.max(Duration::from_millis(200))).await;
    }
}

const COLUMNS: [(&str, usize); 8] =
    [("node", 5), ("reads/s", 9), ("p99", 8), ("writes/s", 9), ("p99", 8), ("pressure", 9), ("data", 10), ("hints", 9)];

/// A latency in at most 8 columns.
fn latency(micros: u64) -> String {
    match micros {
        0..999_950 => format!("{:.1} ms", micros as f64 / 1e3),
        _ => format!("{:.1} s", micros as f64 / 1e6),
    }
}

fn lines(seen: &Value) -> Vec<String> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_string();
    let mut lines = wrapped(&text(&seen["headline"]));
    let line = |cells: [String; 8]| {
        let padded = cells.iter().zip(COLUMNS).map(|(cell, (_, width))| format!("{cell:width$} "));
        padded.collect::<String>().trim_end().to_string()
    };
    lines.push(String::new());
    lines.push(line(COLUMNS.map(|(name, _)| name.to_string())));
    for node in seen["nodes"].as_array().into_iter().flatten() {
        let (summary, latest) = (&node["summary"], &node["summary"]["latest"]);
        if summary.is_null() {
            lines.push(format!("{:5} unreachable", text(&node["node"])));
            continue;
        }
        let rate = |name: &str| latest[name].as_f64().map_or("-".to_string(), |rate| format!("{rate:.0}"));
        let time = |name: &str| latest[name].as_u64().map_or("-".to_string(), latency);
        let pressure =
            summary["pressure"].as_array().into_iter().flatten().filter_map(|part| part["percent"].as_u64()).max();
        let hints: u64 =
            summary["hints"].as_array().into_iter().flatten().filter_map(|hint| hint["bytes"].as_u64()).sum();
        lines.push(line([
            text(&node["node"]),
            rate("reads_per_second"),
            time("read_micros_p99"),
            rate("writes_per_second"),
            time("write_micros_p99"),
            pressure.map_or("-".to_string(), |percent| format!("{percent} %")),
            summary["data_bytes"].as_u64().map_or("-".to_string(), format_bytes),
            if hints == 0 { "-".to_string() } else { format_bytes(hints) },
        ]));
    }
    let troubles = seen["troubles"].as_array().into_iter().flatten();
    for (place, trouble) in troubles.enumerate() {
        if place == 0 {
            lines.push(String::new());
        }
        lines.extend(wrapped(&format!(
            "{} {}. {}",
            text(&trouble["node"]),
            text(&trouble["what"]),
            text(&trouble["remedy"])
        )));
    }
    let activities: Vec<String> = seen["activities"].as_array().into_iter().flatten().map(text).collect();
    if !activities.is_empty() {
        lines.push(String::new());
        lines.extend(activities.iter().flat_map(|activity| wrapped(activity)));
    }
    lines
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn it_fits_into_80_columns() {
        let latest = json!({ "reads_per_second": 123_456.7, "read_micros_p99": 59_999_999, "writes_per_second": 99_999.0, "write_micros_p99": 12_345 });
        let summary = json!({ "latest": latest, "data_bytes": 1_099_511_627_776_u64, "pressure": [{ "percent": 1_234 }], "hints": [{ "bytes": 123_456_789 }] });
        let seen = json!({
            "headline": "Writes are safe: each is stored on 3 nodes.",
            "nodes": [{ "node": "n1", "summary": summary }, { "node": "n2", "summary": null }],
            "troubles": [{ "node": "n2", "what": "is unreachable: no response within 1s", "remedy": "Check that its process is running and its machine is reachable." }],
        });
        let lines = lines(&seen);
        assert!(lines.iter().all(|line| line.chars().count() <= 80), "{lines:#?}");
        assert!(lines[3].starts_with("n1    123457"), "{lines:#?}");
        assert_eq!(lines[3].find("99999"), lines[2].find("writes/s"), "{lines:#?}");
    }
}
