name: an index build waits while the only copy of some rows is corrupt
about: >-
  With one replica, nothing can heal a corrupt block. The build must not leave its rows out, so the check must not expect it
  to finish.
seed: 200835
generated: true
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms }
buggify_sites:
  - "Raft appends in flight"
  - "a clock jump is believed after a few seconds"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a merge makes many small tables"
  - "a merge waits before the manifest names its tables"
  - "a node does its own part late"
  - "a node is given a few of its hints at a time"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a page that is compared ends after a few rows"
  - "a read leaves late repairs to the next"
  - "a replica is asked twice"
  - "a row is written back to those who hold it too"
  - "an opening waits between its log and its manifest"
  - "bytes computed in a ballot"
  - "bytes in a batch of the metadata store"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a WAL segment copy"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "clients write while a page is stored"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries in a Raft append"
  - "entries in a step of an iterator"
  - "items of a batch run concurrently"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "promises in a page"
  - "ranges in a page of an inventory"
  - "repair passes in a stored record"
  - "replicas are compared again at once"
  - "requests in a ballot"
  - "rows of a scan read again concurrently"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "tombstones in a page of cells"
  - "what was recovered is flushed at once"
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 800us }, survival: random }
workload:
  clients: 2
  duration: 3s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  remembers: true
  rate: 66/s
  keys: { count: 3, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, delay: { share: 20%, latency: { median: 5ms, p99: 10ms } } }
  - { when: { message: client_reply, from: any, to: any, count: 1 }, from: 2.622354s, bit_rot: { node: any, file: table, bytes: 3 } }
  - { when: { node: any, operation: create, count: 1 }, from: 2.200528s, for: 262.454ms, drop: { message: client_put, from: [n1], nth: 2 } }
  - { when: { node: any, operation: remove, count: 1 }, from: 1.830859s, for: 398.99ms, full_disk: { node: n2, room_bytes: 8192 } }
  - { at: 1.947955s, for: 575.287ms, directory_error: { node: any, operation: create, nth: 2 } }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
