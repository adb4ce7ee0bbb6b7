# Found by `storm fuzz` in swarm, seed 1000000000100555; 1 runs failed this way.
# It fails with: comes to rest: look at its status before running it elsewhere + comes to rest: n# cannot read setting k#: timed out: this node is still working on the request
# Program: storm 0.1.0 9933fb8d1b5dce51. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 1000000000100555"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1000000000100555
generated: true
cluster: { nodes: 5, replication: 2, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "Raft appends in flight"
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a lone write goes through the queue"
  - "a manifest is replaced early"
  - "a memtable is switched before it is full"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a rotation waits before its syncs"
  - "a row is written back to those who hold it too"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an index grows by a few rows at a time"
  - "bytes computed in a ballot"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes in the head of a feed shard"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "cells are reclaimed again at once"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "entries in a step of a table rewrite"
  - "entries that a promoted learner may lag"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "proposal queues kept"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "requests awaiting late replies"
  - "rounds of repair for a page"
  - "rows in a step of a reverse read"
  - "segments of a feed removed at once"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "the log goes on in a new segment early"
  - "the metadata's log is cut early, and its states often compared"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
models: [documents, transactions]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 20ms, loss: 1%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random, nodes: [{ node: n1, latency: { median: 20ms, p99: 100ms } }] }
clocks: [{ node: n1, skew: 10ms, drift: -100ppm }, { node: n2, skew: -2s, drift: 5000ppm }, { node: n4, skew: -2s, drift: 0ppm }]
workload:
  clients: 6
  duration: 18s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  burst: 4
  races: true
  rate: 100/s
  keys: { count: 8, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 80, delete: 0 }
  value_bytes: 100..1000
  coordinators: owners
faults:
  - { when: { node: n4, operation: rename, count: 2, after: heal }, from: 5.597175s, for: 736.385ms..4.389207s, pause: { node: any } }
  - { at: 4.649455s, for: 4.06921s..4.96827s, bridge: { node: n5 } }
  - { every: 1.747583s..3s, from: 0s, until: 10s, for: 100ms..1.647583s, metadata: transfer_leader }
  - { every: 1.408797s..3s, from: 0s, until: 10s, for: 100ms..1.308797s, metadata: new_epoch }
  - { when: { node: n5, operation: sync, file: wal, count: 90 }, from: 5.325117s, crash: { node: n5, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 21 }, from: 4.420001s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n4, operation: sync, file: wal, count: 65 }, from: 8.989511s, crash: { node: n4, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
