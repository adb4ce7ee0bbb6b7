name: "generated from seed 11008789"
about: >-
  Two members swap addresses, and the third loses its disk before they have found each other through it.
seed: 11008789
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a backup stalls before its checkpoint"
  - "a clock jump is believed after a few seconds"
  - "a node remembers little of what others miss"
  - "a read stalls before it asks about an intent"
  - "a replica refuses although it has room"
  - "a request stalls before it aborts a record"
  - "a reverse page ends within a row"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before it is resolved"
  - "bytes in a Raft append"
  - "bytes in a row kept for the next ballot"
  - "bytes in a writeback of the WAL"
  - "bytes of hints waiting to be stored"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of values omitted from a page of cells"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "cells are reclaimed again at once"
  - "claims are swept again soon"
  - "clients write while a page is stored"
  - "entries in a Raft append"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "pages streamed concurrently in a lane"
  - "ranges in a page of an inventory"
  - "replicas are compared in a hurry"
  - "retention looks at a few cells at a time"
  - "rows in a page of a build"
  - "rows of a scan read again concurrently"
  - "segments of a feed removed at once"
  - "tables opened concurrently"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones before a scan skips them"
  - "what was recovered is flushed at once"
  - "writes wait to share a frame"
keyspaces: [{ kind: lww, replication: 3 }, { kind: siblings, replication: 1 }, { kind: document, replication: 3 }]
models: [keys, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true, swap_addresses: true }
network: { latency: { median: 5ms, p99: 10ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 160us }, survival: random }
clocks: [{ node: n3, skew: 20s, drift: 0ppm }]
workload:
  clients: 3
  duration: 10s
  timeout: 1.1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  races: true
  rate: 40/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 169.272ms, drop: { message: replica_hints } }
  - { at: 1.054372s, for: 2.909935s, metadata: drain }
  - { at: 3.864307s, wipe: { node: n2, down: 100ms } }
  - { at: 4.561432s, for: 5.438568s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
