name: "what seed 702191 draws"
about: >-
  Cluster, workload and faults are drawn from the seed; what is expected follows from levels, damage and
  clocks.
seed: 702191
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a merge waits before the manifest names its tables"
  - "a page that is compared ends after a few rows"
  - "a read leaves late repairs to the next"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a row is written back to those who hold it too"
  - "cells are reclaimed again at once"
  - "indexes change while a document is written"
  - "readers see the tables of a merge late"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "the log goes on in a new segment early"
keyspaces: [{ kind: siblings, replication: 1 }]
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 10ms }, survival: random, nodes: [{ node: n3, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 5
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 40, write: 60, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { when: { node: n3, operation: sync, file: wal, count: 70 }, from: 1.261327s, crash: { node: n3, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 52 }, from: 1.292972s, crash: { node: n1, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
