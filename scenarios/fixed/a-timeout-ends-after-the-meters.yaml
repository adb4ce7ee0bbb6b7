# Found by `storm fuzz` in swarm, seed 6857; 1 runs failed this way.
# It fails with: overload
# Program: storm 0.1.0 da400e4923ea4ad6. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 6857"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 6857
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, joins_at: 375.002ms }
network: { latency: { median: 100us, p99: 1ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 25ms }, survival: random }
workload:
  clients: 12
  duration: 11s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 3200..4800
  coordinators: any
machines: [{ link: 800000B/s, ordered: true }]
load: { spikes: [{ during: 1s..4s, rate: 300/s }], retries: 2 }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovery: 5s
  overload: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
