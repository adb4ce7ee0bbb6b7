name: "generated from seed 881528"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 881528
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 8192, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush makes several small tables"
  - "a merge makes many small tables"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a row is written back to those who hold it too"
  - "readers see the tables of a merge late"
  - "replicas are compared again at once"
  - "the blocks of a table are small"
  - "the log goes on in a new segment early"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: siblings, replication: 1 }]
models: [cells]
operator: { backups: false, foreign_node: false, accepts_loss: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 1%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 3
  duration: 14s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_hints } }
  - { at: 500ms, for: 2.657174s, partition: [[n3], [n1, n2]] }
  - { at: 3.157174s, wipe: { node: n1, down: 100ms } }
  - { at: 7.882389s, for: 4s, partition: [[n2], [n1, n3]] }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
