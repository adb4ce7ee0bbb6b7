name: "generated from seed 973387"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 973387
cluster: { nodes: 7, replication: 3, partitions: 128, durability: always, max_clock_offset: 100ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush waits before the manifest names its tables"
  - "a merge makes many small tables"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a read leaves late repairs to the next"
  - "retention looks at a few cells at a time"
  - "the log goes on in a new segment early"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: siblings, replication: 3 }, { kind: wide, replication: 5 }, { kind: siblings, replication: 3 }]
models: [documents, cells]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random, nodes: [{ node: n1, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 9
  duration: 10s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  remembers: true
  rate: 200/s
  keys: { count: 4, distribution: { zipf: 0.99 } }
  mix: { read: 90, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: outsiders
faults:
  - { every: 1.211148s..3s, from: 0s, until: 10s, for: 100ms..1.111148s, metadata: crash_leader }
  - { every: 855.499ms..3s, from: 0s, until: 10s, for: 100ms..755.499ms, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
