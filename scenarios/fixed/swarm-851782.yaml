name: "generated from seed 851782"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 851782
cluster: { nodes: 4, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a page that is compared ends after a few rows"
  - "a read leaves late repairs to the next"
  - "an opening waits between its log and its manifest"
  - "cells are reclaimed again at once"
  - "clients write while a page is stored"
  - "readers see the tables of a merge late"
  - "replicas are compared again at once"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: linearizable, replication: 4 }]
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1%, duplicate: 0% }
disk: { latency: 20us, survival: random }
workload:
  clients: 5
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  rate: 50/s
  keys: { count: 4, distribution: { zipf: 1.5 } }
  mix: { read: 50, write: 80, delete: 5 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { at: 7.343588s, crash: { node: n2, power: lost, down: 1.696ms..1.96ms } }
  - { at: 9.317729s, crash: { node: all, power: kept, down: 1.198ms..1.536ms } }
  - { at: 8.305888s, bit_rot: { node: n2, file: table, bytes: 1 } }
  - { at: 1.422683s, for: 2.561976s..2.807028s, partition: [[n4], [n1, n2, n3]] }
  - { every: 1.540199s..3s, from: 0s, until: 10s, for: 100ms..1.440199s, metadata: transfer_leader }
  - { when: { node: n1, operation: sync, file: wal, count: 85 }, from: 5.624201s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n4, operation: sync, file: wal, count: 72 }, from: 5.520777s, crash: { node: n4, power: lost, down: 10ms..500ms } }
  - { when: { node: n3, operation: sync, file: wal, count: 87 }, from: 6.22825s, crash: { node: n3, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
