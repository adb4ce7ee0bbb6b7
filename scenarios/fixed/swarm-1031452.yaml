name: "generated from seed 1031452"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1031452
cluster: { nodes: 3, replication: 1, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 8192, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
models: [documents, cells]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 50ms }, survival: nothing }
workload:
  clients: 3
  duration: 18s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  remembers: true
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 2.680387s, for: 200ms, disk_error: { node: n1, operation: sync, file: wal } }
  - { at: 2.680387s, for: 200ms, disk_error: { node: n2, operation: sync, file: wal } }
  - { at: 2.680387s, for: 200ms, disk_error: { node: n3, operation: sync, file: wal } }
  - { at: 7.575699s, for: 200ms, disk_error: { node: n1, operation: sync, file: wal } }
  - { at: 7.575699s, for: 200ms, disk_error: { node: n2, operation: sync, file: wal } }
  - { at: 7.575699s, for: 200ms, disk_error: { node: n3, operation: sync, file: wal } }
  - { at: 8.082733s, crash: { node: n3, power: lost, down: 100ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
