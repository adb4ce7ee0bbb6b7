//! `/metrics`: a node's metrics in the Prometheus text format, each with help text.
//!
//! ```text
//!   # HELP stormglass_write_pressure_ratio Backlog relative to the write throttling threshold, by cause; throttling starts at 1.
//!   # TYPE stormglass_write_pressure_ratio gauge
//!   stormglass_write_pressure_ratio{cause="sorted runs in level 0"} 0.375
//! ```
//!
//! Metrics use base units (seconds, bytes), and no label depends on user data. METRICS.md is generated from the same declarations.

use std::fmt;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, MetricEncoder, NoLabelSet, prometheus_text};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;
use stormglass_node::node::Node;
use stormglass_node::system::LatencyHistogram;
use stormglass_node::world::ClusterWorld;

pub(crate) const CONTENT_TYPE: &str = prometheus_text::CONTENT_TYPE;

type Labels = Vec<(&'static str, String)>;

type Samples = Vec<(Labels, f64)>;

#[derive(Debug)]
enum Values {
    Counter(Samples),
    Gauge(Samples),
    /// One histogram per value of the label `kind`.
    Histogram(Vec<(&'static str, LatencyHistogram)>),
}

/// A metric at the time of a scrape. The node keeps the counters, so nothing is registered between scrapes.
#[derive(Debug)]
pub(crate) struct Metric {
    /// Without the prefix `stormglass_` and a counter's suffix `_total`, which the encoder adds.
    name: String,
    help: &'static str,
    values: Values,
}

impl Metric {
    fn kind(&self) -> MetricType {
        match self.values {
            Values::Counter(_) => MetricType::Counter,
            Values::Gauge(_) => MetricType::Gauge,
            Values::Histogram(_) => MetricType::Histogram,
        }
    }
}

impl Collector for Metric {
    fn encode(&self, mut encoder: DescriptorEncoder) -> fmt::Result {
        let mut encoder = encoder.encode_descriptor(&self.name, self.help, None, self.kind())?;
        match &self.values {
            Values::Counter(samples) => samples.iter().try_for_each(|(labels, value)| {
                encoder.encode_family(labels)?.encode_counter::<NoLabelSet, _, u64>(value, None)
            }),
            Values::Gauge(samples) => {
                samples.iter().try_for_each(|(labels, value)| encoder.encode_family(labels)?.encode_gauge(value))
            }
            Values::Histogram(all) => {
                all.iter().try_for_each(|(kind, of)| encode_histogram(encoder.encode_family(&[("kind", *kind)])?, of))
            }
        }
    }
}

/// The node's buckets are cumulative; the encoder takes a count per bucket, and adds `+Inf` itself.
fn encode_histogram(mut encoder: MetricEncoder, histogram: &LatencyHistogram) -> fmt::Result {
    let mut below = 0;
    let bucket = |&(micros, count): &(u64, u64)| (micros as f64 / 1e6, count - std::mem::replace(&mut below, count));
    let buckets: Vec<(f64, u64)> = histogram.at_most.iter().map(bucket).collect();
    encoder.encode_histogram::<NoLabelSet>(histogram.sum_micros as f64 / 1e6, histogram.count, &buckets, None)
}

fn counter(name: &str, help: &'static str, samples: Samples) -> Metric {
    Metric { name: name.to_string(), help, values: Values::Counter(samples) }
}

fn gauge(name: &str, help: &'static str, samples: Samples) -> Metric {
    Metric { name: name.to_string(), help, values: Values::Gauge(samples) }
}

fn one(value: f64) -> Samples {
    vec![(Vec::new(), value)]
}

fn label(name: &'static str, value: impl fmt::Display) -> Labels {
    vec![(name, value.to_string())]
}

/// All metrics of a node.
pub(crate) fn of<W: ClusterWorld>(node: &Node<W>) -> Vec<Metric> {
    let (engine, (reads, writes)) = (node.engine_statistics(), node.latencies());
    let is_writable = engine.poisoned.is_none() && engine.out_of_space.is_none();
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
        gauge(
            "engine_accepts_writes",
            "1 if the storage engine accepts writes; 0 if its disk is full or has failed.",
            one(f64::from(u8::from(is_writable))),
        ),
        gauge(
            "is_metadata_leader",
            "1 if this node is the metadata Raft leader.",
            one(f64::from(u8::from(node.is_leader()))),
        ),
        Metric {
            name: "request_seconds".to_string(),
            help: "Latency of the client reads and writes that this node coordinates.",
            values: Values::Histogram(vec![("read", reads), ("write", writes)]),
        },
        gauge(
            "write_pressure_ratio",
            "Backlog relative to the write throttling threshold, by cause; throttling starts at 1.",
            node.pressure().iter().map(|part| (label("cause", part.cause), part.percent as f64 / 100.0)).collect(),
        ),
        counter(
            "writers_delayed_seconds",
            "Time that writes were stalled by flush or compaction backlog.",
            one(engine.delayed_micros as f64 / 1e6),
        ),
        gauge("level_bytes", "Size of the tables in each LSM level.", by_level(|level| level.bytes)),
        gauge(
            "level_runs",
            "Sorted runs in each LSM level; a read may access one table per run.",
            by_level(|level| level.runs),
        ),
        gauge("memtable_bytes", "Memory used by memtables.", one(engine.memtable_bytes as f64)),
        gauge("log_bytes", "Size of the write-ahead log.", one(engine.wal_bytes as f64)),
        gauge(
            "memory_bytes",
            "Memory used by memtables, the block cache and in-flight requests.",
            one(node.memory_bytes() as f64),
        ),
        counter(
            "disk_written_bytes",
            "Bytes written to disk, by source.",
            written.map(|(what, bytes)| (label("by", what), bytes as f64)).to_vec(),
        ),
        counter(
            "user_written_bytes",
            "Bytes of keys and values written; disk_written divided by this is the write amplification.",
            one(engine.user_bytes_written as f64),
        ),
        counter(
            "compactions_failed",
            "Failed flushes and compactions; they are retried.",
            one(engine.jobs_failed as f64),
        ),
        counter("cache_hits", "Block cache hits.", one(engine.cache.hits as f64)),
        counter("cache_misses", "Block cache misses.", one(engine.cache.misses as f64)),
        gauge("cache_bytes", "Memory used by the block cache.", one(engine.cache.resident_bytes as f64)),
        counter("filters_asked", "Table filter lookups.", one(engine.reads.filters_asked as f64)),
        counter(
            "filters_false_positive",
            "Table filter false positives.",
            one(engine.reads.filters_false_positive as f64),
        ),
        gauge(
            "hints_bytes",
            "Hints stored for each node that is down.",
            node.hints().iter().map(|(of, bytes)| (label("for", of), *bytes as f64)).collect(),
        ),
        gauge(
            "partitions_behind",
            "Partitions whose missed writes exceeded the hint limit and that await repair.",
            one(node.partitions_behind() as f64),
        ),
    ];
    let counters = node.metrics().described().into_iter();
    all.extend(counters.map(|(name, help, value)| counter(name, help, one(value as f64))));
    all
}

/// The text format (version 0.0.4), which has no `# EOF` line.
pub(crate) fn text(metrics: Vec<Metric>) -> String {
    let mut registry = Registry::with_prefix("stormglass");
    metrics.into_iter().for_each(|metric| registry.register_collector(Box::new(metric)));
    let mut text = String::new();
    prometheus_text::encode(&mut text, &registry).expect("writing to a string cannot fail");
    // Prometheus 2 identifies a bucket by the spelling of its bound, and this one was released without an exponent.
    text.replace("le=\"6.3e-05\"", "le=\"0.000063\"")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::fmt::Write as _;
    use std::path::Path;

    use engine::world::World;
    use engine::world::real::RealWorld;
    use stormglass_node::config::NodeConfig;
    use stormglass_node::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};
    use stormglass_node::world::{ClientId, NodeId};

    use super::*;

    fn exported_name(metric: &Metric) -> String {
        format!("stormglass_{}{}", metric.name, if matches!(metric.values, Values::Counter(_)) { "_total" } else { "" })
    }

    /// The contents of METRICS.md.
    fn page(metrics: &[Metric]) -> String {
        let mut page = String::from(INTRODUCTION);
        for metric in metrics {
            let _ = writeln!(page, "| `{}` | {} | {} |", exported_name(metric), metric.kind().as_str(), metric.help);
        }
        page
    }

    const INTRODUCTION: &str = "# Metrics

A node that serves HTTP (`stormglass serve --http 127.0.0.1:8101`) exports metrics at `/metrics` in the Prometheus text format. Times are in
seconds and sizes in bytes, and no label contains user data. `/health` is the liveness check; `/ready` returns 200 if the node can write, or else 503.

```yaml
scrape_configs:
  - job_name: stormglass
    static_configs: [{ targets: [\"n1:8101\", \"n2:8101\", \"n3:8101\"] }]
rule_files: [alerts.yaml]
```

`alerts.yaml` in this folder defines these alerts:

| alert | meaning | action |
|---|---|---|
| StormglassNodeDown | A node does not respond. | Check its process and machine. Writes continue while a majority of each key's replicas is up. |
| StormglassNoWrites | A storage engine rejects writes. | If the disk is full, free space; writes resume automatically. After an I/O error, fix the disk and restart the node. |
| StormglassWritersSoonWait | An engine is close to throttling writes. | Reduce the write load, or use a faster disk. |
| StormglassWritersWait | An engine is throttling writes. | The same; `stormglass top` shows the cause. |
| StormglassUnknownOutcomes | Many requests have an unknown outcome. | Look for down nodes and slow disks with `stormglass system requests --all`. |
| StormglassHintsPile | Hints for a down node are accumulating. | Restart that node, or remove it with `stormglass cluster remove`. |

This page is generated from `cluster/server/src/metrics.rs` by `UPDATE_TESTDATA=1 cargo test -p stormglass-server metrics`.

| metric | type | description |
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
        let names: BTreeSet<String> = metrics.iter().map(exported_name).collect();
        assert_eq!(names.len(), metrics.len(), "duplicate metric name");
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let (file, expected) = (root.join("METRICS.md"), page(&metrics));
        if std::env::var_os("UPDATE_TESTDATA").is_some() {
            std::fs::write(&file, &expected).unwrap();
        }
        assert_eq!(std::fs::read_to_string(&file).unwrap_or_default(), expected, "run with UPDATE_TESTDATA=1");
        let rules = std::fs::read_to_string(root.join("alerts.yaml")).unwrap();
        let asked = rules.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        for name in asked.filter(|word| word.starts_with("stormglass_")) {
            assert!(names.contains(name), "an alert uses the unknown metric {name}");
        }
        for alert in rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")) {
            assert!(expected.contains(alert), "{alert} is not explained");
        }
    }

    #[test]
    fn counters_end_in_total_once_and_buckets_stay_cumulative() {
        let histogram = LatencyHistogram { at_most: vec![(63, 2), (127, 5)], count: 6, sum_micros: 1_500_000 };
        let latency =
            Metric { name: "h".to_string(), help: "H.", values: Values::Histogram(vec![("read", histogram)]) };
        let expected = [
            "# HELP stormglass_c_total C.",
            "# TYPE stormglass_c_total counter",
            "stormglass_c_total 3.0",
            "# HELP stormglass_h H.",
            "# TYPE stormglass_h histogram",
            "stormglass_h_bucket{kind=\"read\",le=\"0.000063\"} 2",
            "stormglass_h_bucket{kind=\"read\",le=\"0.000127\"} 5",
            "stormglass_h_bucket{kind=\"read\",le=\"+Inf\"} 6",
            "stormglass_h_sum{kind=\"read\"} 1.5",
            "stormglass_h_count{kind=\"read\"} 6",
        ];
        assert_eq!(text(vec![counter("c", "C.", one(3.0)), latency]).lines().collect::<Vec<_>>(), expected);
    }

    #[tokio::test]
    async fn every_sample_has_a_name_and_a_number() {
        let folder = tempfile::tempdir().unwrap();
        let text = text(of(&node(folder.path()).await));
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let (name, value) = line.rsplit_once(' ').unwrap();
            assert!(value.parse::<f64>().is_ok() && name.starts_with("stormglass_"), "{line}");
        }
        assert!(text.contains("# TYPE stormglass_request_seconds histogram\nstormglass_request_seconds_bucket{kind=\"read\",le=\"0.000063\"} 0\n"));
    }
}
