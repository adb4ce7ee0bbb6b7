//! `stormglass hot`: the most requested keys and partitions across all nodes, with advice.
//!
//! ```text
//!   sampled counts of each member ─▶ summed as requests per second ─▶ the highest rates and their shares
//!                                                                  ╰▶ a chart per keyspace: ▁▁▂▁█▁▁▁, or SVG
//! ```

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use bytes::Bytes;
use clap::Args;
use serde_json::{Value, json};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::ring::PartitionId;
use stormglass_node::wire::HotState;
use stormglass_node::world::NodeId;
use stormglass_server::members::members;
use stormglass_server::render::{object_of_key, readable};

use crate::arguments::Asked;
use crate::connection::{Grant, connect, connect_with};
use crate::error::Failed;
use crate::output::{print, wrapped};

/// Maximum rows per table.
const SHOWN: usize = 10;

/// Keys below this share of all requests are not listed.
const SHARE_LEAST: f64 = 0.005;

/// Keys above this share get advice.
const SHARE_HOT: f64 = 0.05;

/// A partition gets advice if its share of its keyspace's requests exceeds both this and `TIMES_EVEN_HOT` times an even share.
const PARTITION_SHARE_HOT: f64 = 0.25;

const TIMES_EVEN_HOT: f64 = 4.0;

/// Maximum width of a sparkline, in characters.
const STRIP_LETTERS: usize = 64;

/// Minimum number of samples for a meaningful report.
const COUNTED_LEAST: u64 = 100;

#[derive(Debug, Args)]
#[command(
    after_help = "Each node samples one in sixteen client requests over the last one to two minutes; scans are not counted. The load of \
    a key falls on its replicas, whichever node coordinates the request. In a wide keyspace, rows are counted.\n\n\
    Examples:\n  \
    stormglass hot\n  \
    stormglass hot --json | jq .keys\n  \
    stormglass hot --svg hot.svg      # a chart of requests per partition"
)]
pub(crate) struct Hot {
    /// Write an SVG chart of each keyspace's partitions to this file.
    #[arg(long, value_name = "FILE")]
    svg: Option<PathBuf>,
    #[command(flatten)]
    asked: Asked,
}

/// Requests per second for a key or partition.
#[derive(Debug, Clone, Copy, Default)]
struct Rate {
    reads: f64,
    writes: f64,
}

impl Rate {
    fn all(self) -> f64 {
        self.reads + self.writes
    }
}

/// The combined counts of all nodes.
#[derive(Default)]
struct HotCounts {
    all: f64,
    counted: u64,
    keys: BTreeMap<(String, Bytes, u32), Rate>,
    partitions: BTreeMap<(String, u32), Rate>,
}

impl HotCounts {
    fn add(&mut self, state: HotState) {
        let HotState { period_micros, counted, counted_one_in, most } = state;
        let a_second = |count: u64| count as f64 * counted_one_in as f64 / (period_micros.max(1_000_000) as f64 / 1e6);
        self.counted += counted;
        self.all += a_second(counted);
        for count in most {
            let rate = match count.key {
                Some(key) => self.keys.entry((count.keyspace, key, count.partition)).or_default(),
                None => self.partitions.entry((count.keyspace, count.partition)).or_default(),
            };
            rate.reads += a_second(count.reads);
            rate.writes += a_second(count.writes);
        }
    }
}

/// The `SHOWN` highest rates.
fn highest<K: Clone + Ord>(rates: &BTreeMap<K, Rate>) -> Vec<(K, Rate)> {
    let mut rates: Vec<(K, Rate)> = rates.iter().map(|(of, rate)| (of.clone(), *rate)).collect();
    rates.sort_by(|one, other| other.1.all().total_cmp(&one.1.all()).then_with(|| one.0.cmp(&other.0)));
    rates.truncate(SHOWN);
    rates
}

pub(crate) async fn hot(hot: &Hot, json: bool) -> Result<ExitCode, Failed> {
    let asked = &hot.asked;
    let client = connect_with(Grant::Monitor, asked).await?;
    let mut seen = HotCounts::default();
    let mut away = Vec::new();
    for (node, member) in members(&client, asked.timeout).await? {
        let state = match connect(&member.address).await {
            Ok(client) => client.admin().timeout(asked.timeout).hot().await.ok(),
            Err(_) => None,
        };
        match state {
            Some(state) => seen.add(state),
            None => away.push(node),
        }
    }
    let placement = client.admin().timeout(asked.timeout).topology(true).await?.placement();
    let placement =
        placement.ok_or_else(|| Failed::new(ErrorCode::NoCluster, "the node is not a member of a cluster yet"))?;
    let replicas = |partition: u32| {
        let partition = PartitionId(partition as u16);
        let nodes = placement.replicas(partition).iter().map(NodeId::to_string);
        nodes.collect::<Vec<_>>()
    };
    let share = |rate: Rate| rate.all() / seen.all.max(f64::MIN_POSITIVE);
    let mut keys = highest(&seen.keys);
    keys.retain(|(_, rate)| share(*rate) >= SHARE_LEAST);
    let partitions = highest(&seen.partitions);
    let even = 1.0 / f64::from(placement.partitions());
    let mut strips = strips(&seen, placement.partitions() as usize);
    strips.retain(|_, rates| rates.iter().sum::<f64>() / seen.all >= SHARE_HOT);
    if let Some(file) = &hot.svg {
        let written = std::fs::write(file, picture(&strips));
        written.map_err(|error| Failed::environment(format!("{}: {error}", file.display())))?;
    }
    let mut advice = Vec::new();
    for (keyspace, rates) in &strips {
        let all: f64 = rates.iter().sum();
        let (partition, most) =
            rates.iter().enumerate().max_by(|one, other| one.1.total_cmp(other.1)).unwrap_or((0, &0.0));
        let alone = highest(&seen.keys)
            .iter()
            .any(|((of, _, on), rate)| (of, *on as usize) == (keyspace, partition) && rate.all() > most / 2.0);
        let is_hot = most / all > PARTITION_SHARE_HOT.max(TIMES_EVEN_HOT / rates.len() as f64);
        if is_hot && !alone && !keyspace.is_empty() && seen.counted >= COUNTED_LEAST {
            advice.push(format!(
                "{:.0}% of all requests for {keyspace} go to its partition {partition}, spread over many rows; if \
                 row keys are sequential, such as timestamps, salt them with a prefix such as two digits of a hash",
                most / all * 100.0
            ));
        }
    }
    for ((_, key, _), rate) in
        keys.iter().filter(|(_, rate)| share(*rate) >= SHARE_HOT && seen.counted >= COUNTED_LEAST)
    {
        advice.push(format!(
            "{} alone is {:.0}% of all requests, and no placement can spread one key: {}",
            readable(key),
            share(*rate) * 100.0,
            if rate.reads > rate.writes {
                "cache its value briefly in clients, or store copies under several keys"
            } else {
                "shard the writes over several keys, and read them together"
            }
        ));
    }
    if json {
        let key = |((keyspace, key, partition), rate): &((String, Bytes, u32), Rate)| {
            let mut facts = object_of_key(key);
            let more = json!({
                "keyspace": keyspace, "partition": partition, "replicas": replicas(*partition),
                "reads_per_second": rate.reads, "writes_per_second": rate.writes, "share": share(*rate),
            });
            facts.extend(more.as_object().cloned().unwrap_or_default());
            Value::Object(facts)
        };
        let partition = |((keyspace, partition), rate): &((String, u32), Rate)| {
            json!({
                "keyspace": keyspace, "partition": partition, "replicas": replicas(*partition),
                "reads_per_second": rate.reads, "writes_per_second": rate.writes, "share": share(*rate),
            })
        };
        let facts = json!({
            "requests_per_second": seen.all, "keys": keys.iter().map(key).collect::<Vec<_>>(),
            "partitions": partitions.iter().map(partition).collect::<Vec<_>>(), "even_share": even, "advice": advice,
            "away": away.iter().map(NodeId::to_string).collect::<Vec<_>>(),
        });
        print(&facts.to_string());
        return Ok(ExitCode::SUCCESS);
    }
    away.iter().for_each(|node| print(&format!("{node} is unreachable; its requests are not included")));
    if seen.counted < COUNTED_LEAST {
        print("too few requests in the last two minutes for a report");
        return Ok(ExitCode::SUCCESS);
    }
    print(&format!("{:.0} requests per second\n", seen.all));
    print(&format!("{:<32}{:>12}{:>8}{:>8}  {:<11}replicas", "key", "requests/s", "share", "reads", "partition"));
    let line = |name: &str, partition: u32, rate: Rate| {
        let reads = rate.reads / rate.all().max(f64::MIN_POSITIVE) * 100.0;
        let nodes = replicas(partition).join(" ");
        let all = rate.all();
        let share = share(rate) * 100.0;
        print(&format!("{name:<32}{all:>12.0}{share:>7.1}%{reads:>7.0}%  {partition:<11}{nodes}"));
    };
    for ((keyspace, key, partition), rate) in &keys {
        let name = if keyspace.is_empty() { readable(key) } else { format!("{keyspace}/{}", readable(key)) };
        let name =
            if name.chars().count() > 30 { format!("{}…", name.chars().take(29).collect::<String>()) } else { name };
        line(&name, *partition, *rate);
    }
    if keys.is_empty() {
        print(&format!("no key has {}% or more of the requests", SHARE_LEAST * 100.0));
    }
    print(&format!("\npartitions; an even share is {:.1}%", even * 100.0));
    for ((keyspace, partition), rate) in partitions.iter().take(SHOWN / 2) {
        line(if keyspace.is_empty() { "default keyspace" } else { keyspace }, *partition, *rate);
    }
    for (keyspace, rates) in &strips {
        let of = if keyspace.is_empty() { "default keyspace" } else { keyspace };
        print(&format!("\n{of}, by partition\n{}", strip(rates)));
    }
    advice.iter().for_each(|advice| print(&format!("\n{}", wrapped(advice).join("\n"))));
    Ok(ExitCode::SUCCESS)
}

/// Requests per second of each partition, in partition order, by keyspace.
fn strips(seen: &HotCounts, partitions: usize) -> BTreeMap<String, Vec<f64>> {
    let mut strips: BTreeMap<String, Vec<f64>> = BTreeMap::new();
    for ((keyspace, partition), rate) in &seen.partitions {
        let strip = strips.entry(keyspace.clone()).or_insert_with(|| vec![0.0; partitions]);
        if let Some(sum) = strip.get_mut(*partition as usize) {
            *sum += rate.all();
        }
    }
    strips
}

/// A sparkline with one character per partition or group of adjacent partitions.
fn strip(rates: &[f64]) -> String {
    const HEIGHTS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
    let sums: Vec<f64> =
        rates.chunks(rates.len().div_ceil(STRIP_LETTERS).max(1)).map(|rates| rates.iter().sum()).collect();
    let most = sums.iter().copied().fold(f64::MIN_POSITIVE, f64::max);
    sums.iter().map(|sum| HEIGHTS[(sum / most * 7.0).ceil() as usize]).collect()
}

/// An SVG bar chart of the partitions, scaled per keyspace.
fn picture(strips: &BTreeMap<String, Vec<f64>>) -> String {
    const WIDTH: f64 = 640.0;
    const HEIGHT: f64 = 100.0;
    const TEXT: f64 = 24.0;
    let mut bars = String::new();
    for (place, (keyspace, rates)) in strips.iter().enumerate() {
        let top = place as f64 * (HEIGHT + 2.0 * TEXT) + TEXT;
        let width = WIDTH / rates.len() as f64;
        let all = rates.iter().sum::<f64>();
        let most = rates.iter().copied().fold(f64::MIN_POSITIVE, f64::max);
        let name = if keyspace.is_empty() { "default keyspace" } else { keyspace };
        let name = name.replace('&', "&amp;").replace('<', "&lt;");
        let share = most / all.max(f64::MIN_POSITIVE) * 100.0;
        bars += &format!(
            "<text x=\"0\" y=\"{:.0}\">{name}: {all:.0} requests per second, {share:.0}% of them in one of {} partitions</text>\n",
            top - 6.0,
            rates.len()
        );
        bars += &format!("<rect y=\"{:.0}\" width=\"{WIDTH}\" height=\"1\"/>\n", top + HEIGHT);
        for (number, rate) in rates.iter().enumerate().filter(|(_, rate)| **rate > 0.0) {
            let height = rate / most * HEIGHT;
            bars += &format!(
                "<rect x=\"{:.2}\" y=\"{:.2}\" width=\"{:.2}\" height=\"{height:.2}\"><title>partition {number}: \
                 {rate:.0} requests per second</title></rect>\n",
                number as f64 * width,
                top + HEIGHT - height,
                width * 0.8
            );
        }
    }
    let height = strips.len().max(1) as f64 * (HEIGHT + 2.0 * TEXT);
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {WIDTH} {height}\" width=\"{WIDTH}\" font-family=\"sans-serif\" font-size=\"13\">\n\
         <rect width=\"100%\" height=\"100%\" fill=\"white\"/>\n<g fill=\"#b3420f\">\n{bars}</g>\n</svg>\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_strip_shows_where_the_requests_are() {
        assert_eq!(strip(&[0.0, 0.0, 100.0, 50.0]), "▁▁█▅");
        assert_eq!(strip(&vec![1.0; 128]).chars().count(), 64);
        let picture = picture(&BTreeMap::from([("a<b".to_string(), vec![0.0, 3.0])]));
        assert!(picture.contains("a&lt;b: 3 requests per second, 100% of them in one of 2 partitions"), "{picture}");
    }
}
