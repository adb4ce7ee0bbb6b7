name: "generated from seed 1043457"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1043457
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 8192, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
keyspaces: [{ kind: linearizable, replication: 3 }, { kind: linearizable, replication: 3 }]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 2ms }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 1ms, p99: 50ms }, survival: random }
workload:
  clients: 4
  duration: 10s
  timeout: 300ms
  consistency: { read: 3, write: one, delete: one }
  target: cells
  remembers: true
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1.057354s, for: 6.038337s, partition: [[n2], [n1, n3, n4]] }
  - { at: 3.088444s, for: 3.691577s, metadata: rebalance }
  - { at: 2.566565s, for: 3.655779s, metadata: drain }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
