name: "generated from seed 821593"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 821593
cluster: { nodes: 3, replication: 2, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a node remembers little of what others miss"
  - "a read leaves late repairs to the next"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "cells are reclaimed again at once"
  - "the metadata's log is cut early, and its states often compared"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: linearizable, replication: 3 }]
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: 20us, survival: random, nodes: [{ node: n1, latency: { median: 5ms, p99: 50ms } }] }
workload:
  clients: 1
  duration: 10s
  timeout: 1.2s
  consistency: { read: one, write: all, delete: all }
  target: cells
  rate: 5/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..4194304
  coordinators: outsiders
faults:
  - { every: 1.673472s..3s, from: 0s, until: 10s, for: 100ms..1.573472s, metadata: strand_leader }
  - { every: 1.668155s..3s, from: 0s, until: 10s, for: 100ms..1.568155s, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
