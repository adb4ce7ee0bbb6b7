name: rebuilt rows leave no index entries behind
about: >-
  The plan of seed 1141074, with fewer keys and more deletes.
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
models: []
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 5ms, p99: 10ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random }
workload:
  clients: 4
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  remembers: true
  rate: 60/s
  keys: { count: 100, distribution: uniform }
  mix: { read: 10, write: 55, delete: 35 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 4.493924s, for: 2.869932s, misdirected_read: { node: n3 } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
