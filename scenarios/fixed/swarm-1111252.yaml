name: "generated from seed 1111252"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1111252
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m, zones: { n1: "eu/a", n2: "eu/a", n3: "eu/b" } }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a node does its own part late"
  - "a page that is compared ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a replica refuses although it has room"
  - "a row is written back to those who hold it too"
  - "an index grows by a few rows at a time"
  - "clients write while a page is stored"
  - "replicas are asked in another order"
  - "the metadata's log is cut early, and its states often compared"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: wide, replication: 1 }, { kind: wide, replication: 2 }, { kind: siblings, replication: 2 }]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 400us }, survival: everything }
workload:
  clients: 10
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 20, write: 80, delete: 20 }
  value_bytes: 16..16
  coordinators: owners
faults:
  - { at: 7.289758s, for: 1.84249s..4.488366s, slow_node: { node: n2, by: 2 } }
  - { every: 1.493306s..4.595042s, from: 0s, until: 9.5s, for: 384.389ms..991.052ms, freeze: { node: n2 } }
  - { every: 1.645872s..3s, from: 0s, until: 10s, for: 100ms..1.545872s, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
