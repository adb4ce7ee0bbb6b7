name: "generated from seed 1000000000000130"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1000000000000130
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a lone write goes through the queue"
  - "a merge waits before the manifest names its tables"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it trims"
  - "a read asks all replicas"
  - "a replica answers late"
  - "a request goes to another proposer"
  - "a reverse page ends within a row"
  - "a row is written back to those who hold it too"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "bytes in a Raft append"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of unconfirmed proposals in a partition"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "changes in an outbox"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "repair passes in a stored record"
  - "replicas are compared again at once"
  - "requests awaiting late replies"
  - "rows in a batch of a restore"
  - "rows in a step of a reverse read"
  - "rows of a scan read again concurrently"
  - "tables opened concurrently"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
  - "versions skipped before a seek"
  - "writes wait to share a frame"
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 1%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 160us }, survival: everything }
workload:
  clients: 3
  duration: 3s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  burst: 8
  rate: 2/s
  keys: { count: 6, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 253.616ms, for: 301.934ms, disk_error: { node: n1, operation: sync, file: current } }
  - { at: 292.562ms, bit_rot: { node: n1, file: table, bytes: 3 } }
  - { at: 435.201ms, for: 138.524ms, duplicate: { message: client_status, from: [n2], count: 19 } }
  - { at: 2.251523s, for: 36.296ms, disk_error: { node: n3, operation: read, file: wal } }
expect:
  lost_writes: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
