name: "generated from seed 2000000000100704"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2000000000100704
generated: true
cluster: { nodes: 4, replication: 3, partitions: 4, durability: interval 10ms, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400s, zones: { n1: "us/a", n2: "us/a", n4: "us/a" } }
buggify_sites:
  - "Raft appends in flight"
  - "a disk is filled with a few rows at a time"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it trims"
  - "a read leaves late repairs to the next"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an index grows by a few rows at a time"
  - "bytes in a batch of the metadata store"
  - "bytes in a row kept for the next ballot"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in the head of a feed shard"
  - "bytes of results in the receipts of a row"
  - "candidate tables of a cleanup compaction"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "milliseconds between passes over the agenda"
  - "pages streamed concurrently in a lane"
  - "replicas are compared in a hurry"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rounds of repair for a page"
  - "rows in a Merkle leaf"
  - "rows in a step of a reverse read"
  - "rows of a scan read again concurrently"
  - "streaming lanes per source"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: lww, replication: 1 }]
models: [transactions, tables]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 200us }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 1ms }, survival: random }
workload:
  clients: 2
  duration: 8s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  races: true
  rate: 12/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..1500
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: write_back, share: 30% } }
  - { at: 4.363072s, for: 1.197522s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
