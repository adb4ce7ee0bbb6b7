name: "generated from seed 9501310"
about: >-
  A node on a slow disk refuses requests for half a second while it shuts down. Its restart explains that.
seed: 9501310
generated: true
cluster: { nodes: 5, replication: 3, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a migration looks at a few documents at a time"
  - "a page of cells ends when little was found"
  - "a precondition does not try to read without waiting"
  - "a read asks all replicas"
  - "a request goes to another proposer"
  - "a rotation waits before its syncs"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "bytes first reserved for a reply"
  - "bytes in a metadata memtable"
  - "bytes of WAL between checks of free space"
  - "bytes of requests awaiting late replies"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "claims are swept again soon"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of an iterator"
  - "keys in a batch of a range rebuild"
  - "milliseconds between deletions of records"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "probes of level 0 before it is compacted"
  - "proposal queues kept"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are compared again at once"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rows in a batch of a restore"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "versions skipped before a seek"
models: [keys, documents]
operator: { backups: true, foreign_node: true, accepts_loss: true, reopens: true }
network: { latency: { median: 1ms, p99: 2ms }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: everything, nodes: [{ node: n4, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 10
  duration: 18s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  burst: 4
  rate: 100/s
  keys: { count: 8, distribution: { zipf: 1.5 } }
  mix: { read: 50, write: 10, delete: 5 }
  value_bytes: 16..4000
  coordinators: any
faults:
  - { at: 4.407649s, crash: { node: all, power: kept, down: 351.589ms..483.748ms } }
  - { at: 2.63826s, for: 2.513003s..3.783163s, slow_node: { node: any, by: 2 } }
  - { when: { message: replica_get, from: n4, to: any, count: 20 }, from: 7.977743s, wipe: { node: n3, down: 1.046ms..1.14ms } }
  - { every: 1.469626s..3s, from: 0s, until: 10s, for: 100ms..1.369626s, metadata: strand_leader }
  - { every: 1.190238s..3s, from: 0s, until: 10s, for: 100ms..1.090238s, metadata: transfer_leader }
  - { when: { node: n1, operation: sync, file: wal, count: 53 }, from: 7.384321s, crash: { node: n1, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
