name: "generated from seed 903704"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 903704
generated: true
cluster: { nodes: 4, replication: 2, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a memtable is switched before it is full"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a precondition does not try to read without waiting"
  - "a replica answers late"
  - "a reverse page ends within a row"
  - "a row is written back to those who hold it too"
  - "bytes in a metadata WAL segment"
  - "bytes in a metadata memtable"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes of requests awaiting late replies"
  - "candidate tables of a leveled compaction"
  - "clients write while a page is stored"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries between metadata sweeps"
  - "entries in a step of an iterator"
  - "everything is merged though nobody asked"
  - "indexes change while a document is written"
  - "keys in a batch of a range rebuild"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "rows of a scan read again concurrently"
  - "tables that a compaction output overlaps"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
models: [cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0%, duplicate: 0% }
disk: { latency: 500us, survival: everything }
workload:
  clients: 2
  duration: 6s
  timeout: 300ms
  consistency: { read: 2, write: 2, delete: 2 }
  target: carts
  remembers: true
  races: true
  rate: 16/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: replica_reply, share: 10% } }
  - { when: { message: replica_reply, from: any, to: any, count: 1 }, from: 2.850042s, for: 2.390174s, metadata: drain }
  - { at: 1.115637s, for: 494.003ms, clock_drift: { node: any, by: 50000ppm } }
  - { when: { message: client_reply, from: any, to: any, count: 1 }, from: 2.748385s, for: 564.894ms, disk_error: { node: n4, operation: append, file: current, count: 16 } }
  - { at: 2.142764s, crash: { node: n1, power: lost, down: 60.546ms, again: { after: 129us..310us, times: 3 } } }
  - { when: { node: any, operation: read, count: 1 }, from: 5.318961s, crash: { node: any, power: lost, down: 17.578ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
