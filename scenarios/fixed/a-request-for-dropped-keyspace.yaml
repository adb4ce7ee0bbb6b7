name: "generated from seed 10006319"
about: >-
  A request for a dropped internal keyspace reaches its proposer. It must be refused at once.
seed: 10006319
generated: true
cluster: { nodes: 3, replication: 2, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 800s }
buggify_sites:
  - "a backup stalls before its checkpoint"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a manifest is replaced early"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a read asks all replicas"
  - "a sweep stalls before it deletes a claim"
  - "a transaction's coordinator is taken for dead"
  - "bytes computed in a ballot"
  - "bytes of WAL between checks of free space"
  - "candidate tables of a cleanup compaction"
  - "claims are swept again soon"
  - "clients write while a page is stored"
  - "entries in a step of a table rewrite"
  - "indexes change while a document is written"
  - "milliseconds before a build tries again"
  - "pages streamed concurrently in a lane"
  - "probes of level 0 before it is compacted"
  - "proposal queues kept"
  - "readers see the tables of a merge late"
  - "reads between checks of level 0"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "rows in a step of a reverse read"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
  - "the blocks of a table are small"
  - "what was recovered is flushed at once"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 2ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 5ms }, survival: nothing }
workload:
  clients: 4
  duration: 1s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  burst: 8
  rate: 120/s
  keys: { count: 2, distribution: uniform }
  mix: { read: 20, write: 50, delete: 40 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: write_back, share: 30% } }
  - { at: 564.243ms, for: 41.32ms, drop: { message: client_put, count: 10 } }
  - { at: 36.168ms, crash: { node: n3, power: kept, down: 472.265ms } }
  - { when: { node: any, operation: sync, count: 1 }, from: 229.54ms, crash: { node: any, power: kept, down: 270.703ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
