# Found by `storm fuzz` in swarm, seed 1000000000100377; 1 runs failed this way.
# It fails with: invariant: a write that was reported as not applied is in no chosen row
# Program: storm 0.1.0 9933fb8d1b5dce51. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 1000000000100377"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1000000000100377
generated: true
cluster: { nodes: 1, replication: 1, partitions: 1, durability: none, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a partition is claimed with its last promise"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a publisher waits before it trims"
  - "a read leaves late repairs to the next"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a row is written back to those who hold it too"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an opening waits between its log and its manifest"
  - "bytes computed in a ballot"
  - "bytes in a step of a WAL segment copy"
  - "bytes in a step of a backup copy"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of readahead in a compaction"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "cells are reclaimed again at once"
  - "cells read again concurrently"
  - "changes in an outbox"
  - "clients write while a page is stored"
  - "compaction reports kept"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "entries that a promoted learner may lag"
  - "indexes change while a document is written"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "ranges in a page of an inventory"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "rows in a batch of a restore"
  - "rows in a step of a reverse read"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "the cache forgets everything"
  - "what was recovered is flushed at once"
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 2.5ms }, survival: nothing }
workload:
  clients: 2
  duration: 1s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  burst: 8
  races: true
  rate: 60/s
  keys: { count: 6, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 872.459ms, for: 444.503ms, disk_error: { node: n1, operation: append, share: 20% } }
  - { at: 579.67ms, for: 534.43ms, delay: { message: client_reply, from: [n1], to: [n1], latency: { median: 300ms, p99: 300ms } } }
  - { when: { node: any, operation: create, count: 1 }, from: 366.356ms, for: 387.221ms, disk_error: { node: n1, operation: sync, count: 17 } }
  - { when: { node: any, operation: read, count: 1 }, from: 79.139ms, for: 291.781ms, short_read: { node: n1, file: manifest, nth: 3 } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
