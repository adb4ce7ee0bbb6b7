name: "generated from seed 2948"
about: >-
  A feed writes one batch that is larger than the memory of the engine. The next write must wait for its flush instead of failing.
seed: 2948
generated: true
cluster: { nodes: 4, replication: 2, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800s }
buggify_sites:
  - "a backup stalls before its checkpoint"
  - "a clock jump is believed after a few seconds"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "a replica refuses although it has room"
  - "a request stalls before it aborts a record"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before its commit"
  - "an opening waits between its log and its manifest"
  - "bytes computed in a ballot"
  - "bytes in a Raft append"
  - "bytes in a writeback of the WAL"
  - "bytes of WAL between checks of free space"
  - "bytes of hints waiting to be stored"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "bytes salvaged in a batch of a range rebuild"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "cells are reclaimed again at once"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of a table rewrite"
  - "indexes change while a document is written"
  - "items of a batch run concurrently"
  - "milliseconds before a build tries again"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between deletions of records"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "reads between checks of level 0"
  - "repair passes in a stored record"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rows in a Merkle leaf"
  - "seconds between sweeps of all agendas"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones in a page of cells"
  - "transactions cleaned up after their replies"
  - "versions skipped before a seek"
  - "writes wait to share a frame"
models: [counters]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: 500us, loss: 0%, duplicate: 5% }
disk: { latency: { median: 20us, p99: 100us }, survival: random }
workload:
  clients: 2
  duration: 1s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  remembers: true
  burst: 4
  races: true
  rate: 60/s
  keys: { count: 2, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { when: { message: replica_get, from: any, to: any, count: 1 }, from: 492.168ms, for: 132.197ms, disk_error: { node: n4, operation: read, file: wal, count: 9 } }
  - { when: { message: write_back, from: any, to: any, count: 1 }, from: 556.003ms, crash: { node: all, power: kept, down: 3.515ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
