name: "generated from seed 1010562"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1010562
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a node has room for few requests"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "cells are reclaimed again at once"
  - "clients write while entries of an index are added"
  - "the blocks of a table are small"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: wide, replication: 1 }, { kind: document, replication: 3 }, { kind: siblings, replication: 1 }]
models: [keys, documents]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, swap_addresses: true }
network: { latency: { median: 5ms, p99: 10ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 4
  duration: 16s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  rate: 40/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 9s, for: 5s, isolate: { node: n4 } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
