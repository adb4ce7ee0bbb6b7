name: "generated from seed 2333"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2333
generated: true
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "a backup without a hold stalls"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a lone write goes through the queue"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a node is of a newer build, and adds to its messages"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an opening waits between its log and its manifest"
  - "bytes computed in a ballot"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in the head of a feed shard"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes worth reclaiming"
  - "cells are reclaimed again at once"
  - "cells repaired by a read"
  - "changes in an outbox"
  - "clients write while a page is stored"
  - "clients write while entries of an index are added"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "promises in a page"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "repair passes in a stored record"
  - "requests in a ballot"
  - "rows in a page of a build"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones in a page of cells"
  - "transactions cleaned up after their replies"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
  - "writes wait to share a frame"
components: [engine]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 1ms }, loss: 0.1%, duplicate: 0.1% }
disk: { latency: { median: 1ms, p99: 2ms }, survival: random }
workload:
  clients: 1
  duration: 1s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  burst: 8
  races: true
  rate: 30/s
  keys: { count: 7, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 689.174ms, for: 82.46ms, disk_error: { node: any, operation: read, share: 20% } }
  - { every: 26ms, from: 97.093ms, until: 617.093ms, for: 25.99ms, full_disk: { node: n1, room_bytes: 32 } }
  - { at: 608.146ms, for: 50.974ms, short_read: { node: n1, file: wal, nth: 4 } }
  - { at: 444.588ms, for: 90.455ms, disk_error: { node: n1, operation: append, file: current } }
  - { when: { node: any, operation: sync, count: 1 }, from: 775.101ms, for: 49.617ms, full_disk: { node: n1, room_bytes: 32 } }
  - { when: { node: any, operation: append, count: 1 }, from: 802.678ms, for: 21.398ms, disk_error: { node: n1, operation: append, file: wal, nth: 4 } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
