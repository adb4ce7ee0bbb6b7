# Found by `storm fuzz` in swarm, seed 2001094; 1 runs failed this way.
# It fails with: reference models
# Program: storm 0.1.0 48d26e7b331c6f41. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 2001094"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2001094
generated: true
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a backup without a hold stalls"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before the manifest names its tables"
  - "a merge makes many small tables"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a node is of a newer build, and adds to its messages"
  - "a page that is compared ends after a few rows"
  - "a read asks all replicas"
  - "a rotation waits before its syncs"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before its commit"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes in a writeback of the WAL"
  - "bytes of readahead in a compaction"
  - "cells repaired by a read"
  - "claims are swept again soon"
  - "clients write while a page is stored"
  - "clients write while entries of an index are added"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "replicas are compared in a hurry"
  - "requests in a ballot"
  - "rows in a step of a reverse read"
  - "rows of a scan read again concurrently"
  - "tables opened concurrently"
  - "the metadata's log is cut early, and its states often compared"
  - "versions skipped before a seek"
models: [counters]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: 1ms, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 1
  duration: 8s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  burst: 8
  races: true
  rate: 25/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 50, write: 50, delete: 40 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { when: { message: replica_put, from: any, to: any, count: 1 }, from: 6.023726s, crash: { node: all, power: lost, down: 416.015ms } }
  - { at: 2.923487s, for: 564.235ms, metadata: rebalance }
  - { at: 1.468395s, for: 1.464147s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
