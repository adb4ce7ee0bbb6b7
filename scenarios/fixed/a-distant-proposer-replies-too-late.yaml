name: "generated from seed 12003440, on a faster network"
about: >-
  A proposer 10 ms away timed out under contention, and its reply missed the grace period, so the error had no cause. The grace period now covers a round trip.
seed: 11
generated: true
cluster: { nodes: 5, replication: 5, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
models: [transactions]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 10ms, loss: 0%, duplicate: 1% }
disk: { latency: { median: 1ms, p99: 2ms }, survival: random }
workload:
  clients: 4
  duration: 10s
  timeout: 1.1s
  consistency: { read: all, write: one, delete: one }
  burst: 4
  rate: 100/s
  keys: { count: 16, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..4000
  coordinators: any
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
