name: "generated from seed 921805"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 921805
generated: true
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800s }
buggify_sites:
  - "Raft appends in flight"
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a publisher waits before it appends"
  - "a publisher waits before it trims"
  - "a read stalls before it asks about an intent"
  - "a replica answers late"
  - "a request stalls before it aborts a record"
  - "a reverse page ends within a row"
  - "a rotation waits before its syncs"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "bytes in a step of a WAL segment copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of a value that a digest replaces"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "bytes salvaged in a batch of a range rebuild"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "entries that a promoted learner may lag"
  - "indexes change while a document is written"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "milliseconds between reclaims of space"
  - "open table files"
  - "proposal queues kept"
  - "repair passes in a stored record"
  - "replicas are compared again at once"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "rounds of repair for a page"
  - "rows in a step of a reverse read"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the metadata's log is cut early, and its states often compared"
  - "transactions cleaned up after their replies"
components: [engine]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 1ms, p99: 5ms }, survival: nothing }
workload:
  clients: 1
  duration: 1s
  timeout: 300ms
  consistency: { read: one, write: all, delete: all }
  burst: 8
  races: true
  rate: 30/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { when: { node: any, operation: rename, count: 1 }, from: 811.933ms, for: 53.328ms, disk_error: { node: any, operation: append, file: table, share: 5% } }
  - { at: 290.989ms, crash: { node: n1, power: lost, down: 13.671ms, again: { after: 338.694ms..461.887ms, times: 3 } } }
  - { at: 321.205ms, for: 74.665ms, directory_error: { node: n1, share: 5% } }
  - { every: 22ms, from: 803.831ms, until: 1s, for: 21.99ms, directory_error: { node: n1, nth: 2 } }
  - { at: 468.457ms, for: 57.214ms, disk_error: { node: n1, operation: append, file: current, nth: 4 } }
  - { at: 716.653ms, for: 55.205ms, full_disk: { node: n1, room_bytes: 4576 } }
  - { at: 261.999ms, crash: { node: n1, power: lost, down: 195us } }
  - { when: { node: any, operation: append, count: 1 }, from: 85.32ms, for: 75.079ms, disk_error: { node: n1, operation: read, nth: 1 } }
  - { when: { node: any, operation: sync, count: 1 }, from: 75.175ms, for: 92.692ms, disk_error: { node: n1, operation: read, file: wal, nth: 1 } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
