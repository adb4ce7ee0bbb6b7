name: "generated from seed 12200242"
about: >-
  A forwarded write that is given less than its remaining time fails while a quorum could still answer.
seed: 12200242
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: none, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a flush waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a request goes to another proposer"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before its commit"
  - "a transaction's coordinator is taken for dead"
  - "bytes computed in a ballot"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a step of a backup copy"
  - "bytes of WAL between checks of free space"
  - "bytes of requests awaiting late replies"
  - "bytes of unconfirmed proposals in a partition"
  - "candidate tables of a cleanup compaction"
  - "cells are reclaimed again at once"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "clients write while entries of an index are added"
  - "empty partitions skipped in a step of an index build"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "replicas are asked in another order"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "rows in a page of a build"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 25ms }, survival: everything }
workload:
  clients: 2
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  burst: 8
  rate: 120/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 20, write: 50, delete: 40 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: replica_reply, share: 10% } }
  - { when: { node: any, operation: append, count: 1 }, from: 127.745ms, crash: { node: n3, power: lost, down: 7.031ms } }
  - { at: 697.921ms, crash: { node: n3, power: lost, down: 206.25ms, again: { after: 7us..32us, times: 3 } } }
  - { when: { node: any, operation: create, count: 1 }, from: 306.641ms, for: 40.402ms, disk_error: { node: n3, operation: append, file: wal } }
  - { at: 1us, delay: { message: client_metadata, from: [n1, n2, n3], share: 40%, latency: { median: 5ms, p99: 100ms } } }
  - { at: 1us, delay: { message: client_reply, to: [n1, n2, n3], share: 40%, latency: { median: 5ms, p99: 25ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
