# Found by `storm fuzz` in swarm, seed 5025; 1 runs failed this way.
# It fails with: answers to operators
# Program: storm 0.1.0 da400e4923ea4ad6. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 5025"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 5025
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, joins_at: 724.659ms }
network: { latency: { median: 100us, p99: 1ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 12
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  remembers: true
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 800..1200
  coordinators: any
machines: [{ disk: 240000B/s, iops: 2000, ordered: false }]
load: { retries: 2 }
faults:
  - { at: 1s, for: 2s, isolate: { node: leader } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovery: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
