name: "generated from seed 2367"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2367
generated: true
cluster: { nodes: 2, replication: 2, partitions: 2, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 1.6s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a node does its own part late"
  - "a page of cells ends when little was found"
  - "a publisher waits before it trims"
  - "a read leaves late repairs to the next"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before its commit"
  - "a transaction waits before its intents"
  - "a write is forwarded twice at once"
  - "an opening waits between its log and its manifest"
  - "bytes in a batch of the metadata store"
  - "bytes in a read of the WAL"
  - "bytes of hints waiting to be stored"
  - "cells repaired by a read"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "documents converted concurrently"
  - "entries that a promoted learner may lag"
  - "milliseconds between appends to a feed"
  - "milliseconds between reclaims of space"
  - "promises in a page"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "rows in a batch of a restore"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "the log goes on in a new segment early"
  - "transactions cleaned up after their replies"
  - "writes wait to share a frame"
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 200us }, survival: nothing }
workload:
  clients: 2
  duration: 3s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  burst: 8
  races: true
  rate: 20/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, delay: { share: 20%, latency: { median: 20ms, p99: 100ms } } }
  - { at: 1.78325s, for: 550.97ms, delay: { message: client_get, count: 6, latency: { median: 5ms, p99: 25ms } } }
  - { at: 2.29878s, for: 569.153ms, disk_error: { node: n2, operation: append, file: manifest, share: 50% } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
