# Found by `storm fuzz` in swarm, seed 4403; 1 runs failed this way.
# It fails with: comes to rest: n# was not readmitted with its new disk (n#: leader, term #, entry # of #, voters [n# n# n#], learners [], n#: follower, term #, entry # of #, vo
# Program: storm 0.1.0 7e8c7cfcc0692785. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 4403"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 4403
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 4s }
buggify_sites:
  - "Raft appends in flight"
  - "a clock jump is believed after a few seconds"
  - "a disk is filled with a few rows at a time"
  - "a lone write goes through the queue"
  - "a memtable is switched before it is full"
  - "a node does its own part late"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it appends"
  - "a read asks all replicas"
  - "a read leaves late repairs to the next"
  - "a read stalls before it asks about an intent"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a request stalls before it aborts a record"
  - "a reverse page ends within a row"
  - "a rotation waits before its syncs"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "an index grows by a few rows at a time"
  - "bytes in a step of a backup copy"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of hints waiting to be stored"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "candidate tables of a leveled compaction"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "clients write while a page is stored"
  - "documents converted concurrently"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "entries that a promoted learner may lag"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "proposal queues kept"
  - "repair passes in a stored record"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "rows in a Merkle leaf"
  - "rows in a batch of a restore"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "the blocks of a table are small"
  - "the metadata's log is cut early, and its states often compared"
  - "transactions cleaned up after their replies"
  - "writes wait to share a frame"
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, swap_addresses: true }
network: { latency: { median: 5ms, p99: 25ms }, loss: 1%, duplicate: 0.1% }
disk: { latency: { median: 20us, p99: 40us }, survival: nothing }
workload:
  clients: 3
  duration: 10s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  burst: 4
  rate: 40/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 1.669999s, wipe: { node: n2, down: 100ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
