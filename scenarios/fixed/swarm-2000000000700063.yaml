name: "generated from seed 2000000000700063"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2000000000700063
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800s, zones: { n1: "eu/b", n2: "eu/a", n3: "eu/a" } }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it appends"
  - "a read stalls before it asks about an intent"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a request stalls before it aborts a record"
  - "a sweep stalls before it deletes a claim"
  - "a transaction waits before its commit"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "an index grows by a few rows at a time"
  - "bytes in a Raft append"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes of hints waiting to be stored"
  - "bytes of results in the receipts of a row"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "indexes change while a document is written"
  - "milliseconds before a build tries again"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tombstones in a page of cells"
models: [transactions, tables]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 200us }, loss: 1%, duplicate: 1% }
disk: { latency: 1ms, survival: everything }
workload:
  clients: 3
  duration: 6s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  burst: 4
  races: true
  rate: 33/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, delay: { share: 20%, latency: { median: 20ms, p99: 100ms } } }
  - { at: 2.988097s, crash: { node: any, power: lost, down: 117.187ms, again: { after: 3us..359us, times: 1 } } }
  - { at: 254.659ms, for: 668.597ms, delay: { message: client_put, count: 1, latency: { median: 50ms, p99: 100ms } } }
  - { at: 1.607401s, for: 144.474ms, full_disk: { node: any, room_bytes: 0 } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
