name: "generated from seed 3000279"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 3000279
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800s, zones: { n2: "us/b", n3: "us/a" } }
buggify_sites:
  - "a flush waits before the manifest names its tables"
  - "a node does its own part late"
  - "a precondition does not try to read without waiting"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before its intents"
  - "an index grows by a few rows at a time"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of results in the receipts of a row"
  - "bytes salvaged in a batch of a range rebuild"
  - "candidate tables of a leveled compaction"
  - "cells are reclaimed again at once"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "clients write while a page is stored"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "items of a batch run concurrently"
  - "milliseconds before a build tries again"
  - "proposal queues kept"
  - "rounds of repair for a page"
  - "rows in a step of a reverse read"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "transactions cleaned up after their replies"
models: [counters]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: 100us, loss: 0.1%, duplicate: 1% }
disk: { latency: 80us, survival: random }
workload:
  clients: 1
  duration: 4s
  timeout: 300ms
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: carts
  burst: 8
  rate: 25/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 783.142ms, drop: { message: replica_hints } }
  - { at: 1.073459s, for: 820.23ms, full_disk: { node: n1, room_bytes: 0 } }
  - { at: 2.302218s, for: 1.697782s, partition: [[n1, n2], [n3]] }
  - { at: 3.061991s, for: 938.009ms, disk_error: { node: any, operation: read, file: table, count: 19 } }
expect:
  lost_writes: 0
  stale_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
