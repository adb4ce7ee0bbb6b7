name: "generated from seed 9302863"
about: >-
  An undone migration republishes documents while replicas have room for few requests. Refused rewrites are repeated one at a time.
seed: 9302863
generated: true
cluster: { nodes: 4, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, version: 5, gc_grace: 800s }
buggify_sites:
  - "Raft appends in flight"
  - "a node has room for few requests"
  - "a node is of a newer build, and adds to its messages"
  - "a page that is compared ends after a few rows"
  - "a read stalls before it asks about an intent"
  - "a sweep stalls before it deletes a claim"
  - "a transaction stalls before one of its intents"
  - "bytes computed in a ballot"
  - "bytes in the head of a feed shard"
  - "cells repaired by a read"
  - "claims are swept again soon"
  - "entries in a step of a table rewrite"
  - "keys in a batch of a range rebuild"
  - "milliseconds between appends to a feed"
  - "probes of level 0 before it is compacted"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "requests in a ballot"
  - "seconds between sweeps of all agendas"
  - "segments of a feed removed at once"
  - "the blocks of a table are small"
keyspaces: [{ kind: document, replication: 2 }]
operator: { backups: true, foreign_node: false, accepts_loss: true, reopens: true, chores: false }
network: { latency: 100us, loss: 0%, duplicate: 5% }
disk: { latency: { median: 1ms, p99: 2ms }, survival: nothing }
workload:
  clients: 3
  duration: 4s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  remembers: true
  burst: 4
  rate: 50/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 100..600
  coordinators: any
faults:
  - { at: 699.435ms, wipe: { node: n3, down: 100ms } }
  - { at: 2.188242s, wipe: { node: n3, down: 100ms } }
  - { at: 2.329508s, for: 1.670492s, metadata: drain }
  - { at: 2.561278s, for: 1.001668s, metadata: rebalance }
  - { at: 3.110676s, for: 889.324ms, metadata: drain }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
