name: "generated from seed 10602052"
about: >-
  The network loses 4% of its frames. The last listing of the model must repeat a page, because few listings lose none.
seed: 33
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 400s }
buggify_sites:
  - "a backup stalls before its checkpoint"
  - "a backup without a hold stalls"
  - "a clock jump is believed after a few seconds"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a lone write goes through the queue"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a node remembers little of what others miss"
  - "a page of cells ends when little was found"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a read asks all replicas"
  - "a read stalls before it asks about an intent"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a replica refuses although it has room"
  - "a request stalls before it aborts a record"
  - "a row is written back to those who hold it too"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before its intents"
  - "bytes computed in a ballot"
  - "bytes first reserved for a reply"
  - "bytes in a step of a WAL segment copy"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of a value that a digest replaces"
  - "bytes of hints waiting to be stored"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of values omitted from a page of cells"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "cells are reclaimed again at once"
  - "cells repaired by a read"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "entries in a step of an iterator"
  - "entries that a promoted learner may lag"
  - "indexes change while a document is written"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds between deletions of records"
  - "milliseconds between passes over the agenda"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "rows in a step of a reverse read"
  - "seconds between sweeps of all agendas"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones before a scan skips them"
  - "transactions cleaned up after their replies"
  - "what was recovered is flushed at once"
models: [documents]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 200us }, loss: 4%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 3
  duration: 8s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  burst: 8
  races: true
  rate: 25/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 2.380117s, for: 3.084417s, metadata: rebalance }
  - { at: 2.380117s, for: 4.704109s, partition: [[n1, n3], [n2]] }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
