name: a move ends although a keyspace was dropped and created again during it
about: >-
  The step awaited a node for the dropped keyspace. That node found nothing to receive, and the new keyspace kept the
  leader from aborting the step.
seed: 305784
generated: true
cluster: { nodes: 4, replication: 1, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 1ms, loss: 0.1%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
clocks: [{ node: n3, skew: -20s, drift: 0ppm }]
workload:
  clients: 4
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  rate: 60/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 3.23182s, for: 1s, metadata: rebalance }
  - { at: 5.980261s, for: 1s, metadata: rebalance }
  - { at: 7.521233s, for: 1s, metadata: rebalance }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
