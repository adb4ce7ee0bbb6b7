name: "generated from seed 344"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 344
generated: true
cluster: { nodes: 5, replication: 3, partitions: 8, durability: interval 1ms, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush throws its tables away and begins again"
  - "an index grows by a few rows at a time"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: lww, replication: 3 }, { kind: wide, replication: 5 }, { kind: wide, replication: 3 }]
models: [cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 5ms, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: 80us, survival: random }
workload:
  clients: 5
  duration: 15s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1.5s, for: 3s, metadata: new_epoch }
  - { at: 7.165024s, restore_backup: { node: n1, taken: 1s, down: 100ms } }
  - { at: 6.965024s, crash: { node: all, power: kept, down: 100ms } }
  - { at: 5.165024s, for: 2s, partition: [[n5], [n1, n2, n3, n4]] }
  - { at: 7.165024s, for: 4.593382s, partition: [[n1, n5], [n2, n3, n4]] }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
