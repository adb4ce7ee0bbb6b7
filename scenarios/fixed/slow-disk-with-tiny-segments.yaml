name: a slow disk with tiny WAL segments
about: >-
  With segments of 1 KiB, each commit takes four syncs, which saturate the slow disk of n3. The liveness check counted
  one, and took the timeouts for a failure to recover.
seed: 11551
generated: true
cluster: { nodes: 4, replication: 2, partitions: 8, durability: none, max_clock_offset: 100ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a memtable is switched before it is full"
  - "a node is given a few of its hints at a time"
  - "a page of a scan ends after a few rows"
  - "a replica answers late"
  - "cells are reclaimed again at once"
  - "clients write while a page is stored"
  - "clients write while entries of an index are added"
models: [keys, documents]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 5ms, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 1ms }, survival: nothing, nodes: [{ node: n3, latency: { median: 10ms, p99: 40ms } }] }
workload:
  clients: 4
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  rate: 30/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { every: 1.709056s..2s, from: 0s, until: 10s, for: 1.609056s, metadata: rebalance }
  - { at: 5.73652s, crash: { node: n4, power: kept, down: 4s } }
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
