//! `/metrics`: a node's metrics in the Prometheus text format, each with help text.
//!
//! ```text
//!   # HELP stormglass_write_pressure_ratio How near the engine is to slowing writers down: from 1 on it does.
//!   # TYPE stormglass_write_pressure_ratio gauge
//!   stormglass_write_pressure_ratio{cause="sorted runs in level 0"} 0.375
//! ```
//!
//! Metrics use base units (seconds, bytes), and no label depends on user data. METRICS.md is generated from the same declarations.

use std::fmt::Write as _;

use stormglass_node::node::Node;
use stormglass_node::system::LatencyHistogram;
use stormglass_node::world::ClusterWorld;

/// The Prometheus metric type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Counter,
    Gauge,
    Histogram,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Self::Counter => "counter",
            Self::Gauge => "gauge",
            Self::Histogram => "histogram",
        }
    }
}

/// A metric with its labeled values.
#[derive(Debug)]
pub(crate) struct Metric {
    pub(crate) name: String,
    pub(crate) kind: Kind,
    pub(crate) help: String,
    values: Vec<(String, f64)>,
}

fn metric(name: &str, kind: Kind, help: &str, values: Vec<(String, f64)>) -> Metric {
    Metric { name: format!("stormglass_{name}"), kind, help: help.to_string(), values }
}

fn one(value: f64) -> Vec<(String, f64)> {
    vec![(String::new(), value)]
}

fn label(name: &str, value: impl std::fmt::Display) -> String {
    format!("{{{name}=\"{value}\"}}")
}

/// All metrics of a node.
pub(crate) fn of<W: ClusterWorld>(node: &Node<W>) -> Vec<Metric> {
    use Kind::{Counter, Gauge, Histogram};
    let (engine, (reads, writes)) = (node.engine_statistics(), node.latencies());
    let is_writable = engine.poisoned.is_none() && engine.out_of_space.is_none();
    let seconds = |micros: u64| micros as f64 / 1e6;
    let by_level = |value: fn(&engine::LevelStatistics) -> u64| {
        engine.levels.iter().map(|level| (label("level", level.level), value(level) as f64)).collect()
    };
    let written = [
        ("log", engine.wal_bytes_written),
        ("flushes", engine.flushes.bytes_out),
        ("compactions", engine.compactions.bytes_out),
        ("manifest", engine.manifest_bytes_written),
    ];
    let mut all = vec![
        metric(
            "engine_accepts_writes",
            Gauge,
            "1 while the storage engine takes writes; 0: its disk is full or has failed.",
            one(f64::from(u8::from(is_writable))),
        ),
        metric(
            "is_metadata_leader",
            Gauge,
            "1 on the leader of the metadata group.",
            one(f64::from(u8::from(node.is_leader()))),
        ),
        metric(
            "request_seconds",
            Histogram,
            "Latency of clients' reads and writes through this node.",
            histogram(&reads, &writes),
        ),
        metric(
            "write_pressure_ratio",
            Gauge,
            "How near the engine is to slowing writers down, by cause: from 1 on it does.",
            node.pressure().iter().map(|part| (label("cause", part.cause), part.percent as f64 / 100.0)).collect(),
        ),
        metric(
            "writers_delayed_seconds_total",
            Counter,
            "Time that writes waited because flushes or compactions were behind.",
            one(seconds(engine.delayed_micros)),
        ),
        metric("level_bytes", Gauge, "Bytes of the tables in each level.", by_level(|level| level.bytes)),
        metric(
            "level_runs",
            Gauge,
            "Sorted runs in each level: a read may have to look into one table of each.",
            by_level(|level| level.runs),
        ),
        metric("memtable_bytes", Gauge, "Memory of the memtables.", one(engine.memtable_bytes as f64)),
        metric("log_bytes", Gauge, "Bytes of the write-ahead log.", one(engine.wal_bytes as f64)),
        metric(
            "memory_bytes",
            Gauge,
            "Memory of memtables, cached blocks and requests in progress.",
            one(node.memory_bytes() as f64),
        ),
        metric(
            "disk_written_bytes_total",
            Counter,
            "Bytes written to files, by what for.",
            written.map(|(what, bytes)| (label("by", what), bytes as f64)).to_vec(),
        ),
        metric(
            "user_written_bytes_total",
            Counter,
            "Bytes of keys and values written; disk_written over this is the write amplification.",
            one(engine.user_bytes_written as f64),
        ),
        metric(
            "compactions_failed_total",
            Counter,
            "Flushes and compactions that failed; they are tried again.",
            one(engine.jobs_failed as f64),
        ),
        metric("cache_hits_total", Counter, "Blocks that were in the cache.", one(engine.cache.hits as f64)),
        metric(
            "cache_misses_total",
            Counter,
            "Blocks that had to be read from files.",
            one(engine.cache.misses as f64),
        ),
        metric("cache_bytes", Gauge, "Memory of the cached blocks.", one(engine.cache.resident_bytes as f64)),
        metric(
            "filters_asked_total",
            Counter,
            "Filters that were asked whether a table may have a key.",
            one(engine.reads.filters_asked as f64),
        ),
        metric(
            "filters_false_positive_total",
            Counter,
            "Filters that said perhaps of a table without the key.",
            one(engine.reads.filters_false_positive as f64),
        ),
        metric(
            "hints_bytes",
            Gauge,
            "Writes kept for nodes that are away.",
            node.hints().iter().map(|(of, bytes)| (label("for", of), *bytes as f64)).collect(),
        ),
        metric(
            "partitions_behind",
            Gauge,
            "Partitions that missed more writes than were kept for them, and are not compared yet.",
            one(node.partitions_behind() as f64),
        ),
    ];
    let counters = node.metrics().described().into_iter();
    all.extend(counters.map(|(name, help, value)| metric(&format!("{name}_total"), Counter, help, one(value as f64))));
    all
}

fn histogram(reads: &LatencyHistogram, writes: &LatencyHistogram) -> Vec<(String, f64)> {
    let mut values = Vec::new();
    for (kind, of) in [("read", reads), ("write", writes)] {
        for (micros, count) in &of.at_most {
            values.push((format!("_bucket{{kind=\"{kind}\",le=\"{}\"}}", *micros as f64 / 1e6), *count as f64));
        }
        values.push((format!("_bucket{{kind=\"{kind}\",le=\"+Inf\"}}"), of.count as f64));
        values.push((format!("_sum{{kind=\"{kind}\"}}"), of.sum_micros as f64 / 1e6));
        values.push((format!("_count{{kind=\"{kind}\"}}"), of.count as f64));
    }
    values
}

/// The text format (version 0.0.4).
pub(crate) fn text(metrics: &[Metric]) -> String {
    let mut text = String::new();
    for Metric { name, kind, help, values } in metrics {
        let help = help.replace('\\', "\\\\").replace('\n', " ");
        let _ = writeln!(text, "# HELP {name} {help}\n# TYPE {name} {}", kind.name());
        for (labels, value) in values {
            let _ = writeln!(text, "{name}{labels} {value}");
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use engine::world::World;
    use engine::world::real::RealWorld;
    use stormglass_node::config::NodeConfig;
    use stormglass_node::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};
    use stormglass_node::world::{ClientId, NodeId};

    use super::*;

    /// The page METRICS.md: every metric, and the alerts worth having.
    fn page(metrics: &[Metric]) -> String {
        let mut page = String::from(INTRODUCTION);
        for Metric { name, kind, help, .. } in metrics {
            let _ = writeln!(page, "| `{name}` | {} | {help} |", kind.name());
        }
        page
    }

    const INTRODUCTION: &str = "# Metrics

A node that serves HTTP (`stormglass serve --http 127.0.0.1:8101`) has its metrics at `/metrics`, in the text format of Prometheus. Times are in
seconds, sizes in bytes, and no label comes from users' data. `/health` says that the process answers, `/ready` whether the node can write (200 or 503).

```yaml
scrape_configs:
  - job_name: stormglass
    static_configs: [{ targets: [\"n1:8101\", \"n2:8101\", \"n3:8101\"] }]
rule_files: [alerts.yaml]
```

`alerts.yaml`, beside this page, has the rules for these alerts:

| alert | means | do |
|---|---|---|
| StormglassNodeDown | a node does not answer | look at its process and machine; writes go on while a majority of each key's replicas is up |
| StormglassNoWrites | a storage engine takes no writes | make room or mend the disk, then restart the node |
| StormglassWritersSoonWait | an engine is near the point where it slows writers down | write less, or give the node a faster disk |
| StormglassWritersWait | it does so | the same; `stormglass top` names the cause |
| StormglassUnknownOutcomes | many requests end without a known outcome | look for lost nodes and slow disks: `stormglass system requests --all` |
| StormglassHintsPile | writes for a node that is away pile up | bring it back, or remove it: `stormglass cluster remove` |

Made from the declarations in `cluster/src/bin/stormglass/console/metrics.rs`. After a change there: `UPDATE_TESTDATA=1 cargo test -p cluster --bin stormglass metrics`.

| metric | kind | what it is |
|---|---|---|
";

    async fn node(folder: &Path) -> Node<RealClusterWorld> {
        let text = format!("node: n1\ndata: {}\nnodes: {{ n1: \"127.0.0.1:1\" }}\n", folder.join("data").display());
        let config = NodeConfig::parse(&folder.join("n1.yaml"), &text).unwrap();
        let world = RealWorld::new();
        let settings = TcpSettings::new(0, world.rng("reconnect"));
        let network = TcpNetwork::client(ClientId(1), [(NodeId(1), "127.0.0.1:1".to_string())].into(), settings);
        Node::start(RealClusterWorld::new(world, network), config).await.unwrap()
    }

    #[tokio::test]
    async fn every_metric_is_on_the_page_and_every_alert_asks_for_one() {
        let folder = tempfile::tempdir().unwrap();
        let metrics = of(&node(folder.path()).await);
        let names: BTreeSet<&str> = metrics.iter().map(|metric| &metric.name[..]).collect();
        assert_eq!(names.len(), metrics.len(), "two metrics have one name");
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let (file, expected) = (root.join("METRICS.md"), page(&metrics));
        if std::env::var_os("UPDATE_TESTDATA").is_some() {
            std::fs::write(&file, &expected).unwrap();
        }
        assert_eq!(std::fs::read_to_string(&file).unwrap_or_default(), expected, "run with UPDATE_TESTDATA=1");
        let rules = std::fs::read_to_string(root.join("alerts.yaml")).unwrap();
        let asked = rules.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        for name in asked.filter(|word| word.starts_with("stormglass_")) {
            assert!(names.contains(name), "an alert asks for {name}, which no node has");
        }
        for alert in rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")) {
            assert!(expected.contains(alert), "{alert} is not explained");
        }
    }

    #[tokio::test]
    async fn the_text_has_a_sentence_a_type_and_values_for_each() {
        let folder = tempfile::tempdir().unwrap();
        let text = text(&of(&node(folder.path()).await));
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let (name, value) = line.rsplit_once(' ').unwrap();
            assert!(value.parse::<f64>().is_ok() && name.starts_with("stormglass_"), "{line}");
        }
        assert!(text.contains("# TYPE stormglass_request_seconds histogram\nstormglass_request_seconds_bucket{kind=\"read\",le=\"0.000063\"} 0\n"));
    }
}
