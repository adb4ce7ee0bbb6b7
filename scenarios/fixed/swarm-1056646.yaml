# Found by `storm fuzz` in swarm, seed 1056646; 1 runs failed this way.
# It fails with: reference models
# Program: storm 0.1.0 f993a50d1cdab49a. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 1056646"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1056646
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 65536, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a node does its own part late"
  - "a page of cells ends when little was found"
  - "a replica is asked twice"
  - "readers see the tables of a merge late"
  - "retention looks at a few cells at a time"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: linearizable, replication: 1 }, { kind: document, replication: 1 }, { kind: document, replication: 3 }]
models: [cells]
operator: { backups: true, foreign_node: true, accepts_loss: false, reopens: true }
network: { latency: { median: 5ms, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 800us }, survival: random }
workload:
  clients: 1
  duration: 18s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  rate: 60/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { every: 2s..2.5s, from: 0s, until: 10s, for: 1s..1.9s, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
