name: "generated from seed 960090"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 960090
cluster: { nodes: 5, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush makes several small tables"
  - "a node does its own part late"
  - "a node is given a few of its hints at a time"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "an index grows by a few rows at a time"
  - "cells are reclaimed again at once"
  - "readers see the tables of a merge late"
  - "the metadata's log is cut early, and its states often compared"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: linearizable, replication: 3 }, { kind: document, replication: 3 }]
models: [cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, swap_addresses: true }
network: { latency: { median: 5ms, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 800us }, survival: random }
workload:
  clients: 5
  duration: 16s
  timeout: 3s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  remembers: true
  rate: 40/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
