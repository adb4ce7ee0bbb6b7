name: "generated from seed 11110276"
about: >-
  A proposal reaches no disk, and GC removes its promise. The lower row that repair has spread is then chosen, which is no fork.
seed: 11110276
generated: true
cluster: { nodes: 4, replication: 3, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "Raft appends in flight"
  - "a flush waits before the manifest names its tables"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is of a newer build, and adds to its messages"
  - "a partition is claimed with its last promise"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a rotation waits before its syncs"
  - "a transaction waits before it is resolved"
  - "a write is forwarded twice at once"
  - "an index grows by a few rows at a time"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of a value that a digest replaces"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes of values omitted from a page of cells"
  - "candidate tables of a leveled compaction"
  - "cells read again concurrently"
  - "clients write while a page is stored"
  - "compaction reports kept"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between deletions of records"
  - "open table files"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "repair passes in a stored record"
  - "requests in a ballot"
  - "rounds of repair for a page"
  - "seconds between sweeps of all agendas"
  - "streaming lanes per source"
  - "the cache forgets everything"
  - "tombstones before a scan skips them"
  - "tombstones in a page of cells"
  - "what was recovered is flushed at once"
models: [counters]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 5ms }, survival: nothing }
workload:
  clients: 3
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  rate: 200/s
  keys: { count: 2, distribution: uniform }
  mix: { read: 20, write: 50, delete: 40 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: write_back, share: 30% } }
  - { at: 708.58ms, for: 143.983ms, drop: { message: replica_repair } }
  - { at: 491.806ms, for: 289.078ms, read_only_disk: { node: n4 } }
  - { when: { node: any, operation: remove, count: 1 }, from: 210.715ms, crash: { node: n2, power: kept, down: 3.515ms } }
  - { at: 885.323ms, for: 287.688ms, drop: { message: client_status, count: 12 } }
  - { at: 346.037ms, for: 103.843ms, duplicate: { message: client_reply, from: [n3] } }
  - { at: 778.516ms, for: 309.801ms, delay: { message: replica_put, from: [n4], to: [n1], share: 50%, latency: { median: 50ms, p99: 50ms } } }
  - { at: 814.577ms, for: 421.203ms, delay: { message: replica_get, from: [n3], latency: { median: 50ms, p99: 100ms } } }
  - { at: 1us, delay: { message: client_metadata, from: [n1, n2, n3, n4], share: 40%, latency: { median: 30ms, p99: 30ms } } }
  - { at: 1us, delay: { message: client_reply, to: [n1, n2, n3, n4], share: 40%, latency: { median: 5ms, p99: 50ms } } }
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
