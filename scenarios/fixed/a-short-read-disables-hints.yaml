name: "generated from seed 11400186"
about: >-
  One short read at startup failed the loading of the stored hints, and the node kept no hint until its next restart. The load is now retried.
seed: 11400186
generated: true
cluster: { nodes: 2, replication: 2, partitions: 2, durability: none, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a lone write goes through the queue"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node remembers little of what others miss"
  - "a page of cells ends when little was found"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it appends"
  - "a publisher waits before it trims"
  - "a replica answers late"
  - "a reverse page ends within a row"
  - "a transaction stalls before it resolves a key"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "bytes computed in a ballot"
  - "bytes first reserved for a reply"
  - "bytes in a step of a WAL segment copy"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in the head of a feed shard"
  - "bytes of a value that a digest replaces"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "cells repaired by a read"
  - "claims are swept again soon"
  - "clients write while entries of an index are added"
  - "empty partitions skipped in a step of an index build"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "indexes change while a document is written"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds before a tombstone may be skipped"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "proposal queues kept"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are compared again at once"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "rows in a batch of a restore"
  - "rows in a page of a build"
  - "rows in a step of a reverse read"
  - "segments of a feed removed at once"
  - "tables opened concurrently"
  - "the cache forgets everything"
  - "tombstones before a scan skips them"
  - "tombstones in a page of cells"
  - "transactions cleaned up after their replies"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
  - "writes wait to share a frame"
keyspaces: [{ kind: siblings, replication: 2 }]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 10ms }, survival: random }
workload:
  clients: 4
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  burst: 8
  read_all_one_in: 2
  rate: 120/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 50, write: 50, delete: 15 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 733.138ms, crash: { node: n2, power: lost, down: 2.343ms } }
  - { at: 777.227ms, for: 430.076ms, isolate: { node: any } }
  - { when: { message: write_back, from: any, to: any, count: 1 }, from: 166.371ms, for: 171.28ms, full_disk: { node: n1, room_bytes: 0 } }
  - { at: 774.604ms, for: 31.127ms, short_read: { node: n2, file: table } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
