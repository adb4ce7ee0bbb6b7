name: "generated from seed 245"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 245
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a page of cells ends when little was found"
  - "a replica refuses although it has room"
  - "cells are reclaimed again at once"
  - "readers see the tables of a merge late"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "retention looks at a few cells at a time"
  - "the blocks of a table are small"
keyspaces: [{ kind: linearizable, replication: 3 }]
operator: { backups: true, foreign_node: false, accepts_loss: true }
network: { latency: { median: 1ms, p99: 2ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: everything }
workload:
  clients: 3
  duration: 11.255897s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  rate: 30/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 2.174664s, bit_rot: { node: n1, file: table, bytes: 3 } }
  - { at: 10.255897s, wipe: { node: n2, down: 530.989ms } }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
