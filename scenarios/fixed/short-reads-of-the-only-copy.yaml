name: "generated from seed 803851"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 803851
generated: true
cluster: { nodes: 3, replication: 2, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a page that is compared ends after a few rows"
  - "a read leaves late repairs to the next"
  - "bytes in a read of the WAL"
  - "bytes of readahead in a compaction"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "candidate tables of a leveled compaction"
  - "cells repaired by a read"
  - "entries between metadata sweeps"
  - "items of a batch run concurrently"
  - "pages streamed concurrently in a lane"
  - "readers see the tables of a merge late"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "the metadata's log is cut early, and its states often compared"
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 2ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 2.5ms }, survival: nothing }
workload:
  clients: 2
  duration: 1s
  timeout: 300ms
  consistency: { read: all, write: one, delete: one }
  target: carts
  burst: 4
  rate: 60/s
  keys: { count: 5, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: write_back, share: 30% } }
  - { when: { message: client_reply, from: any, to: any, count: 1 }, from: 765.328ms, for: 112.818ms, metadata: crash_leader }
  - { when: { message: replica_put, from: any, to: any, count: 1 }, from: 494.354ms, for: 202.859ms, short_read: { node: n2 } }
  - { at: 758.688ms, for: 61.014ms, delay: { message: presence, share: 5%, latency: { median: 50ms, p99: 100ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
