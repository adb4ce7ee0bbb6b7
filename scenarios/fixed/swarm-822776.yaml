name: "generated from seed 822776"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 822776
cluster: { nodes: 5, replication: 2, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n1: "eu/b", n2: "us/b", n4: "eu/b", n5: "eu/b" } }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a manifest is replaced early"
  - "a memtable is switched before it is full"
  - "a page that is compared ends after a few rows"
  - "a replica answers late"
  - "cells are reclaimed again at once"
  - "retention looks at a few cells at a time"
  - "what was recovered is flushed at once"
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 1ms, p99: 50ms }, loss: 1%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 160us }, survival: everything, nodes: [{ node: n3, latency: { median: 20ms, p99: 40ms } }] }
workload:
  clients: 7
  duration: 10s
  timeout: 1.2s
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  remembers: true
  rate: 5/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 80, delete: 5 }
  value_bytes: 16..4194304
  coordinators: any
faults:
  - { at: 7.676633s, for: 2.192127s..2.386328s, throttled_disk: { node: any, bytes_per_second: 10000 } }
  - { when: { message: write_back, from: any, to: any, count: 20 }, from: 6.009874s, for: 1.327385s..2.175394s, duplicate: { message: replica_put, from: [n5], to: [n4], share: 50% } }
  - { every: 3.634843s..4.028579s, from: 0s, until: 9.5s, for: 1.723394s..3.436049s, duplicate: { message: replica_reply, from: [n1] } }
expect:
  lost_writes: 0
  monotonic_reads: 0
  read_your_writes: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
