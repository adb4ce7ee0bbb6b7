# Found by `storm fuzz` in swarm, seed 6963; 1 runs failed this way.
# It fails with: recovery
# Program: storm 0.1.0 da400e4923ea4ad6. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 6963"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 6963
generated: true
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, feed: true }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 500us, p99: 2.5ms }, survival: random }
workload:
  clients: 12
  duration: 17s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  compressible: false
  rate: 15/s
  keys: { count: 4, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 800..1200
  coordinators: any
machines: [{ link: 1500000B/s, ordered: true }]
load: { spikes: [{ during: 1s..7s, rate: 100/s }], retries: 2, large_values: { share: 30%, bytes: 50000 } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovery: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
