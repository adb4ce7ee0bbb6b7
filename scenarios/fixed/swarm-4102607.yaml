name: "generated from seed 4102607"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 4102607
generated: true
cluster: { nodes: 6, replication: 1, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 65536, memtable_bytes: 16384, memory_bytes: 65536, compaction: mixed, buggify: true, gc_grace: 1000s }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a backup without a hold stalls"
  - "a commit waits between its append and its sync"
  - "a node has room for few requests"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a publisher waits before it appends"
  - "a publisher waits before it trims"
  - "a read asks all replicas"
  - "a read leaves late repairs to the next"
  - "a read stalls before it asks about an intent"
  - "a request goes to another proposer"
  - "a request stalls before it aborts a record"
  - "a reverse page ends within a row"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before its intents"
  - "an index grows by a few rows at a time"
  - "bytes in the head of a feed shard"
  - "bytes of a value that a digest replaces"
  - "bytes of requests awaiting late replies"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "cells are reclaimed again at once"
  - "cells read again concurrently"
  - "changes in an append to a feed"
  - "claims are swept again soon"
  - "entries between metadata sweeps"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between appends to a feed"
  - "milliseconds between deletions of records"
  - "milliseconds between passes over the agenda"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "requests awaiting late replies"
  - "rows in a step of a reverse read"
  - "writes wait to share a frame"
models: [cells, transactions]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 400us }, survival: nothing }
workload:
  clients: 3
  duration: 2s
  timeout: 1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  remembers: true
  rate: 4/s
  keys: { count: 2, distribution: uniform }
  mix: { read: 50, write: 50, delete: 40 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 682.078ms, for: 876.171ms, delay: { message: client_metadata, to: [n4], count: 9, latency: { median: 5ms, p99: 100ms } } }
  - { at: 502.805ms, for: 33.978ms, short_read: { node: any, file: wal, count: 3 } }
  - { when: { probe: "backup: a hold is released", node: n3, count: 1, delay: 18.485ms }, from: 0s, crash: { node: n3, power: lost, down: 31.256ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
