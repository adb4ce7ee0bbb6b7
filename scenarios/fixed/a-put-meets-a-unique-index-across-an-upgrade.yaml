name: "a put meets a unique index across an upgrade"
about: >-
  A put begins at cluster version 3, and ends at version 4 in a keyspace that has a unique index by then. It
  failed as an internal error, instead of running as a transaction.
seed: 3000557
generated: true
cluster: { nodes: 2, replication: 2, partitions: 2, durability: interval 200ms, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 16384, compaction: mixed, metadata: true, buggify: true, version: 3, upgrades: [{ at: 1.506s, to: 4 }, { at: 1.834s, to: 5 }], gc_grace: 800ms }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a lone write goes through the queue"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it appends"
  - "a read stalls before it asks about an intent"
  - "a replica answers late"
  - "a request goes to another proposer"
  - "a request stalls before it aborts a record"
  - "a rotation waits before its syncs"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "bytes in a batch of the metadata store"
  - "bytes in a step of a WAL segment copy"
  - "bytes in a step of a backup copy"
  - "bytes in the head of a feed shard"
  - "bytes of a value that a digest replaces"
  - "bytes of hints waiting to be stored"
  - "bytes salvaged in a batch of a range rebuild"
  - "changes in an outbox"
  - "clients write while entries of an index are added"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "entries that a promoted learner may lag"
  - "milliseconds before a build tries again"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "probes of level 0 before it is compacted"
  - "ranges in a page of an inventory"
  - "replicas are compared again at once"
  - "requests awaiting late replies"
  - "rows in a batch of a restore"
  - "rows of a scan read again concurrently"
  - "the cache forgets everything"
  - "transactions cleaned up after their replies"
  - "what was recovered is flushed at once"
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 50ms }, loss: 0.1%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 200us }, survival: random }
workload:
  clients: 2
  duration: 3s
  timeout: 300ms
  consistency: { read: one, write: one, delete: one }
  target: carts
  remembers: true
  burst: 4
  races: true
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_reply, share: 10% } }
  - { at: 1us, drop: { message: replica_hints, share: 90% } }
  - { when: { node: any, operation: read, count: 1 }, from: 103.118ms, for: 301.081ms, drop: { message: replica_put, from: [n1] } }
  - { when: { node: any, operation: create, count: 1 }, from: 822.168ms, for: 252.636ms, clock_drift: { node: n1, by: -50000ppm } }
  - { when: { node: any, operation: remove, count: 1 }, from: 2.047616s, for: 375.029ms, directory_error: { node: n2 } }
  - { when: { node: any, operation: read, count: 1 }, from: 297.72ms, for: 443.721ms, directory_error: { node: n2, operation: rename, count: 19 } }
expect:
  lost_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
