name: "generated from seed 831073"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 831073
cluster: { nodes: 5, replication: 3, partitions: 8, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a memtable is switched before it is full"
  - "a merge makes many small tables"
  - "a migration looks at a few documents at a time"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "an index grows by a few rows at a time"
  - "everything is merged though nobody asked"
  - "indexes change while a document is written"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: lww, replication: 3 }, { kind: linearizable, replication: 1 }, { kind: siblings, replication: 2 }]
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 200us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: 1ms, survival: random }
clocks: [{ node: n3, skew: -30s, drift: 0ppm }]
workload:
  clients: 5
  duration: 40s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  rate: 30/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 25, write: 35, delete: 40 }
  value_bytes: 16..1000
  coordinators: any
expect:
  converged: true
at_least: { read: 0, write: 1, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
