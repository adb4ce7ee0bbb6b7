name: "generated from seed 4000861"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 4000861
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: interval 10ms, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800s }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush waits before the manifest names its tables"
  - "a node has room for few requests"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an index grows by a few rows at a time"
  - "bytes in a Raft append"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "cells are reclaimed again at once"
  - "claims are swept again soon"
  - "compaction reports kept"
  - "entries that a promoted learner may lag"
  - "items of a batch run concurrently"
  - "milliseconds before a build tries again"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "proposal queues kept"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "rows in a batch of a restore"
  - "rows in a page of a build"
  - "tables opened concurrently"
  - "versions skipped before a seek"
models: [cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 1ms }, loss: 1%, duplicate: 0% }
disk: { latency: 500us, survival: everything }
workload:
  clients: 3
  duration: 3s
  timeout: 300ms
  consistency: { read: 3, write: 3, delete: 3 }
  read_all_one_in: 4
  rate: 20/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 50, delete: 15 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { when: { message: replica_put, from: any, to: any, count: 1 }, from: 1.205488s, crash: { node: all, power: kept, down: 595.312ms } }
  - { at: 2.307131s, for: 570.486ms, short_read: { node: n2, file: wal, count: 19 } }
  - { at: 1.025257s, for: 559.303ms, short_read: { node: any, file: manifest, nth: 5 } }
  - { at: 1.960955s, crash: { node: any, power: kept, down: 55.078ms, again: { after: 296.976ms..384.721ms, times: 2 } } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
