name: "generated from seed 1101074"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1101074
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a memtable is switched before it is full"
  - "a node has room for few requests"
  - "a node remembers little of what others miss"
  - "a page that is compared ends after a few rows"
  - "a reverse page ends within a row"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "cells are reclaimed again at once"
  - "the log goes on in a new segment early"
  - "the metadata's log is cut early, and its states often compared"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: linearizable, replication: 3 }]
models: [cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 400us }, survival: everything }
workload:
  clients: 3
  duration: 16s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  remembers: true
  rate: 40/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 2.123309s, for: 4.478322s, clock_skew: { node: n2, by: 300m } }
  - { at: 2.119866s, for: 4.478322s, clock_skew: { node: n1, by: 300m } }
  - { at: 2.107437s, for: 4.478322s, clock_skew: { node: n3, by: 300m } }
  - { at: 4.792547s, crash: { node: all, power: lost, down: 100ms } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
