name: "generated from seed 1000000000001266"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1000000000001266
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: none, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
keyspaces: [{ kind: linearizable, replication: 3 }, { kind: document, replication: 3 }]
models: [keys, counters, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, access: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 1%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 160us }, survival: random }
workload:
  clients: 3
  duration: 18s
  timeout: 600ms
  consistency: { read: all, write: one, delete: one }
  read_all_one_in: 2
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 90, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
