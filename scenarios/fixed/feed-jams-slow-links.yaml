# Found by `storm fuzz` in swarm, seed 73; 1 runs failed this way.
# It fails with: quiescence
# Program: storm 0.1.0 c60f825e8a1f7dbe. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 73"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 73
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, feed: true }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random }
workload:
  clients: 12
  duration: 3s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  compressible: false
  rate: 2/s
  keys: { count: 1, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 800..1200
  coordinators: any
machines: [{ link: 200000B/s, ordered: true }]
load: { large_values: { share: 70%, bytes: 80000 } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  quiescence: 1m
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
