# Found by `storm fuzz` in swarm, seed 14600970; 1 runs failed this way.
# It fails with: invariant: every higher ballot builds on a chosen row
# Program: storm 0.1.5 d4972059e12735d4. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "generated from seed 14600970"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 14600970
generated: true
cluster: { nodes: 1, replication: 1, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, metadata: true, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a lone write goes through the queue"
  - "a migration looks at a few documents at a time"
  - "a node does its own part late"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a partition is claimed with its last promise"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a read asks all replicas"
  - "a read leaves late repairs to the next"
  - "a replica answers late"
  - "a replica is asked twice"
  - "a request stalls before it aborts a record"
  - "a rotation waits before its syncs"
  - "a row is written back to those who hold it too"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before it resolves a key"
  - "a transaction stalls before one of its intents"
  - "a transaction waits before it is resolved"
  - "a transaction waits before its commit"
  - "a write is forwarded twice at once"
  - "bytes in a batch of the metadata store"
  - "bytes in a step of a backup copy"
  - "bytes in a stored piece of a metadata snapshot"
  - "bytes in a writeback of the WAL"
  - "bytes of a value that a digest replaces"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of unconfirmed proposals in a partition"
  - "bytes salvaged in a batch of a range rebuild"
  - "bytes worth reclaiming"
  - "cells read again concurrently"
  - "cells repaired by a read"
  - "changes in an outbox"
  - "claims are swept again soon"
  - "clients write while a page is stored"
  - "clients write while entries of an index are added"
  - "compaction reports kept"
  - "documents converted concurrently"
  - "empty partitions skipped in a step of an index build"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "entries in a step of a table rewrite"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds before a tombstone may be skipped"
  - "open table files"
  - "pages streamed concurrently in a lane"
  - "probes of level 0 before it is compacted"
  - "promises in a page"
  - "proposal queues kept"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "rounds of repair for a page"
  - "rows of a scan read again concurrently"
  - "seconds between sweeps of all agendas"
  - "streaming lanes per source"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "the log goes on in a new segment early"
  - "the metadata's log is cut early, and its states often compared"
  - "tombstones before a scan skips them"
  - "what was recovered is flushed at once"
  - "writes wait to share a frame"
models: [keys, documents, cells, counters]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 20ms, p99: 40ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 200us }, survival: everything }
workload:
  clients: 8
  duration: 10s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  burst: 4
  rate: 200/s
  keys: { count: 1, distribution: uniform }
  mix: { read: 50, write: 80, delete: 0 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 1.374353s, for: 1.510697s..1.565948s, flapping: { groups: [[c0], [n1, c5, c3, c2, c6, c4, c7, c1]], cut: 14.976ms..99.004ms, whole: 197.035ms..345.622ms } }
  - { at: 7.62818s, for: 205.823ms..1.662965s, flapping: { groups: [[c7], [c5, c3, n1, c2, c1, c4, c0, c6]], cut: 289.49ms..301.772ms, whole: 116.969ms..240.741ms } }
  - { when: { node: n1, operation: create, file: wal, count: 1 }, from: 8.32101s, for: 143.223ms..211.644ms, flapping: { groups: [[c1], [n1, c3, c0, c7, c5, c6, c4, c2]], cut: 159.276ms..349.817ms, whole: 128.138ms..453.283ms } }
  - { at: 6.506344s, for: 866.645ms..1.105799s, flapping: { groups: [[c3, n1, c2, c4, c6], [c0, c5, c7, c1]], cut: 210.756ms..372.21ms, whole: 79.471ms..383.692ms } }
  - { at: 3.517431s, for: 167.658ms..746.218ms, flapping: { groups: [[c1, c4, c2, c3, n1, c5, c7], [c0, c6]], cut: 412.695ms..428.62ms, whole: 271.856ms..494.41ms } }
  - { at: 4.537304s, for: 310.432ms..1.292671s, flapping: { groups: [[n1, c6, c5, c2], [c4, c0, c3, c1, c7]], cut: 285.472ms..481.388ms, whole: 175.796ms..343.081ms } }
  - { at: 359.121ms, for: 778.002ms..853.526ms, flapping: { groups: [[c0, c2], [c4, c7, c3, c6, n1, c1, c5]], cut: 235.027ms..497.497ms, whole: 269.522ms..455.971ms } }
  - { at: 1.859151s, for: 624.607ms..1.580236s, flapping: { groups: [[c4, n1, c6, c0, c1, c2], [c3, c5, c7]], cut: 361.095ms..405.758ms, whole: 188.659ms..199.363ms } }
  - { when: { node: any, operation: append, count: 2 }, from: 5.609195s, for: 451.213ms..740.516ms, slow_disk: { node: n1, by: 2 } }
  - { at: 3.998516s, for: 62.409ms..537.805ms, slow_disk: { node: any, by: 30 } }
  - { every: 1.366644s..1.880186s, from: 0s, until: 9.5s, for: 833.398ms..1.020439s, slow_disk: { node: n1, by: 2 } }
  - { at: 8.408774s, for: 602.604ms..1.650426s, flapping: { groups: [[c6, c3, c1, c5], [c7, c0, n1, c4, c2]], cut: 69.266ms..485.713ms, whole: 47.909ms..102.629ms } }
  - { when: { probe: "command: Truncate", node: n1, count: 5, delay: 864us }, from: 0s, crash: { node: n1, power: lost, down: 6ms } }
expect:
  lost_writes: 0
  ever_lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
