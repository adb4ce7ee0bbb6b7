name: "generated from seed 11107793"
about: >-
  Nodes with little room refuse most of the reads of 128 shards. One at a time, those would outlast every timeout.
seed: 11107793
generated: true
cluster: { nodes: 5, replication: 2, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a backup stalls before its checkpoint"
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page of cells ends when little was found"
  - "a reverse page ends within a row"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before it resolves a key"
  - "a transaction waits before its commit"
  - "an index grows by a few rows at a time"
  - "bytes in a writeback of the WAL"
  - "bytes of a value that a digest replaces"
  - "cells repaired by a read"
  - "compaction reports kept"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "keys in a batch of a range rebuild"
  - "milliseconds between reclaims of space"
  - "pages streamed concurrently in a lane"
  - "readers see the tables of a merge late"
  - "requests awaiting late replies"
  - "retention looks at a few cells at a time"
  - "rows in a Merkle leaf"
  - "rows in a step of a reverse read"
  - "segments of a feed removed at once"
  - "streaming lanes per source"
  - "tombstones before a scan skips them"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
models: [keys, documents, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, disasters: true }
network: { latency: 5ms, loss: 0%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 160us }, survival: nothing }
workload:
  clients: 11
  duration: 18s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  races: true
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 90, write: 50, delete: 5 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { at: 5.568108s, for: 2.878635s..3.141291s, full_disk: { node: any, room_bytes: 0 } }
  - { at: 564.339ms, for: 568.612ms..3.736453s, full_disk: { node: n3, room_bytes: 0 } }
  - { at: 4.522723s, for: 1.218502s..3.701655s, throttled_disk: { node: any, bytes_per_second: 10000 } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
