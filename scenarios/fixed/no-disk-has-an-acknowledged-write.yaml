name: "generated from seed 930044"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 930044
generated: true
cluster: { nodes: 1, replication: 1, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n1: "eu/b" } }
buggify_sites:
  - "Raft appends in flight"
  - "a backup without a hold stalls"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a manifest is replaced early"
  - "a node does its own part late"
  - "a page of a scan ends after a few rows"
  - "a read asks all replicas"
  - "a replica refuses although it has room"
  - "a reverse page ends within a row"
  - "bytes in the head of a feed shard"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "cells read again concurrently"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "compaction reports kept"
  - "empty partitions skipped in a step of an index build"
  - "indexes change while a document is written"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "repair passes in a stored record"
  - "rows in a step of a reverse read"
  - "segments of a feed removed at once"
  - "writes wait to share a frame"
keyspaces: [{ kind: wide, replication: 1 }]
models: [documents, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 50ms }, loss: 0.1%, duplicate: 5% }
disk: { latency: { median: 20us, p99: 100us }, survival: random }
workload:
  clients: 7
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  remembers: true
  read_all_one_in: 4
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 90, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { every: 838.25ms..3s, from: 0s, until: 10s, for: 100ms..738.25ms, metadata: crash_leader }
  - { every: 1.123516s..3s, from: 0s, until: 10s, for: 100ms..1.023516s, metadata: transfer_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
