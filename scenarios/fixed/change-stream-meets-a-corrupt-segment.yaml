name: a change stream reports a corrupt WAL segment
about: >-
  The start of the segment after an unsealed one is corrupt. The stream returned no changes for ever.
seed: 400209
generated: true
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 400s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a memtable is switched before it is full"
  - "a merge waits before the manifest names its tables"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is of a newer build, and adds to its messages"
  - "a node remembers little of what others miss"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "bytes in a Raft append"
  - "bytes in a batch of the metadata store"
  - "bytes in a metadata memtable"
  - "bytes in a row kept for the next ballot"
  - "bytes in a step of a backup copy"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "clients write while entries of an index are added"
  - "documents converted concurrently"
  - "entries between metadata sweeps"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "entries that a promoted learner may lag"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "promises in a page"
  - "ranges in a page of an inventory"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "rounds of repair for a page"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "tombstones in a page of cells"
  - "what was recovered is flushed at once"
components: [engine]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 1ms }, survival: random }
workload:
  clients: 3
  duration: 1s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  races: true
  rate: 30/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { when: { message: client_get, from: any, to: any, count: 1 }, from: 324.042ms, for: 40.021ms, full_disk: { node: n1, room_bytes: 192 } }
  - { at: 16.426ms, crash: { node: n1, power: lost, down: 19.531ms } }
  - { every: 26ms, from: 483.096ms, until: 1s, for: 25.99ms, directory_error: { node: n1, share: 5% } }
  - { every: 2ms, from: 816.522ms, until: 856.522ms, for: 1.99ms, disk_error: { node: n1, operation: append, file: manifest } }
  - { at: 53.509ms, for: 49.896ms, full_disk: { node: any, room_bytes: 2624 } }
  - { every: 4ms, from: 712.973ms, until: 792.973ms, for: 3.99ms, disk_error: { node: any, operation: read, file: table, nth: 1 } }
  - { at: 448.76ms, for: 65.986ms, disk_error: { node: n1, operation: sync, nth: 3 } }
  - { at: 89.136ms, crash: { node: n1, power: lost, down: 5.468ms } }
  - { at: 623.298ms, for: 78.74ms, disk_error: { node: n1, operation: append, file: manifest, share: 5% } }
  - { every: 14ms, from: 870.037ms, until: 1s, for: 13.99ms, short_read: { node: n1, file: current, share: 5% } }
  - { at: 442.099ms, for: 32.631ms, disk_error: { node: n1, operation: sync, nth: 3 } }
  - { every: 2ms, from: 763.892ms, until: 803.892ms, for: 1.99ms, disk_error: { node: n1, operation: append, file: current, count: 7 } }
  - { every: 30ms, from: 592.406ms, until: 1s, for: 29.99ms, disk_error: { node: n1, operation: sync, file: table } }
  - { at: 916.675ms, bit_rot: { node: n1, bytes: 10 } }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
