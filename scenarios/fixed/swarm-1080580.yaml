name: "generated from seed 1080580"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1080580
cluster: { nodes: 5, replication: 3, partitions: 8, durability: none, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a memtable is switched before it is full"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node is given a few of its hints at a time"
  - "a precondition does not try to read without waiting"
  - "a replica refuses although it has room"
  - "a row is written back to those who hold it too"
  - "an index grows by a few rows at a time"
  - "clients write while a page is stored"
  - "readers see the tables of a merge late"
  - "replicas are compared in a hurry"
  - "retention looks at a few cells at a time"
  - "the blocks of a table are small"
  - "the log goes on in a new segment early"
keyspaces: [{ kind: wide, replication: 2 }]
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true }
network: { latency: { median: 5ms, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: everything }
workload:
  clients: 3
  duration: 16s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 40/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 5.968306s, restore_backup: { node: n1, taken: 2.538102s, down: 3s } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 1, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
