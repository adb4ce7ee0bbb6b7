name: "generated from seed 4102486"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 4102486
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 2s }
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 100us, loss: 0%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 2.5ms }, survival: random }
workload:
  clients: 1
  duration: 2s
  timeout: 1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 4/s
  keys: { count: 2, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 100..600
  coordinators: any
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
