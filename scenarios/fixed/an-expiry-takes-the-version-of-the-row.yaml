name: "generated from seed 11400671"
about: >-
  A ballot directly above its row had one version for an expiry and a write, so a feed showed a version twice. Such a ballot is now replaced by a higher one.
seed: 11400671
generated: true
cluster: { nodes: 4, replication: 2, partitions: 8, durability: none, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "Raft appends in flight"
  - "a backup stalls before its checkpoint"
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a flush makes several small tables"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a publisher waits before it appends"
  - "a read asks all replicas"
  - "a read leaves late repairs to the next"
  - "a read stalls before it asks about an intent"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a request stalls before it aborts a record"
  - "a reverse page ends within a row"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an opening waits between its log and its manifest"
  - "bytes first reserved for a reply"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a step of a backup copy"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of WAL between checks of free space"
  - "bytes of hints waiting to be stored"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "cells are reclaimed again at once"
  - "cells repaired by a read"
  - "changes in an outbox"
  - "clients write while entries of an index are added"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "entries that a promoted learner may lag"
  - "everything is merged though nobody asked"
  - "indexes change while a document is written"
  - "keys in a batch of a range rebuild"
  - "milliseconds between passes over the agenda"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "probes of level 0 before it is compacted"
  - "promises in a page"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "reads between checks of level 0"
  - "repair passes in a stored record"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rows in a batch of a restore"
  - "rows of a scan read again concurrently"
  - "the metadata's log is cut early, and its states often compared"
  - "transactions cleaned up after their replies"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: lww, replication: 1 }]
models: [counters]
operator: { backups: true, foreign_node: false, accepts_loss: true, reopens: true }
network: { latency: { median: 200us, p99: 2ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random }
workload:
  clients: 4
  duration: 24s
  timeout: 1.5s
  consistency: { read: 2, write: one, delete: one }
  target: keyspace
  rate: 40/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 25, write: 35, delete: 40 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 4.155037s, for: 10.603885s, partition: [[n3, n1], [n4, n2]] }
  - { at: 14.758922s, for: 7.040243s, metadata: drain }
  - { at: 14.758922s, drop: { message: replica_hints } }
  - { at: 15.594983s, wipe: { node: n4, down: 85.203ms..476.836ms } }
  - { at: 15.972809s, for: 6.280443s, delay: { message: write_back, from: [n1], to: [n4], nth: 5, latency: { median: 1ms, p99: 10ms } } }
  - { at: 16.394721s, for: 6.989737s, clock_drift: { node: n2, by: 50000ppm } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 1, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
