name: an index is wanted again while it is being dropped
about: >-
  A node restarts with metadata from before an index was created, and begins to drop it. When the metadata has caught
  up, the node must finish the drop and build the index again.
seed: 51319
generated: true
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "a flush waits before it removes the log"
  - "a node does its own part late"
  - "a node is given a few of its hints at a time"
  - "a page of cells ends when little was found"
  - "a precondition does not try to read without waiting"
  - "a replica answers late"
  - "bytes in a batch of the metadata store"
  - "bytes in a read of the WAL"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes of recent writes kept for range preconditions"
  - "cells are reclaimed again at once"
  - "cells read again concurrently"
  - "compaction reports kept"
  - "entries that a promoted learner may lag"
  - "open table files"
  - "rows in a batch of a restore"
  - "tables opened concurrently"
  - "the log goes on in a new segment early"
  - "versions skipped before a seek"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 2ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 160us }, survival: everything }
workload:
  clients: 3
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 200/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 50, write: 50, delete: 30 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { when: { probe: "command: CreateIndex", node: n2, count: 3, delay: 1.011ms }, from: 0s, crash: { node: n2, power: kept, down: 227ms } }
  - { at: 166.732ms, crash: { node: n2, power: lost, down: 237ms } }
  - { at: 349.708ms, for: 300.411ms, metadata: new_epoch }
  - { at: 681.148ms, for: 83.607ms, disk_error: { node: n2, operation: sync } }
expect:
  lost_writes: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
