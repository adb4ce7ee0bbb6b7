name: "generated from seed 881171"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 881171
cluster: { nodes: 5, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush makes several small tables"
  - "a flush throws its tables away and begins again"
  - "a merge makes many small tables"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is of a newer build, and adds to its messages"
  - "a row is written back to those who hold it too"
  - "an index grows by a few rows at a time"
  - "cells are reclaimed again at once"
  - "indexes change while a document is written"
  - "replicas are compared in a hurry"
  - "the blocks of a table are small"
  - "the log goes on in a new segment early"
keyspaces: [{ kind: linearizable, replication: 5 }, { kind: document, replication: 2 }, { kind: wide, replication: 5 }]
models: [documents]
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: { median: 200us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 5ms }, survival: random }
clocks: [{ node: n3, skew: 20s, drift: 0ppm }]
workload:
  clients: 5
  duration: 40s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 30/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 25, write: 35, delete: 40 }
  value_bytes: 100..1000
  coordinators: any
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 1, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
