name: "generated from seed 7701079"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 20
generated: true
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 262144, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 1ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 500us, p99: 25ms }, survival: random }
workload:
  clients: 12
  duration: 4s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  read_by: scan
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 10, distribution: { zipf: 0.5 } }
  mix: { read: 70, write: 30, delete: 0 }
  value_bytes: 8000..12000
  coordinators: any
machines: [{ link: 50000000B/s, memory: 12582912, ordered: true }]
load: { spikes: [{ during: 1s..1.01s, rate: 40000/s }, { during: 1s..3s, rate: 50/s }] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  overload: true
  heap: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
