name: "generated from seed 11702710"
about: >-
  Every retry of a node's start was another log entry with its own sync, and the log grew as fast as it committed. A retry now shares the entry of its first attempt.
seed: 11702710
generated: true
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 400s }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a backup without a hold stalls"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a merge makes many small tables"
  - "a page of a scan ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a reverse page ends within a row"
  - "a row is written back to those who hold it too"
  - "a sweep stalls before it deletes a claim"
  - "a transaction waits before its commit"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "candidate tables of a leveled compaction"
  - "cells are reclaimed again at once"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "indexes change while a document is written"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "probes of level 0 before it is compacted"
  - "reads between checks of level 0"
  - "repair passes in a stored record"
  - "requests awaiting late replies"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "rows in a page of a build"
  - "segments of a feed removed at once"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 1ms, p99: 50ms }, survival: everything }
workload:
  clients: 3
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  burst: 8
  rate: 200/s
  keys: { count: 7, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 393.037ms, for: 562.845ms, disk_error: { node: n2, operation: sync, file: wal, count: 18 } }
  - { when: { node: any, operation: rename, count: 1 }, from: 408.083ms, for: 135.744ms, drop: { message: replica_scan } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
