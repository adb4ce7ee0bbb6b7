name: a misread replaces a WAL segment
about: >-
  A read returned the wrong bytes while recovery copied the last segment. The copy replaced the intact segment, and
  every write in it was lost.
seed: 20289
generated: true
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 800s }
buggify_sites:
  - "a flush makes several small tables"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page that is compared ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a row is written back to those who hold it too"
  - "bytes in a Raft append"
  - "bytes in a metadata WAL segment"
  - "bytes in a metadata memtable"
  - "bytes in a step of a WAL segment copy"
  - "bytes of readahead in a compaction"
  - "bytes salvaged in a batch of a range rebuild"
  - "cells read again concurrently"
  - "documents converted concurrently"
  - "entries in a step of an iterator"
  - "keys in a batch of a range rebuild"
  - "pages streamed concurrently in a lane"
  - "repair passes in a stored record"
  - "requests awaiting late replies"
  - "retention looks at a few cells at a time"
  - "rows of a scan read again concurrently"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tombstones in a page of cells"
models: [documents]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 500us, p99: 1ms }, loss: 0%, duplicate: 1% }
disk: { latency: 20us, survival: random }
workload:
  clients: 2
  duration: 3s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  rate: 20/s
  keys: { count: 7, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 1.761065s, crash: { node: any, power: lost, down: 183ms } }
  - { at: 509.281ms, crash: { node: all, power: lost, down: 1ms } }
  - { at: 616.198ms, for: 271.381ms, drip: { from: [c1, n1], to: [c0], every: 10ms } }
  - { at: 1.978004s, for: 262.101ms, disk_error: { node: n1, operation: append, nth: 4 } }
  - { when: { node: any, operation: read, count: 1 }, from: 2.317692s, for: 205.022ms, throttled_disk: { node: n1, bytes_per_second: 10000 } }
  - { at: 451.191ms, for: 70.714ms, misdirected_read: { node: n1 } }
  - { at: 313.105ms, crash: { node: n1, power: lost, down: 202ms } }
  - { at: 1.878776s, crash: { node: n1, power: kept, down: 5ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
