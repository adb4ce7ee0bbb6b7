//! The unvalidated scenario file: its keys and the shapes of their values.
//!
//! Every field is optional and every scalar is text, so parsing does not stop at the first error; `validate` checks values, applies
//! defaults and finds contradictions. Error messages take their lists of valid keys from the fields below.
//!
//! ```yaml
//! name, about: text         # required          seed: 1
//! generated: false          # true: a vacuous run passes
//! cluster:     { nodes: 3, replication: 3, partitions: 64, durability: always | interval 10ms | none,
//!                max_clock_offset: 500ms, timeout: 1s,                     # timeout: the coordinator's
//!                wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144,
//!                compaction: mixed | leveled | tiered | lazy_leveled,
//!                order: quorum | clock,               # of the writes at a majority; `clock` requires `target: keyspace`
//!                zones: { n1: eu/a, n2: us/a },       # zone a of data centre eu, ...
//!                buggify: false,                                           # true: nodes take legal but unusual paths
//!                version: 5, upgrades: [{ at: 3s, to: 6 }],                # by default the latest version
//!                gc_grace: 1h }                                            # with buggify, 4s for one seed in four
//! buggify_sites: [a replica answers late]                                  # by default the seed picks one site in four
//! keyspaces:   [{ kind: lww | siblings | linearizable | document | wide, replication: 3 }]     # additional cold keyspaces
//! models:      [keys, documents, cells]                                                        # compared with reference models
//! components:  [engine, raft]                                                                  # also tested alone
//! operator:    { backups: true, foreign_node: false, accepts_loss: false }                     # backups: by default one seed in four
//! network:     { latency: 1ms | { median: 1ms, p99: 5ms }, loss: 0.1%, duplicate: 0.1%,
//!                between_data_centres: 40ms | { median: 40ms, p99: 90ms },            # latency of links across data centres
//!                links: [{ from: [n1, c0], to: [n2], latency, loss, duplicate }] }
//! disk:        { latency, nodes: [{ node: n3, latency }], survival: random | nothing | everything }
//! clocks:      [{ node: n1, skew: -200ms, drift: 100ppm }]
//! workload:    { clients: 4, duration: 10s, rate: 100/s, timeout: 2s, coordinators: any | owners | outsiders,
//!                read_by: get | scan, read_all_one_in: 4, burst: 1, races: false,
//!                remembers: false,                         # true: session tokens; a client never reads older than it has seen
//!                target: rows | keyspace | defaults | carts | cells | registers | documents | settings,
//!                                              # keyspace: rows of a new keyspace; defaults: the same,
//!                                              # at the keyspace's changing default levels, never below `consistency`; carts: sets stored
//!                                              # as siblings; cells: wide rows; registers: linearizable rows with compare-and-set;
//!                                              # documents: indexed linearizable documents; settings: values in the metadata group
//!                keys: { count: 16, distribution: uniform | { zipf: 0.99 } }, value_bytes: 16..100, compressible: true,
//!                mix: { read: 50, write: 50, delete: 0 }, consistency: { read, write, delete: one | quorum | local_quorum | all | 2 },
//!                operations: [{ at: 5ms, client: c0, kind: write, key: k3, bytes: 40, through: n2 }] }   # instead of random ones
//! machines, load                               # see sim/docs/load.md, also for five more keys under `expect`
//! faults:      - at: 5s                        # or: every: 4s..8s, from: 0s, until: 25s; or: when: ..., from: 0s
//!                for: 10s                      # a range or one time; without it, until the workload ends
//!                                              # one fault: see scenarios/FAULTS.md
//! expect:      { lost_writes, stale_reads, resurrections, monotonic_reads, read_your_writes, monotonic_writes,
//!                writes_follow_reads: 0 | ">= 1", linearizable: true | false, converged: true,
//!                availability: ">= 60%" | [{ during: 6s..14s, through: [n1], kind: read, is: ">= 60%" }],
//!                latency: [{ kind: read, percentile: p99, during, through, is: "<= 30ms" }],
//!                writes_held_back: "<= 1%",                 # write stalls, because flushes or compactions are behind
//!                memory: "<= 64MiB",                        # peak per node: memtables, cached blocks, rows of in-flight requests
//!                unhealed: 0,                               # keys whose replicas differ after anti-entropy repair
//!                missing_rows: 0 }                          # rows that repair had to send: 0 if hinted handoff was enough
//! at_least:    { read: 100, write: 100, delete: 100,         # successful operations; the defaults apply to kinds in the mix
//!                torn_tails: 0, interrupted_recoveries: 0 }  # summed over all nodes
//! ```

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::yaml::{LatencyText, Node, Text, TextOrMap};

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Scenario {
    pub(super) name: Option<Text>,
    pub(super) about: Option<Text>,
    pub(super) seed: Option<Text>,
    pub(super) generated: Option<Text>,
    pub(super) cluster: Option<Cluster>,
    pub(super) buggify_sites: Option<Vec<Text>>,
    pub(super) keyspaces: Option<Vec<Keyspace>>,
    pub(super) models: Option<Vec<Text>>,
    pub(super) components: Option<Vec<Text>>,
    pub(super) operator: Option<Operator>,
    pub(super) network: Option<Network>,
    pub(super) disk: Option<Disk>,
    pub(super) clocks: Option<Vec<Clock>>,
    pub(super) workload: Option<Workload>,
    pub(super) machines: Option<Node>,
    pub(super) load: Option<Node>,
    pub(super) faults: Option<Vec<Node>>,
    pub(super) expect: Option<Node>,
    pub(super) at_least: Option<AtLeast>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Cluster {
    pub(super) nodes: Option<Text>,
    pub(super) replication: Option<Text>,
    pub(super) partitions: Option<Text>,
    pub(super) durability: Option<Text>,
    pub(super) max_clock_offset: Option<Text>,
    pub(super) timeout: Option<Text>,
    pub(super) wal_segment_bytes: Option<Text>,
    pub(super) memtable_bytes: Option<Text>,
    pub(super) memory_bytes: Option<Text>,
    pub(super) compaction: Option<Text>,
    pub(super) order: Option<Text>,
    pub(super) metadata: Option<Text>,
    pub(super) zones: Option<BTreeMap<String, Text>>,
    pub(super) buggify: Option<Text>,
    pub(super) gc_grace: Option<Text>,
    pub(super) version: Option<Text>,
    pub(super) upgrades: Option<Vec<Upgrade>>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Upgrade {
    pub(super) at: Option<Text>,
    pub(super) to: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Keyspace {
    pub(super) kind: Option<Text>,
    pub(super) replication: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Operator {
    pub(super) backups: Option<Text>,
    pub(super) foreign_node: Option<Text>,
    pub(super) accepts_loss: Option<Text>,
    pub(super) reopens: Option<Text>,
    pub(super) clone: Option<Text>,
    pub(super) swap_addresses: Option<Text>,
    pub(super) access: Option<Text>,
    pub(super) disasters: Option<Text>,
    pub(super) chores: Option<Text>,
    pub(super) feed: Option<Text>,
    pub(super) joins_at: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Network {
    pub(super) latency: Option<TextOrMap<LatencyText>>,
    pub(super) loss: Option<Text>,
    pub(super) duplicate: Option<Text>,
    pub(super) between_data_centres: Option<TextOrMap<LatencyText>>,
    pub(super) links: Option<Vec<Link>>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Link {
    pub(super) from: Option<Vec<Text>>,
    pub(super) to: Option<Vec<Text>>,
    pub(super) latency: Option<TextOrMap<LatencyText>>,
    pub(super) loss: Option<Text>,
    pub(super) duplicate: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Disk {
    pub(super) latency: Option<TextOrMap<LatencyText>>,
    pub(super) nodes: Option<Vec<DiskOfNode>>,
    pub(super) survival: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct DiskOfNode {
    pub(super) node: Option<Text>,
    pub(super) latency: Option<TextOrMap<LatencyText>>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Clock {
    pub(super) node: Option<Text>,
    pub(super) skew: Option<Text>,
    pub(super) drift: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Workload {
    pub(super) clients: Option<Text>,
    pub(super) duration: Option<Text>,
    pub(super) rate: Option<Text>,
    pub(super) timeout: Option<Text>,
    pub(super) keys: Option<Keys>,
    pub(super) mix: Option<PerKind>,
    pub(super) consistency: Option<PerKind>,
    pub(super) value_bytes: Option<Text>,
    pub(super) compressible: Option<Text>,
    pub(super) coordinators: Option<Text>,
    pub(super) target: Option<Text>,
    pub(super) read_by: Option<Text>,
    pub(super) read_all_one_in: Option<Text>,
    pub(super) remembers: Option<Text>,
    pub(super) burst: Option<Text>,
    pub(super) races: Option<Text>,
    pub(super) operations: Option<Vec<Operation>>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Operation {
    pub(super) at: Option<Text>,
    pub(super) client: Option<Text>,
    pub(super) kind: Option<Text>,
    pub(super) key: Option<Text>,
    pub(super) bytes: Option<Text>,
    pub(super) through: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Keys {
    pub(super) count: Option<Text>,
    pub(super) distribution: Option<TextOrMap<Distribution>>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Distribution {
    pub(super) zipf: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct PerKind {
    pub(super) read: Option<Text>,
    pub(super) write: Option<Text>,
    pub(super) delete: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct AtLeast {
    pub(super) read: Option<Text>,
    pub(super) write: Option<Text>,
    pub(super) delete: Option<Text>,
    pub(super) torn_tails: Option<Text>,
    pub(super) interrupted_recoveries: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct Availability {
    pub(super) during: Option<Text>,
    pub(super) through: Option<Vec<Text>>,
    pub(super) kind: Option<Text>,
    pub(super) is: Option<Text>,
}

#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct LatencyDemand {
    pub(super) during: Option<Text>,
    pub(super) through: Option<Vec<Text>>,
    pub(super) kind: Option<Text>,
    pub(super) percentile: Option<Text>,
    pub(super) include_failed: Option<Text>,
    pub(super) is: Option<Text>,
}
