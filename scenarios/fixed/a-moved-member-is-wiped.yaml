name: "generated from seed 10806329"
about: >-
  A member swaps its address, and loses its disk before that is recorded. A node that joins later must reach it.
seed: 10806329
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 60m }
buggify_sites:
  - "Raft appends in flight"
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a merge waits before the manifest names its tables"
  - "a page of a scan ends after a few rows"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it appends"
  - "a publisher waits before it trims"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a rotation waits before its syncs"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "an opening waits between its log and its manifest"
  - "bytes in a step of a backup copy"
  - "bytes in a writeback of the WAL"
  - "bytes of WAL between checks of free space"
  - "bytes of a value that a digest replaces"
  - "bytes of hints waiting to be stored"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "candidate tables of a cleanup compaction"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "empty partitions skipped in a step of an index build"
  - "indexes change while a document is written"
  - "items of a batch run concurrently"
  - "milliseconds between appends to a feed"
  - "milliseconds between deletions of records"
  - "pages streamed concurrently in a lane"
  - "probes of level 0 before it is compacted"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "retention looks at a few cells at a time"
  - "tombstones in a page of cells"
  - "what was recovered is flushed at once"
models: [cells, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true, swap_addresses: true }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 3
  duration: 18s
  timeout: 2s
  consistency: { read: all, write: one, delete: one }
  target: carts
  rate: 40/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 1.098874s, wipe: { node: n1, down: 100ms } }
  - { at: 1.737968s, for: 812.395ms, throttled_disk: { node: n3, bytes_per_second: 100000 } }
  - { at: 2.450363s, wipe: { node: n1, down: 100ms } }
  - { at: 3.386773s, wipe: { node: n1, down: 100ms } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
