name: "generated from seed 860142"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 3
cluster: { nodes: 5, replication: 3, partitions: 8, durability: none, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a manifest is replaced early"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a page that is compared ends after a few rows"
  - "readers see the tables of a merge late"
  - "the blocks of a table are small"
keyspaces: [{ kind: lww, replication: 1 }]
models: [documents, cells]
operator: { backups: true, foreign_node: false, accepts_loss: true }
network: { latency: { median: 5ms, p99: 20ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 20us, p99: 200us }, survival: random }
workload:
  clients: 5
  duration: 15s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1.5s, crash: { node: n4, power: kept, down: 100ms } }
  - { at: 7.364749s, restore_backup: { node: n4, taken: 1s, down: 100ms } }
  - { at: 5.364749s, for: 2s, partition: [[n5], [n1, n2, n3, n4]] }
  - { at: 7.364749s, for: 5.477854s, partition: [[n4, n5], [n1, n2, n3]] }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
