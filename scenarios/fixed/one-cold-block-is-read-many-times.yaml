name: one cold block is read many times
about: >-
  A spike of linearizable writes meets the first flush, on a slow disk without a block cache.
seed: 19
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0.1% }
disk: { latency: 500us, survival: everything }
workload:
  clients: 12
  duration: 11s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 3200..4800
  coordinators: any
machines: [{ disk: 480000B/s, iops: 1000, ordered: true }]
load: { spikes: [{ during: 1s..4s, rate: 200/s }] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovery: 5s
  overload: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
