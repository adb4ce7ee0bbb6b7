name: "generated from seed 2000000000700441"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2000000000700441
generated: true
cluster: { nodes: 3, replication: 2, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a backup stalls before its checkpoint"
  - "a disk is filled with a few rows at a time"
  - "a memtable is switched before it is full"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a publisher waits before it appends"
  - "a publisher waits before it trims"
  - "a replica answers late"
  - "a request stalls before it aborts a record"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "an opening waits between its log and its manifest"
  - "bytes in a Raft append"
  - "bytes in a row kept for the next ballot"
  - "bytes in a writeback of the WAL"
  - "bytes in the head of a feed shard"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "candidate tables of a leveled compaction"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of a table rewrite"
  - "milliseconds between appends to a feed"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "proposal queues kept"
  - "replicas are compared again at once"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "rows in a step of a reverse read"
  - "rows of a scan read again concurrently"
  - "streaming lanes per source"
  - "tombstones in a page of cells"
keyspaces: [{ kind: siblings, replication: 3 }]
models: [transactions, tables]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 50ms }, survival: random }
workload:
  clients: 3
  duration: 3s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  rate: 20/s
  keys: { count: 2, distribution: uniform }
  mix: { read: 20, write: 50, delete: 40 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_reply, share: 10% } }
  - { at: 1us, drop: { message: replica_hints, share: 90% } }
  - { at: 383.682ms, for: 62.187ms, delay: { message: client_reply, from: [n3], latency: { median: 5ms, p99: 50ms } } }
  - { when: { node: any, operation: sync, count: 1 }, from: 1.222604s, crash: { node: n3, power: kept, down: 3.515ms } }
  - { when: { node: any, operation: append, count: 1 }, from: 1.225795s, for: 273.009ms, directory_error: { node: n3, operation: create } }
  - { at: 374.813ms, for: 468.122ms, isolate: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
