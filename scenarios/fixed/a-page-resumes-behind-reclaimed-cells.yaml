name: "generated from seed 9403729"
about: >-
  A page ends within a column. The next quorum has a stale replica, and one that has reclaimed the next cells. No evicted cell may return.
seed: 9403729
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a migration looks at a few documents at a time"
  - "a page of a scan ends after a few rows"
  - "a rotation waits before its syncs"
  - "a row is written back to those who hold it too"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before it is resolved"
  - "a write is forwarded twice at once"
  - "bytes in a batch of the metadata store"
  - "bytes in a read of the WAL"
  - "bytes in a row kept for the next ballot"
  - "bytes in the head of a feed shard"
  - "bytes of a value that a digest replaces"
  - "bytes of recent writes kept for range preconditions"
  - "cells are reclaimed again at once"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "empty partitions skipped in a step of an index build"
  - "entries that a promoted learner may lag"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between deletions of records"
  - "milliseconds between passes over the agenda"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "ranges in a page of an inventory"
  - "requests awaiting late replies"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 4ms }, survival: everything }
workload:
  clients: 1
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  races: true
  rate: 60/s
  keys: { count: 2, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 464.224ms, for: 515.672ms, lying_sync: { node: n1, file: current } }
  - { at: 96.891ms, for: 461.004ms, full_disk: { node: n1, room_bytes: 0 } }
  - { at: 257.929ms, for: 41.091ms, directory_error: { node: n1, operation: list, nth: 4 } }
  - { at: 417.04ms, for: 442.848ms, partition_one_way: { from: [n3, n2], to: [n1] } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
