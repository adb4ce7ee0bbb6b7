name: "generated from seed 5700329"
about: >-
  Coordinators must not admit more large writes than a replica has memory for.
seed: 5700329
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 262144, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 25ms }, survival: random }
workload:
  clients: 12
  duration: 4s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  read_by: scan
  compressible: false
  rate: 50/s
  keys: { count: 10, distribution: uniform }
  mix: { read: 70, write: 30, delete: 0 }
  value_bytes: 8000..12000
  coordinators: any
machines: [{ link: 50000000B/s, memory: 12582912, ordered: true }]
load: { spikes: [{ during: 1s..1.01s, rate: 40000/s }, { during: 1s..3s, rate: 50/s }], retries: 2 }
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
