name: "generated from seed 12614063"
about: >-
  A failed sync after lying ones left acknowledged writes in the page cache alone, where disk images cannot judge them.
  As with relaxed durability, such a plan expects `lost_final_writes` but not `lost_writes`.
seed: 12614063
generated: true
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit waits between its append and its sync"
  - "a manifest is replaced early"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a publisher waits before it trims"
  - "a read stalls before it asks about an intent"
  - "a transaction waits before its intents"
  - "a write is forwarded twice at once"
  - "bytes computed in a ballot"
  - "bytes of WAL between checks of free space"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of unconfirmed proposals in a partition"
  - "cells repaired by a read"
  - "changes in an outbox"
  - "entries in a step of a table rewrite"
  - "milliseconds before a build tries again"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "probes of level 0 before it is compacted"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "rows in a page of a build"
  - "seconds between sweeps of all agendas"
  - "streaming lanes per source"
  - "the blocks of a table are small"
  - "writes wait to share a frame"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, access: true, chores: false }
network: { latency: { median: 100us, p99: 1ms }, loss: 1%, duplicate: 0% }
disk: { latency: 500us, survival: nothing }
workload:
  clients: 3
  duration: 1s
  timeout: 300ms
  consistency: { read: one, write: one, delete: one }
  read_all_one_in: 4
  rate: 120/s
  keys: { count: 5, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 381.305ms, for: 522.345ms, disk_error: { node: n1, operation: sync, share: 5% } }
  - { when: { node: any, operation: read, count: 1 }, from: 255.032ms, for: 284.742ms, short_read: { node: n1, file: table } }
  - { at: 729.663ms, for: 225.818ms, disk_error: { node: any, operation: read, file: table } }
  - { at: 392.777ms, for: 589.763ms, lying_sync: { node: n1, file: wal } }
  - { at: 200.689ms, for: 217.291ms, slow_disk: { node: n1, by: 2 } }
  - { when: { message: replica_reply, from: any, to: any, count: 1 }, from: 262.745ms, for: 258.65ms, disk_error: { node: any, operation: append } }
  - { at: 497.339ms, crash: { node: n1, power: kept, down: 35.156ms } }
expect:
  lost_final_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
