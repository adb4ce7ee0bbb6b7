name: "generated from seed 10202866"
about: >-
  A forwarded write times out on a proposer with a fast clock. Its report must show the whole timeout.
seed: 10202866
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 800ms, zones: { n1: "eu/a", n2: "eu/b", n3: "eu/a" } }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a node is of a newer build, and adds to its messages"
  - "a node remembers little of what others miss"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a read stalls before it asks about an intent"
  - "a write is forwarded twice at once"
  - "an opening waits between its log and its manifest"
  - "bytes first reserved for a reply"
  - "bytes in a writeback of the WAL"
  - "bytes of hints waiting to be stored"
  - "bytes of readahead in a compaction"
  - "bytes of recent writes kept for range preconditions"
  - "bytes of requests awaiting late replies"
  - "bytes of results in the receipts of a row"
  - "bytes of values omitted from a page of cells"
  - "cells are reclaimed again at once"
  - "cells repaired by a read"
  - "documents converted concurrently"
  - "entries between metadata sweeps"
  - "entries that a promoted learner may lag"
  - "milliseconds between passes over the agenda"
  - "open table files"
  - "promises in a page"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "requests awaiting late replies"
  - "the blocks of a table are small"
  - "tombstones before a scan skips them"
  - "tombstones in a page of cells"
  - "versions skipped before a seek"
  - "what was recovered is flushed at once"
  - "writes wait to share a frame"
keyspaces: [{ kind: wide, replication: 1 }]
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true, chores: false }
network: { latency: { median: 100us, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 1ms }, survival: nothing }
clocks: [{ node: n2, skew: -2s, drift: 5000ppm }, { node: n3, skew: 1ms, drift: 5000ppm }]
workload:
  clients: 4
  duration: 8s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  burst: 4
  races: true
  rate: 25/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 20, write: 50, delete: 40 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: replica_put, share: 30% } }
  - { at: 1us, drop: { message: write_back, share: 30% } }
  - { at: 1us, drop: { message: replica_hints, share: 90% } }
  - { at: 1us, delay: { share: 20%, latency: { median: 20ms, p99: 40ms } } }
  - { at: 4.160924s, for: 1.888164s, metadata: rebalance }
  - { at: 4.206892s, crash: { node: n3, power: lost, down: 17.578ms } }
  - { at: 1.445181s, wipe: { node: n1, down: 240.234ms } }
  - { at: 6.416832s, for: 288.374ms, metadata: transfer_leader }
  - { at: 731.792ms, rolling_restart: { power: kept, down: 48.828ms, between: 285.821ms..709.091ms } }
  - { at: 3.501283s, for: 525.625ms, directory_error: { node: n1, operation: sync_dir, count: 4 } }
  - { at: 805.607ms, for: 575.009ms, delay: { message: write_back, from: [n1], share: 5%, latency: { median: 50ms, p99: 100ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
