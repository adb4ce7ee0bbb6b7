name: "generated from seed 5167"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 5167
generated: true
cluster: { nodes: 3, replication: 3, partitions: 64, durability: none, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 4s, zones: { n1: "us/a" } }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a manifest is replaced early"
  - "a memtable is switched before it is full"
  - "cells are reclaimed again at once"
  - "clients write while a page is stored"
  - "clients write while entries of an index are added"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "the blocks of a table are small"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: wide, replication: 3 }]
models: [keys, documents, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 1ms, loss: 0.1%, duplicate: 0.1% }
disk: { latency: 1ms, survival: random, nodes: [{ node: n1, latency: { median: 20ms, p99: 100ms } }, { node: n3, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 7
  duration: 18s
  timeout: 1.1s
  consistency: { read: all, write: one, delete: one }
  remembers: true
  read_all_one_in: 2
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 80, delete: 5 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { at: 2.386654s, for: 358.858ms..410.709ms, lying_sync: { node: n1 } }
  - { at: 8.211991s, for: 555.479ms..752.688ms, lying_sync: { node: n3, file: wal } }
  - { at: 618.039ms, for: 637.361ms..711.611ms, slow_disk: { node: n2, by: 30 } }
  - { at: 8.024342s, for: 339.748ms..401.867ms, slow_disk: { node: any, by: 30 } }
  - { at: 5.433637s, for: 70.75ms..438.277ms, pause: { node: n1 } }
  - { when: { node: any, operation: append, count: 5 }, from: 0s, for: 149.115ms..346.558ms, pause: { node: any } }
  - { at: 4.394052s, for: 34.433ms..319.575ms, lying_sync: { node: n2, file: folders, count: 1 } }
  - { every: 1.724104s..2.594457s, from: 0s, until: 9.5s, for: 55.918ms..448.772ms, pause: { node: any } }
  - { every: 738.676ms..3.481806s, from: 0s, until: 9.5s, for: 112.944ms..319.661ms, lying_sync: { node: any, file: wal, count: 12 } }
  - { at: 2.373115s, for: 76.129ms..114.612ms, lying_sync: { node: n1, file: table, share: 50% } }
  - { at: 8.412684s, for: 426.451ms..454.031ms, pause: { node: n3 } }
  - { at: 1.679883s, for: 174.001ms..700.692ms, lying_sync: { node: any, file: wal, nth: 3 } }
  - { when: { message: replica_reply, from: n2, to: any, count: 5 }, from: 0s, for: 203.788ms..747.408ms, slow_disk: { node: n1, by: 30 } }
  - { every: 2.954355s..4.03304s, from: 0s, until: 9.5s, for: 189.241ms..585.562ms, lying_sync: { node: any, file: folders } }
  - { at: 6.806589s, for: 180.619ms..535.56ms, pause: { node: any } }
  - { at: 2.93789s, for: 50.669ms..194.989ms, slow_disk: { node: n3, by: 2 } }
  - { every: 1.079051s..2.321793s, from: 0s, until: 9.5s, for: 189.946ms..293.769ms, slow_disk: { node: any, by: 30 } }
  - { every: 4.322239s..4.686944s, from: 0s, until: 9.5s, for: 136.087ms..247.215ms, lying_sync: { node: n3, file: wal } }
  - { when: { message: replica_put, from: any, to: any, count: 1 }, from: 0s, for: 594.495ms..761.154ms, slow_disk: { node: n1, by: 30 } }
  - { at: 3.203589s, for: 304.063ms..823.728ms, lying_sync: { node: any, file: folders, share: 50% } }
  - { when: { message: replica_get, from: any, to: any, count: 1 }, from: 3.567944s, for: 487.239ms..821.646ms, slow_disk: { node: n3, by: 30 } }
  - { at: 1.407824s, for: 60.211ms..369.948ms, slow_disk: { node: n2, by: 2 } }
  - { every: 1.172721s..3s, from: 0s, until: 10s, for: 100ms..1.072721s, metadata: drain }
  - { every: 1.72912s..3s, from: 0s, until: 10s, for: 100ms..1.62912s, metadata: drain }
  - { every: 1.223637s..3s, from: 0s, until: 10s, for: 100ms..1.123637s, metadata: pause_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
