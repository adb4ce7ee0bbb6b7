//! `/metrics`: a node's metrics in the Prometheus text format, each with help text.
//!
//! ```text
//!   # HELP stormglass_write_pressure_ratio Backlog relative to the write throttling threshold, by cause; throttling starts at 1.
//!   # TYPE stormglass_write_pressure_ratio gauge
//!   stormglass_write_pressure_ratio{cause="sorted runs in level 0"} 0.375
//! ```
//!
//! Metrics use base units (seconds, bytes), and no label holds a key or a value. METRICS.md is generated from the same declarations.

mod backups;
mod delays;
mod dynamodb;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::Ordering;
use std::time::SystemTime;

use parking_lot::Mutex;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, MetricEncoder, NoLabelSet, prometheus_text};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;
use stormglass_client::tls::Tls;
use stormglass_node::node::Node;
use stormglass_node::system::{LatencyHistogram, OperationCount};
use stormglass_node::vitals::Vitals;
use stormglass_world::{Clock as _, World as _};

use crate::security::NodeSecurity;

pub(crate) const CONTENT_TYPE: &str = prometheus_text::CONTENT_TYPE;

type Labels = Vec<(&'static str, String)>;

type Samples = Vec<(Labels, f64)>;

#[derive(Debug)]
enum Values {
    Counter(Samples),
    Gauge(Samples),
    Histogram(Vec<(Labels, LatencyHistogram)>),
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
                all.iter().try_for_each(|(labels, of)| encode_histogram(encoder.encode_family(labels)?, of))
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

fn flag(is_set: bool) -> Samples {
    one(f64::from(u8::from(is_set)))
}

/// No sample while the value is unknown.
fn if_known(value: Option<f64>) -> Samples {
    value.map(one).unwrap_or_default()
}

fn label(name: &'static str, value: impl fmt::Display) -> Labels {
    vec![(name, value.to_string())]
}

/// The HTTP responses so far, by operation and status.
#[derive(Default)]
pub(crate) struct Responses {
    api: Mutex<BTreeMap<(&'static str, u16), u64>>,
    pub(crate) dynamodb: dynamodb::EndpointRequests,
}

impl Responses {
    pub(crate) fn note(&self, operation: &'static str, status: u16) {
        *self.api.lock().entry((operation, status)).or_default() += 1;
    }
}

fn of_requests(vitals: &Vitals, operations: &[OperationCount], responses: &Responses) -> [Metric; 4] {
    let labels =
        |count: &OperationCount| [label("operation", &count.operation), label("keyspace", &count.keyspace)].concat();
    let outcomes = |count: &OperationCount| {
        [("ok", count.ok), ("not_applied", count.not_applied), ("unknown", count.unknown)]
            .map(|(outcome, value)| ([labels(count), label("outcome", outcome)].concat(), value as f64))
    };
    let response = |((operation, status), count): (&(&str, u16), &u64)| {
        ([label("operation", operation), label("status", status)].concat(), *count as f64)
    };
    [
        counter(
            "requests",
            "Requests of clients, by operation, keyspace and outcome; a batch counts, and so does each of its items.",
            operations.iter().flat_map(outcomes).collect(),
        ),
        counter(
            "requests_duration_seconds",
            "The sum of their latencies, by operation and keyspace.",
            operations.iter().map(|count| (labels(count), count.total_micros as f64 / 1e6)).collect(),
        ),
        counter(
            "requests_released_encoding",
            "Requests that were refused because their client is older than 0.1.5.",
            one(vitals.requests_of_outdated_clients as f64),
        ),
        counter(
            "http_responses",
            "HTTP responses, by OpenAPI operation and status.",
            responses.api.lock().iter().map(response).collect(),
        ),
    ]
}

fn of_security(vitals: &Vitals, security: Option<&NodeSecurity>) -> [Metric; 6] {
    let tls = security.map(|security| &*security.tls);
    let plaintext = security.map(|security| &security.plaintext);
    let anonymous = vitals.requests_anonymous + plaintext.map_or(0, |it| it.anonymous.load(Ordering::Relaxed));
    let expiries = tls.map(Tls::trust).map(|trust| [("node", trust.own_expires), ("ca", trust.ca_expires)]);
    let sample = |(kind, at): (&str, Option<SystemTime>)| {
        Some((label("kind", kind), at?.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_secs_f64()))
    };
    [
        gauge(
            "certificate_expiry_timestamp_seconds",
            "When the node's certificate, and the first of its CAs, expires; absent without TLS.",
            expiries.into_iter().flatten().filter_map(sample).collect(),
        ),
        gauge(
            "certificate_files_invalid",
            "1 if the certificate files have changed and cannot be loaded.",
            tls.map(Tls::has_invalid_files).map(flag).unwrap_or_default(),
        ),
        counter("requests_denied", "Requests that access control refused.", one(vitals.requests_denied as f64)),
        counter(
            "requests_anonymous",
            "Requests without a credential that a permissive node served.",
            one(anonymous as f64),
        ),
        counter(
            "requests_plaintext",
            "HTTP requests and connections to the node's port that a permissive node took without TLS.",
            one(plaintext.map_or(0, |it| it.requests()) as f64),
        ),
        gauge(
            "connections_plaintext",
            "Open connections without TLS to a permissive node's port, from clients or nodes.",
            one(plaintext.map_or(0, |it| it.connections()) as f64),
        ),
    ]
}

fn of_vitals(vitals: &Vitals) -> Vec<Metric> {
    vec![
        gauge(
            "build_info",
            "1, with the version of the program that runs.",
            vec![(label("version", vitals.build), 1.0)],
        ),
        gauge("ready", "1 if `/ready` succeeds.", flag(vitals.is_ready)),
        gauge(
            "partitions_without_quorum",
            "Partitions that this node cannot write at their keyspace's level, summed over all keyspaces.",
            one(vitals.partitions_without_quorum as f64),
        ),
        gauge("metadata_has_leader", "1 if this node knows a metadata Raft leader.", flag(vitals.has_metadata_leader)),
        gauge(
            "cluster_version",
            "The cluster version; below 5 while old data is being upgraded.",
            one(vitals.cluster_version.into()),
        ),
        gauge(
            "engine_accepts_writes",
            "1 if the storage engine accepts writes; 0 if its disk is full, hung or has failed.",
            flag(vitals.accepts_writes),
        ),
        gauge(
            "disk_stalled_seconds",
            "How long the write in progress has been waiting for the disk.",
            one(vitals.disk_stalled_for.as_secs_f64()),
        ),
        gauge(
            "disk_available_bytes",
            "Free space on the file system of the data directory; absent while the disk hangs or fails.",
            if_known(vitals.disk_space.map(|space| space.available_bytes as f64)),
        ),
        gauge(
            "disk_capacity_bytes",
            "Size of that file system.",
            if_known(vitals.disk_space.map(|space| space.total_bytes as f64)),
        ),
        counter(
            "reopenings",
            "Times that the process reopened its data after a disk failure; all other counters then restart.",
            one(vitals.reopenings as f64),
        ),
        gauge(
            "corrupt_blocks",
            "Corrupt table blocks that have not been healed yet.",
            one(vitals.blocks_corrupt as f64),
        ),
        counter("blocks_healed", "Corrupt table blocks that were healed.", one(vitals.blocks_healed as f64)),
        gauge(
            "rebuilding",
            "1 while this node's disk is being rebuilt from the other replicas.",
            flag(vitals.is_rebuilding),
        ),
        gauge(
            "repair_age_seconds",
            "Longest time since the replicas of a partition were verified to be equal, among those whose repair this node leads.",
            one(vitals.repair_age.as_secs_f64()),
        ),
        gauge(
            "clock_jump_seconds",
            "How far the wall clock is ahead of the time that this node uses; 0 unless a clock jump is being ignored.",
            one(vitals.clock_jump_micros as f64 / 1e6),
        ),
        gauge(
            "backups",
            "Complete backups in this node's backup folder.",
            if_known(vitals.backups.map(|count| count as f64)),
        ),
        gauge(
            "backup_age_seconds",
            "Age of the newest complete backup; absent if there is none.",
            if_known(vitals.backup_age.map(|age| age.as_secs_f64())),
        ),
    ]
}

/// All metrics of a node.
pub(crate) async fn of(
    node: &Node,
    vitals: &Vitals,
    security: Option<&NodeSecurity>,
    responses: &Responses,
    backups: &crate::archive::Report,
) -> Vec<Metric> {
    let (engine, (reads, writes)) = (node.engine_statistics(), node.latencies());
    let streaming = node.filling().unwrap_or_default();
    let by_level = |value: fn(&engine::LevelStatistics) -> u64| {
        engine.levels.iter().map(|level| (label("level", level.level), value(level) as f64)).collect()
    };
    let written = [
        ("log", engine.wal_bytes_written),
        ("flushes", engine.flushes.bytes_out),
        ("compactions", engine.compactions.bytes_out),
        ("manifest", engine.manifest_bytes_written),
    ];
    let mut all = of_vitals(vitals);
    all.extend(backups::of(backups, node.world().clock().wall().micros));
    all.extend([
        gauge(
            "slow_nodes",
            "Nodes that have lost their roles because they are much slower than the others.",
            one(node.slow_nodes().len() as f64),
        ),
        gauge("is_metadata_leader", "1 if this node is the metadata Raft leader.", flag(node.is_leader())),
        Metric {
            name: "request_seconds".to_string(),
            help: "Latency of all reads and writes of data that this node coordinates; each item of a batch counts.",
            values: Values::Histogram(vec![(label("kind", "read"), reads), (label("kind", "write"), writes)]),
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
        gauge(
            "streaming_partitions_left",
            "Partitions that a rebuild or a move has yet to copy to this node, summed over all keyspaces.",
            one(streaming.partitions.saturating_sub(streaming.filled) as f64),
        ),
        gauge(
            "streaming_blocked",
            "1 if that transfer cannot proceed; `stormglass cluster status` says why.",
            flag(streaming.obstacle.is_some()),
        ),
    ]);
    all.extend(of_requests(vitals, &node.operations(), responses));
    all.extend(responses.dynamodb.metrics());
    all.extend(delays::of(node, vitals).await);
    all.extend(of_security(vitals, security));
    let counters = node.counters().into_iter();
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
seconds and sizes in bytes, and no label holds a key or a value. A scrape probes the other replicas, and takes up to two seconds if members do not
answer. [Monitoring](docs/monitoring.md#health-checks) describes `/health` and `/ready`.

```yaml
scrape_configs:
  - job_name: stormglass
    static_configs: [{ targets: [\"n1:8101\", \"n2:8101\", \"n3:8101\"] }]
rule_files: [alerts.yaml]
```

`alerts.yaml` in this folder defines these alerts. `promtool test rules alerts.test.yaml` fires each of them on the series of three nodes.

| alert | fires when | action |
|---|---|---|
| StormglassNodeDown | A node has not responded for a minute. | Check its process and machine. Writes continue while a majority of each key's replicas is up. |
| StormglassQuorumLost | A node has been unable to write some partitions for a minute. | `stormglass health` names the keyspaces and the replicas. |
| StormglassNoMetadataLeader | A node has known no metadata leader for two minutes. | See [Lost quorum of voters](docs/runbooks.md#lost-quorum-of-voters). |
| StormglassNoWrites | A storage engine rejects writes. | Free space on the disk, or repair it; writes resume automatically. |
| StormglassDiskHung | A write has been waiting for the disk for 30 seconds. | See [Hung or failed disk](docs/runbooks.md#hung-or-failed-disk). |
| StormglassDiskFailed | A node recovered from a disk failure in the last hour. | Check the kernel log, and replace the disk if it recurs. |
| StormglassDiskSpaceLow | Less than 15% of a disk is free. | See [Full disk](docs/runbooks.md#full-disk). |
| StormglassDiskAlmostFull | Less than 5% is free. | The same, at once. |
| StormglassCorruption | A corrupt block has not healed within five minutes. | See [Corruption](docs/corruption.md#what-does-not-heal-by-itself). |
| StormglassBlocksHealed | A corrupt block was healed in the last hour. | Replace the disk if it recurs. |
| StormglassRebuilding | A disk has been rebuilding for 15 minutes. | Stop no other node until it has finished. |
| StormglassStreamingBlocked | A rebuild or a move has been blocked for ten minutes. | `stormglass cluster status` names the cause. |
| StormglassRepairOld | A partition has not been verified for a week. | Run `stormglass repair`, which names what prevents it. |
| StormglassClockJumped | A node has ignored a jump of its wall clock for a minute. | Check its time service; see [Clock skew](docs/runbooks.md#clock-skew). |
| StormglassBackupOld | A node's newest backup is two days old. | Run `stormglass cluster backup`, and check its schedule. |
| StormglassNoBackup | A node has had no backup for two days. | The same. Remove this rule if you back up in another way. |
| StormglassBackupFailing | A scheduled backup, an upload or a pruning has kept failing for 15 minutes. | See [Failing backups](docs/runbooks.md#failing-backups). |
| StormglassStoredBackupOld | The newest complete backup in the bucket is older than two intervals and ten minutes, or two days without a schedule. | The same. |
| StormglassCertificateExpiring | A node's certificate or a CA expires within 30 days. | [Renew it](docs/security.md#renewing-certificates). |
| StormglassCertificateAlmostExpired | It expires within 3 days. | The same, at once. |
| StormglassCertificateFilesInvalid | Changed certificate files have been unusable for five minutes. | The node's log says why. The node would not start again. |
| StormglassWritersSoonWait | An engine is close to throttling writes. | Reduce the write load, or use a faster disk. |
| StormglassWritersWait | An engine is throttling writes. | The same; `stormglass top` shows the cause. |
| StormglassUnknownOutcomes | Many requests have an unknown outcome. | Look for down nodes and slow disks with `stormglass system requests --all`. |
| StormglassHintsPile | Hints for a node have been waiting for 30 minutes. | Restart that node, or [replace it](docs/runbooks.md#dead-node). |
| StormglassHintsDropped | A node's hint quota overflowed. | The same. Repair delivers those writes once the node is back. |
| StormglassSyncsSlow | Syncs have taken over 100 ms on average for five minutes. | See [Slow disk or link](docs/runbooks.md#slow-disk-or-link). |
| StormglassPeerSlow | Round trips to a member have taken over 400 ms on average for five minutes. | The same. |
| StormglassShedding | A node has refused over 1% of its requests for five minutes. | See [Overload](docs/runbooks.md#overload). |
| StormglassFeedBehind | A change has waited 90 seconds for its feed. | See [Stuck transactions and feeds](docs/runbooks.md#stuck-transactions-and-feeds). |
| StormglassTransactionStuck | A transaction has been open for two minutes. | The same. |
| StormglassTransactionsAborting | There has been more than one abort for every four commits for ten minutes. | See [Competing transactions](docs/runbooks.md#competing-transactions). |
| StormglassEndpointErrors | Over 1% of DynamoDB requests have failed through no fault of the client for five minutes. | See [DynamoDB errors](docs/runbooks.md#dynamodb-errors). |

This page is generated from `cluster/server/src/metrics.rs` by `UPDATE_TESTDATA=1 cargo test -p stormglass-server metrics`.

| metric | type | description |
|---|---|---|
";

    async fn metrics_in(folder: &Path) -> Vec<Metric> {
        let text = format!("node: n1\ndata: {}\nnodes: {{ n1: \"127.0.0.1:1\" }}\n", folder.join("data").display());
        let config = NodeConfig::parse(&folder.join("n1.yaml"), &text).unwrap();
        let world = RealWorld::new();
        let settings = TcpSettings::new(0, world.rng("reconnect"));
        let network = TcpNetwork::client(ClientId(1), [(NodeId(1), "127.0.0.1:1".to_string())].into(), settings);
        let node = Node::start_as_configured(RealClusterWorld::new(world, network), config, None).await.unwrap();
        of(
            &node,
            &node.vitals(std::time::Duration::from_secs(1)).await,
            None,
            &Responses::default(),
            &Default::default(),
        )
        .await
    }

    #[tokio::test]
    async fn every_metric_is_on_the_page_and_every_alert_asks_for_one() {
        let folder = tempfile::tempdir().unwrap();
        let metrics = metrics_in(folder.path()).await;
        let names: BTreeSet<String> = metrics.iter().map(exported_name).collect();
        assert_eq!(names.len(), metrics.len(), "duplicate metric name");
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let (file, expected) = (root.join("METRICS.md"), page(&metrics));
        if std::env::var_os("UPDATE_TESTDATA").is_some() {
            std::fs::write(&file, &expected).unwrap();
        }
        assert_eq!(std::fs::read_to_string(&file).unwrap_or_default(), expected, "run with UPDATE_TESTDATA=1");
        let [rules, tests] =
            ["alerts.yaml", "alerts.test.yaml"].map(|file| std::fs::read_to_string(root.join(file)).unwrap());
        let asked = [&rules, &tests].map(|text| text.split(|letter: char| !letter.is_alphanumeric() && letter != '_'));
        for name in asked.into_iter().flatten().filter(|word| word.starts_with("stormglass_")) {
            let name = ["_sum", "_count"].iter().find_map(|part| name.strip_suffix(part)).unwrap_or(name);
            assert!(names.contains(name), "an alert or its test uses the unknown metric {name}");
        }
        for alert in rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")) {
            assert!(expected.contains(&format!("| {alert} |")), "{alert} is not explained");
            assert!(tests.contains(&format!("alertname=\"{alert}\"")), "{alert} never fires in alerts.test.yaml");
        }
    }

    #[test]
    fn counters_end_in_total_once_and_buckets_stay_cumulative() {
        let histogram = LatencyHistogram { at_most: vec![(63, 2), (127, 5)], count: 6, sum_micros: 1_500_000 };
        let latency = Metric {
            name: "h".to_string(),
            help: "H.",
            values: Values::Histogram(vec![(label("kind", "read"), histogram)]),
        };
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
        let text = text(metrics_in(folder.path()).await);
        for line in text.lines().filter(|line| !line.starts_with('#')) {
            let (name, value) = line.rsplit_once(' ').unwrap();
            assert!(value.parse::<f64>().is_ok() && name.starts_with("stormglass_"), "{line}");
        }
        assert!(text.contains("# TYPE stormglass_request_seconds histogram\nstormglass_request_seconds_bucket{kind=\"read\",le=\"0.000063\"} 0\n"));
    }
}
