name: "a readmission waits behind a backlog"
about: >-
  A wiped node asks to be readmitted while the metadata group has no majority. A slow voter then stores the
  backlog one entry at a time, and that progress was taken for a standstill.
seed: 3000489
generated: true
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a flush waits before the manifest names its tables"
  - "a lone write goes through the queue"
  - "a manifest is replaced early"
  - "a merge makes many small tables"
  - "a merge waits before the manifest names its tables"
  - "a node does its own part late"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it trims"
  - "a read stalls before it asks about an intent"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a request stalls before it aborts a record"
  - "a reverse page ends within a row"
  - "a rotation waits before its syncs"
  - "a row is written back to those who hold it too"
  - "a sweep stalls before it deletes a claim"
  - "a transaction waits before its commit"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an index grows by a few rows at a time"
  - "bytes computed in a ballot"
  - "bytes first reserved for a reply"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "candidate tables of a leveled compaction"
  - "cells are reclaimed again at once"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "clients write while entries of an index are added"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "entries that a promoted learner may lag"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "milliseconds between deletions of records"
  - "milliseconds between passes over the agenda"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "reads between checks of level 0"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "rows in a Merkle leaf"
  - "rows in a batch of a restore"
  - "rows of a scan read again concurrently"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
  - "versions skipped before a seek"
  - "writes wait to share a frame"
keyspaces: [{ kind: linearizable, replication: 3 }]
models: [documents, counters, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0.1%, duplicate: 0.1% }
disk: { latency: { median: 1ms, p99: 10ms }, survival: random, nodes: [{ node: n3, latency: { median: 20ms, p99: 40ms } }] }
workload:
  clients: 10
  duration: 18s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  races: true
  rate: 50/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { when: { message: client_reply, from: n3, to: any, count: 20 }, from: 0s, for: 454.681ms..1.065152s, short_read: { node: n2, file: table, share: 20% } }
  - { at: 8.577394s, wipe: { node: any, down: 1.419167s..2.584338s } }
  - { at: 1.449046s, for: 4.631458s..4.745185s, short_read: { node: n3, nth: 4 } }
  - { every: 1.643348s..3s, from: 0s, until: 10s, for: 100ms..1.543348s, metadata: rebalance }
  - { every: 1.803549s..3s, from: 0s, until: 10s, for: 100ms..1.703549s, metadata: pause_leader }
  - { when: { node: n1, operation: sync, file: wal, count: 89 }, from: 3.967461s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 64 }, from: 6.743325s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n3, operation: sync, file: wal, count: 98 }, from: 996.224ms, crash: { node: n3, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
