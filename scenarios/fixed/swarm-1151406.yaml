name: "generated from seed 1151406"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1151406
cluster: { nodes: 5, replication: 3, partitions: 8, durability: interval 10ms, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a page of cells ends when little was found"
  - "a replica is asked twice"
  - "an index grows by a few rows at a time"
  - "clients write while a page is stored"
  - "everything is merged though nobody asked"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "retention looks at a few cells at a time"
  - "the log goes on in a new segment early"
  - "the metadata's log is cut early, and its states often compared"
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 1ms, p99: 10ms }, survival: random }
workload:
  clients: 5
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 5.27043s, bit_rot: { node: n2, file: table, bytes: 1 } }
  - { at: 6.133445s, for: 2s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
