name: "generated from seed 10603127"
about: >-
  Requests that compete for one key fill the admission window. Those for other keys must still run.
seed: 10603127
generated: true
cluster: { nodes: 5, replication: 3, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 4s }
buggify_sites:
  - "a backup without a hold stalls"
  - "a lone write goes through the queue"
  - "a memtable is switched before it is full"
  - "a merge waits before the manifest names its tables"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a page of cells ends when little was found"
  - "a partition is claimed with its last promise"
  - "a read leaves late repairs to the next"
  - "a replica refuses although it has room"
  - "a rotation waits before its syncs"
  - "a row is written back to those who hold it too"
  - "a transaction stalls before it resolves a key"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "bytes computed in a ballot"
  - "bytes first reserved for a reply"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of hints waiting to be stored"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "cells read again concurrently"
  - "claims are swept again soon"
  - "clients write while entries of an index are added"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of an iterator"
  - "probes of level 0 before it is compacted"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "requests awaiting late replies"
  - "rows in a Merkle leaf"
  - "rows in a page of a build"
  - "rows in a step of a reverse read"
  - "seconds between sweeps of all agendas"
  - "tables that a compaction output overlaps"
  - "versions skipped before a seek"
keyspaces: [{ kind: siblings, replication: 5 }]
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, access: true }
network: { latency: { median: 20ms, p99: 100ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 20us, p99: 200us }, survival: random }
workload:
  clients: 6
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  remembers: true
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { every: 1.217021s..3s, from: 0s, until: 10s, for: 100ms..1.117021s, metadata: crash_leader }
  - { every: 1.071602s..3s, from: 0s, until: 10s, for: 100ms..971.602ms, metadata: new_epoch }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
