name: "generated from seed 7701132"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 7701132
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, feed: true, joins_at: 1.883644s }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: 80us, survival: everything }
workload:
  clients: 12
  duration: 11s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 3200..4800
  coordinators: any
machines: [{ link: 3200000B/s, ordered: true }]
load: { spikes: [{ during: 1s..4s, rate: 200/s }], retries: 2 }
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
