name: "generated from seed 96"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 96
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 12
  duration: 9s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..100
  coordinators: any
machines: [{ ordered: true }]
load: { retries: 2 }
faults:
  - { at: 1s, slow_node: { node: leader, by: 1000 } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  grey_failure: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
