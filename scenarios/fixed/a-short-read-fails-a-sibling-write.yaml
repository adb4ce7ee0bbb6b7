name: "generated from seed 12608493"
about: >-
  A repeated write of a sibling passed one replica's `corrupt_data` on to the client.
  It is now `unavailable`, like other writes.
seed: 12608493
generated: true
cluster: { nodes: 3, replication: 2, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "a backup stalls before its checkpoint"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a read asks all replicas"
  - "a replica answers late"
  - "a request stalls before it aborts a record"
  - "a row is written back to those who hold it too"
  - "a transaction waits before it is resolved"
  - "a transaction's coordinator is taken for dead"
  - "bytes in a Raft append"
  - "bytes in a metadata WAL segment"
  - "bytes of a value that a digest replaces"
  - "bytes of recent writes kept for range preconditions"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "claims are swept again soon"
  - "clients write while entries of an index are added"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of an iterator"
  - "indexes change while a document is written"
  - "keys in a batch of a range rebuild"
  - "milliseconds between passes over the agenda"
  - "repair passes in a stored record"
  - "requests in a ballot"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "segments of a feed removed at once"
  - "tables that a compaction output overlaps"
  - "tombstones in a page of cells"
models: [counters]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 500us }, loss: 1%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 10ms }, survival: everything }
workload:
  clients: 2
  duration: 1s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  burst: 8
  races: true
  rate: 60/s
  keys: { count: 7, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { when: { message: client_reply, from: any, to: any, count: 1 }, from: 471.861ms, for: 519.713ms, misdirected_read: { node: any, file: table, nth: 4 } }
  - { at: 880.878ms, for: 598.557ms, full_disk: { node: n1, room_bytes: 8192 } }
  - { at: 375.961ms, for: 85.37ms, short_read: { node: n3, file: table } }
  - { at: 117.778ms, crash: { node: n2, power: lost, down: 2.343ms } }
  - { at: 345.511ms, for: 551.283ms, drop: { message: replica_reply, to: [n3] } }
  - { at: 468.709ms, for: 310.09ms, short_read: { node: n2, file: table } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
