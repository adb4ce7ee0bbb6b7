name: "generated from seed 882065"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 882065
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a node does its own part late"
  - "a node is given a few of its hints at a time"
  - "a page that is compared ends after a few rows"
  - "a read leaves late repairs to the next"
  - "an index grows by a few rows at a time"
  - "replicas are compared in a hurry"
  - "retention looks at a few cells at a time"
models: [cells]
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 100us, p99: 1ms }, loss: 0.1%, duplicate: 1% }
disk: { latency: 80us, survival: nothing }
workload:
  clients: 4
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 4.258545s, bit_rot: { node: n3, file: table, bytes: 10 } }
  - { at: 4.298854s, for: 2s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
