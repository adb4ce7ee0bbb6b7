name: "generated from seed 11508473"
about: >-
  The first transaction was refused as invalid while a third member owned no partition yet, because its records wanted three replicas. They now start with fewer.
seed: 11508473
generated: true
cluster: { nodes: 2, replication: 2, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m, zones: { n1: "eu/a" } }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a node is given a few of its hints at a time"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a publisher waits before it trims"
  - "a read stalls before it asks about an intent"
  - "a replica refuses although it has room"
  - "a request goes to another proposer"
  - "a row is written back to those who hold it too"
  - "a sweep stalls before it deletes a claim"
  - "a transaction waits before its commit"
  - "a write is forwarded twice at once"
  - "bytes first reserved for a reply"
  - "bytes in a Raft append"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes of WAL between checks of free space"
  - "bytes of a value that a digest replaces"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "bytes of values omitted from a page of cells"
  - "bytes salvaged in a batch of a range rebuild"
  - "candidate tables of a cleanup compaction"
  - "changes in an append to a feed"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "clients write while entries of an index are added"
  - "documents converted concurrently"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "entries that a promoted learner may lag"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "promises in a page"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "requests awaiting late replies"
  - "requests in a ballot"
  - "retention looks at a few cells at a time"
  - "rows in a step of a reverse read"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "tables that a compaction output overlaps"
  - "the cache forgets everything"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones before a scan skips them"
  - "writes wait to share a frame"
keyspaces: [{ kind: siblings, replication: 1 }, { kind: siblings, replication: 2 }, { kind: document, replication: 2 }]
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: 1ms, survival: everything, nodes: [{ node: n2, latency: 20ms }] }
workload:
  clients: 5
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  read_by: scan
  remembers: true
  burst: 4
  rate: 50/s
  keys: { count: 8, distribution: { zipf: 0.5 } }
  mix: { read: 90, write: 10, delete: 20 }
  value_bytes: 16..4000
  coordinators: any
faults:
  - { when: { node: any, operation: sync, file: wal, count: 5 }, from: 0s, for: 1.762881s..2.313659s, partition_one_way: { from: [n1], to: [n2] } }
  - { at: 7.109864s, rolling_restart: { power: lost, down: 1ms..500ms, between: 148.001ms..230.308ms } }
  - { every: 1.734706s..3s, from: 0s, until: 10s, for: 100ms..1.634706s, metadata: drain }
  - { every: 1.081105s..3s, from: 0s, until: 10s, for: 100ms..981.105ms, metadata: crash_leader }
  - { when: { node: n2, operation: sync, file: wal, count: 92 }, from: 4.122034s, crash: { node: n2, power: lost, down: 10ms..500ms } }
  - { when: { node: n2, operation: sync, file: wal, count: 94 }, from: 1.620719s, crash: { node: n2, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
