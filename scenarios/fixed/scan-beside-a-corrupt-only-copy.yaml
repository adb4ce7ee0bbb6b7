name: a row is read although the block after it is corrupt
about: >-
  A scan of the row may fail, because it reads the next entry too. The final read must then ask for the row alone.
seed: 402808
generated: true
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a manifest is replaced early"
  - "a merge makes many small tables"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is of a newer build, and adds to its messages"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a reverse page ends within a row"
  - "a row is written back to those who hold it too"
  - "an index grows by a few rows at a time"
  - "bytes in a Raft append"
  - "bytes in a row kept for the next ballot"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "entries that a promoted learner may lag"
  - "indexes change while a document is written"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "readers see the tables of a merge late"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "rows in a Merkle leaf"
  - "rows in a batch of a restore"
  - "rows of a scan read again concurrently"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "the blocks of a table are small"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 500us, p99: 1ms }, loss: 0.1%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 1ms }, survival: random }
workload:
  clients: 4
  duration: 1s
  timeout: 300ms
  consistency: { read: all, write: one, delete: one }
  target: cells
  rate: 60/s
  keys: { count: 7, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { when: { node: any, operation: read, count: 1 }, from: 686.473ms, for: 346.668ms, delay: { message: client_put, from: [n1], nth: 1, latency: { median: 100ms, p99: 100ms } } }
  - { at: 114.376ms, for: 349.988ms, stalled_disk: { node: n1 } }
  - { at: 480.742ms, crash: { node: any, power: lost, down: 344.531ms, again: { after: 2.139ms..3.219ms, times: 1 } } }
  - { when: { message: replica_get, from: any, to: any, count: 1 }, from: 398.565ms, for: 422.591ms, drop: { message: replica_reply, to: [n2] } }
  - { when: { message: replica_get, from: any, to: any, count: 1 }, from: 527.119ms, for: 558.226ms, duplicate: { message: write_back } }
  - { at: 453.421ms, bit_rot: { node: n2, file: table, bytes: 3 } }
expect:
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
