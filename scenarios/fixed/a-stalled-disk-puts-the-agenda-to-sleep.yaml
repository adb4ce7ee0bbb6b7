name: "generated from seed 11603184"
about: >-
  After a scan that met a stalled disk, the agenda paused twenty times as long, and expiries and abandoned transactions waited. The pause now has a limit.
seed: 11603184
generated: true
cluster: { nodes: 1, replication: 1, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 8192, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a backup without a hold stalls"
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a replica is asked twice"
  - "a transaction stalls before it resolves a key"
  - "a write is forwarded twice at once"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "bytes in a step of a backup copy"
  - "bytes in a writeback of the WAL"
  - "bytes of a value that a digest replaces"
  - "bytes of recent writes kept for range preconditions"
  - "keys in a batch of a range rebuild"
  - "milliseconds between passes over the agenda"
  - "milliseconds between reclaims of space"
  - "promises in a page"
  - "retention looks at a few cells at a time"
  - "rows in a page of a build"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "versions skipped before a seek"
keyspaces: [{ kind: lww, replication: 1 }, { kind: lww, replication: 1 }]
models: [keys, documents, cells, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 500us, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 6
  duration: 10s
  timeout: 1.5s
  consistency: { read: one, write: one, delete: one }
  remembers: true
  rate: 100/s
  keys: { count: 16, distribution: { zipf: 0.5 } }
  mix: { read: 50, write: 50, delete: 5 }
  value_bytes: 16..4000
  coordinators: any
faults:
  - { at: 2.528354s, for: 3.236364s..4.871243s, throttled_disk: { node: n1, bytes_per_second: 100000 } }
  - { at: 525.981ms, for: 2.277635s..3.756051s, stalled_disk: { node: n1 } }
  - { at: 3.055414s, for: 627.897ms..3.38337s, corrupt: { from: [n1], to: [n1], share: 20% } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
