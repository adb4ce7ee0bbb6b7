name: "generated from seed 1043180"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1043180
cluster: { nodes: 4, replication: 3, partitions: 8, durability: interval 1ms, max_clock_offset: 100ms, timeout: 500ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a migration looks at a few documents at a time"
  - "a page of cells ends when little was found"
  - "a replica answers late"
  - "a replica refuses although it has room"
  - "clients write while entries of an index are added"
  - "readers see the tables of a merge late"
  - "replicas are compared in a hurry"
  - "the blocks of a table are small"
  - "the cache forgets everything"
keyspaces: [{ kind: document, replication: 3 }, { kind: document, replication: 3 }, { kind: linearizable, replication: 2 }]
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 1%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 4
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 3.124078s, bit_rot: { node: n4, file: table, bytes: 1 } }
  - { at: 3.425567s, for: 2s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
