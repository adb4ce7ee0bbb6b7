name: "generated from seed 2000000000700530"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2000000000700530
generated: true
cluster: { nodes: 4, replication: 2, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a backup stalls before its checkpoint"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a node has room for few requests"
  - "a page of a scan ends after a few rows"
  - "a page that is compared ends after a few rows"
  - "a read asks all replicas"
  - "a request stalls before it aborts a record"
  - "a rotation waits before its syncs"
  - "a transaction stalls before it resolves a key"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a transaction's coordinator is taken for dead"
  - "an opening waits between its log and its manifest"
  - "bytes in a Raft append"
  - "bytes of hints waiting to be stored"
  - "bytes of unconfirmed proposals in a partition"
  - "candidate tables of a leveled compaction"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "replicas are compared in a hurry"
  - "the cache forgets everything"
  - "what was recovered is flushed at once"
models: [transactions, tables]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 1ms, p99: 50ms }, survival: nothing }
workload:
  clients: 2
  duration: 8s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: defaults
  burst: 4
  rate: 25/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 50, delete: 15 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { when: { node: any, operation: rename, count: 1 }, from: 3.608275s, for: 475.085ms, metadata: new_epoch }
  - { at: 6.082569s, for: 841.501ms, metadata: drain }
  - { at: 4.153826s, for: 268.48ms, directory_error: { node: any, share: 20% } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
