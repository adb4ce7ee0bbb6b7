name: "generated from seed 1000000000000168"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1000000000000168
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800s, zones: { n1: "eu/b", n2: "us/a", n3: "eu/b" } }
buggify_sites:
  - "Raft appends in flight"
  - "a clock jump is believed after a few seconds"
  - "a flush waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a partition is claimed with its last promise"
  - "a replica answers late"
  - "a request goes to another proposer"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "an index grows by a few rows at a time"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of requests awaiting late replies"
  - "bytes of unconfirmed proposals in a partition"
  - "cells are reclaimed again at once"
  - "cells read again concurrently"
  - "changes in an outbox"
  - "clients write while a page is stored"
  - "clients write while entries of an index are added"
  - "entries in a Raft append"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "repair passes in a stored record"
  - "replicas are compared in a hurry"
  - "rounds of repair for a page"
  - "rows in a batch of a restore"
  - "streaming lanes per source"
  - "transactions cleaned up after their replies"
  - "writes wait to share a frame"
models: [transactions]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 1ms, p99: 5ms }, survival: random }
workload:
  clients: 2
  duration: 6s
  timeout: 300ms
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: registers
  remembers: true
  races: true
  rate: 33/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { when: { node: any, operation: sync_dir, count: 1 }, from: 5.056745s, for: 1.965039s, metadata: isolate_leader }
  - { at: 2.087816s, crash: { node: n1, power: lost, down: 13.671ms } }
  - { at: 1.618187s, for: 977.752ms, directory_error: { node: n3, nth: 1 } }
  - { at: 913.926ms, for: 769.832ms, clog: { from: [n2], to: [n1, n3] } }
expect:
  lost_writes: 0
  monotonic_reads: 0
  read_your_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
