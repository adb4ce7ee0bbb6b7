name: "generated from seed 7001194"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 7001194
generated: true
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a backup without a hold stalls"
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a read leaves late repairs to the next"
  - "a read stalls before it asks about an intent"
  - "a replica is asked twice"
  - "a reverse page ends within a row"
  - "a rotation waits before its syncs"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a transaction waits before its intents"
  - "a write is forwarded twice at once"
  - "bytes in a batch of the metadata store"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in the head of a feed shard"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "clients write while a page is stored"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries between metadata sweeps"
  - "entries in a step of a table rewrite"
  - "entries that a promoted learner may lag"
  - "items of a batch run concurrently"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "promises in a page"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "rounds of repair for a page"
  - "rows in a batch of a restore"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: document, replication: 3 }]
models: [documents, counters, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, disasters: true }
network: { latency: 100us, loss: 0%, duplicate: 0% }
disk: { latency: 1ms, survival: nothing, nodes: [{ node: n1, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 4
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  races: true
  rate: 40/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 3.270239s, crash: { node: n2, power: kept, down: 619.399ms } }
  - { at: 3.564396s, for: 528.7ms, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
