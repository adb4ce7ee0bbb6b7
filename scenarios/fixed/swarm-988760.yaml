name: "generated from seed 988760"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 988760
cluster: { nodes: 3, replication: 3, partitions: 128, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a merge waits before the manifest names its tables"
  - "a replica is asked twice"
  - "cells are reclaimed again at once"
  - "everything is merged though nobody asked"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "retention looks at a few cells at a time"
  - "the blocks of a table are small"
keyspaces: [{ kind: lww, replication: 3 }]
models: [cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, access: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 20us, p99: 40us }, survival: nothing, nodes: [{ node: n3, latency: { median: 20ms, p99: 40ms } }] }
workload:
  clients: 11
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 200/s
  keys: { count: 16, distribution: { zipf: 1.5 } }
  mix: { read: 20, write: 80, delete: 5 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { at: 5.307839s, for: 267.671ms..4.080884s, slow_link: { from: [n3, n1], to: [n2], latency: { median: 10ms, p99: 20ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
