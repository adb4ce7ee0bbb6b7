name: "generated from seed 1064135"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1064135
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a flush makes several small tables"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a memtable is switched before it is full"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a read leaves late repairs to the next"
  - "a replica answers late"
  - "a reverse page ends within a row"
  - "cells are reclaimed again at once"
  - "indexes change while a document is written"
  - "replicas are asked in another order"
  - "the cache forgets everything"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: wide, replication: 3 }, { kind: linearizable, replication: 1 }]
models: [documents, cells]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 25ms }, loss: 1%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 4ms }, survival: everything }
workload:
  clients: 4
  duration: 10s
  timeout: 1.1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1.741441s, for: 8s, drop: { message: group_append, to: [n4] } }
  - { at: 1.741441s, for: 8s, drop: { message: replica_put, from: [n3], to: [n1] } }
  - { at: 1us, drop: { message: replica_hints } }
  - { at: 2.741441s, for: 5s, metadata: drain }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
