name: "generated from seed 5326"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 5326
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before the manifest names its tables"
  - "a memtable is switched before it is full"
  - "a page of a scan ends after a few rows"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a row is written back to those who hold it too"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "clients write while entries of an index are added"
  - "indexes change while a document is written"
  - "the blocks of a table are small"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: lww, replication: 3 }]
models: [documents, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, disasters: true }
network: { latency: 5ms, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: everything }
workload:
  clients: 3
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  remembers: true
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1.677667s, for: 8s, drop: { message: group_append, to: [n3] } }
  - { at: 1.677667s, for: 8s, drop: { message: replica_put, from: [n1], to: [n2] } }
  - { at: 1us, drop: { message: replica_hints } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
