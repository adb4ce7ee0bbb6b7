name: "generated from seed 830547"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 830547
cluster: { nodes: 3, replication: 3, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a manifest is replaced early"
  - "a memtable is switched before it is full"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page of cells ends when little was found"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "cells are reclaimed again at once"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: wide, replication: 1 }]
operator: { backups: true, foreign_node: false, accepts_loss: true }
network: { latency: { median: 5ms, p99: 10ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 1ms }, survival: random, nodes: [{ node: n1, latency: 5ms }] }
workload:
  clients: 7
  duration: 10s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  read_all_one_in: 2
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 50, delete: 5 }
  value_bytes: 16..4000
  coordinators: any
faults:
  - { at: 6.195336s, for: 840.979ms..1.160645s, unmount: { node: n3 } }
  - { every: 2.230773s..4.64336s, from: 0s, until: 9.5s, for: 83.83ms..711.552ms, full_disk: { node: n1, room_bytes: 1000 } }
  - { when: { node: n1, operation: append, count: 1 }, from: 8.492635s, for: 2.765718s..3.240023s, duplicate: { message: replica_get, count: 15 } }
  - { at: 4.719694s, for: 1.339251s..1.447483s, read_only_disk: { node: n3 } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
