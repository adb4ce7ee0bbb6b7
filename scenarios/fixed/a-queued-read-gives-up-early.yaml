name: "generated from seed 900258"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 900258
generated: true
cluster: { nodes: 3, replication: 3, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 8192, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n1: "us/b", n2: "eu/b", n3: "eu/b" } }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a flush waits before it removes the log"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a node has room for few requests"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it trims"
  - "a read stalls before it asks about an intent"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a rotation waits before its syncs"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "a write is forwarded twice at once"
  - "an opening waits between its log and its manifest"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of results in the receipts of a row"
  - "bytes salvaged in a batch of a range rebuild"
  - "cells read again concurrently"
  - "changes in an append to a feed"
  - "clients write while entries of an index are added"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "milliseconds before a build tries again"
  - "pages streamed concurrently in a lane"
  - "ranges in a page of an inventory"
  - "rows in a batch of a restore"
  - "the blocks of a table are small"
  - "transactions cleaned up after their replies"
  - "what was recovered is flushed at once"
models: [cells, transactions]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 1ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 160us }, survival: random, nodes: [{ node: n3, latency: 20ms }] }
clocks: [{ node: n2, skew: -10ms, drift: 0ppm }]
workload:
  clients: 9
  duration: 18s
  timeout: 1.2s
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: documents
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 80, delete: 5 }
  value_bytes: 16..16
  coordinators: owners
faults:
  - { when: { message: replica_get, from: any, to: any, count: 2 }, from: 0s, for: 819.014ms..821.757ms, clock_strobe: { node: n3, by: 5ms, every: 20ms } }
  - { at: 2.552235s, for: 283.427ms..399.831ms, clock_strobe: { node: n2, by: -10s, every: 20ms } }
  - { at: 5.40586s, for: 249.158ms..594.382ms, clock_strobe: { node: n2, by: -5ms, every: 1ms } }
  - { every: 2.264289s..4.405782s, from: 0s, until: 9.5s, for: 229.845ms..546.073ms, clock_strobe: { node: any, by: -5ms, every: 1ms } }
  - { at: 8.162001s, for: 416.649ms..698.033ms, clock_strobe: { node: any, by: -10s, every: 300ms } }
  - { at: 4.059882s, for: 56.398ms..569.145ms, clock_strobe: { node: any, by: 5ms, every: 1ms } }
  - { at: 7.138014s, for: 47.173ms..514.534ms, clock_strobe: { node: n1, by: 10s, every: 20ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 33 }, from: 7.992201s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 30 }, from: 777.919ms, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 46 }, from: 3.691343s, crash: { node: n1, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
