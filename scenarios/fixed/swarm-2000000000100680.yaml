name: "generated from seed 2000000000100680"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2000000000100680
generated: true
cluster: { nodes: 2, replication: 2, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a lone write goes through the queue"
  - "a manifest is replaced early"
  - "a node has room for few requests"
  - "a page of a scan ends after a few rows"
  - "a page that is compared ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a publisher waits before it appends"
  - "a replica refuses although it has room"
  - "a row is written back to those who hold it too"
  - "a transaction waits before its commit"
  - "bytes computed in a ballot"
  - "bytes in a step of a WAL segment copy"
  - "bytes in a step of a backup copy"
  - "bytes of readahead in a compaction"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes worth reclaiming"
  - "candidate tables of a cleanup compaction"
  - "candidate tables of a leveled compaction"
  - "cells read again concurrently"
  - "changes in an outbox"
  - "clients write while a page is stored"
  - "compaction reports kept"
  - "empty partitions skipped in a step of an index build"
  - "entries in a step of a table rewrite"
  - "entries in a step of an iterator"
  - "indexes change while a document is written"
  - "items of a batch run concurrently"
  - "keys in a batch of a range rebuild"
  - "milliseconds before a build tries again"
  - "milliseconds between passes over the agenda"
  - "pages streamed concurrently in a lane"
  - "readers see the tables of a merge late"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "requests in a ballot"
  - "rounds of repair for a page"
  - "streaming lanes per source"
  - "tables opened concurrently"
  - "tables that a compaction output overlaps"
  - "the blocks of a table are small"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
  - "writes wait to share a frame"
keyspaces: [{ kind: lww, replication: 2 }]
models: [keys, documents, cells, counters, transactions, tables]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 1ms, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 40us }, survival: everything }
workload:
  clients: 8
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 20, write: 50, delete: 5 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { at: 902.569ms, for: 675.344ms..1.269754s, clock_skew: { node: any, by: -300ms } }
  - { every: 1.078664s..2.2139s, from: 0s, until: 9.5s, for: 220.717ms..517.621ms, clock_skew: { node: any, by: 300ms } }
  - { every: 1.719733s..3.13638s, from: 0s, until: 9.5s, for: 696.816ms..946.193ms, clock_skew: { node: any, by: -10s } }
  - { at: 4.588842s, for: 165.217ms..1.067373s, clock_skew: { node: any, by: 300ms } }
  - { at: 243.451ms, for: 25.545ms..1.360035s, clock_skew: { node: n2, by: -10s } }
  - { at: 7.618576s, for: 726.352ms..896.919ms, clock_skew: { node: n1, by: 5ms } }
  - { at: 9.017136s, for: 31.436ms..411.14ms, clock_skew: { node: any, by: 10s } }
  - { at: 7.519069s, for: 925.568ms..1.24732s, clock_skew: { node: any, by: 300ms } }
  - { at: 2.548391s, for: 507.408ms..784.754ms, clock_skew: { node: any, by: 10s } }
  - { at: 4.262553s, for: 355.719ms..1.08006s, clock_skew: { node: n2, by: -300ms } }
  - { at: 5.853134s, for: 22.207ms..988.053ms, clock_skew: { node: n1, by: 300ms } }
  - { every: 787.087ms..3s, from: 0s, until: 10s, for: 100ms..687.087ms, metadata: strand_leader }
  - { every: 1.329432s..3s, from: 0s, until: 10s, for: 100ms..1.229432s, metadata: drain }
  - { every: 1.824805s..3s, from: 0s, until: 10s, for: 100ms..1.724805s, metadata: strand_leader }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
