name: "generated from seed 287"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 287
generated: true
cluster: { nodes: 2, replication: 2, partitions: 2, durability: none, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800s }
buggify_sites:
  - "Raft appends in flight"
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a lone write goes through the queue"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a page that is compared ends after a few rows"
  - "a request stalls before it aborts a record"
  - "a reverse page ends within a row"
  - "a sweep stalls before it deletes a claim"
  - "a transaction waits before it is resolved"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "bytes in a batch of the metadata store"
  - "bytes in a read of the WAL"
  - "bytes in a row kept for the next ballot"
  - "bytes of readahead in a compaction"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "cells are reclaimed again at once"
  - "clients write while entries of an index are added"
  - "open table files"
  - "promises in a page"
  - "replicas are asked in another order"
  - "rounds of repair for a page"
  - "rows in a page of a build"
  - "the blocks of a table are small"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 2.5ms }, survival: nothing }
workload:
  clients: 3
  duration: 3s
  timeout: 300ms
  consistency: { read: one, write: one, delete: one }
  target: carts
  burst: 4
  rate: 40/s
  keys: { count: 7, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 2.432701s, for: 441.91ms, delay: { message: replica_hints, from: [n2], to: [n1], share: 20%, latency: { median: 5ms, p99: 50ms } } }
  - { at: 534.268ms, for: 424.514ms, delay: { message: metadata_reply, latency: { median: 5ms, p99: 100ms } } }
  - { at: 1.348664s, crash: { node: n2, power: kept, down: 1.171ms } }
  - { at: 2.63314s, for: 40.016ms, pause: { node: any } }
  - { at: 876.299ms, for: 476.256ms, lying_sync: { node: n1, file: folders } }
  - { at: 282.03ms, for: 329.57ms, duplicate: { message: client_metadata, from: [n2], to: [n1], nth: 1 } }
  - { at: 2.515383s, for: 204.5ms, partition_one_way: { from: [c1, n1, n2], to: [c2, c0] } }
expect:
  lost_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
