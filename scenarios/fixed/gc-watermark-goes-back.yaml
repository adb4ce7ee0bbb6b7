# Found by `storm fuzz` in scenarios/tombstone-gc-under-faults.yaml, seed 1; 1 runs failed this way.
# It fails with: invariant: GC watermarks never go back
# Program: storm 0.1.0 6f30d95e1112eb25. Another build may need another seed.
# Replay it with: storm run THIS-FILE
name: "a deleted key does not return after tombstone GC"
about: >-
  Keys are written and deleted continuously. Each tombstone is purged seconds later, once every replica has it,
  while nodes pause, resume with old requests in flight, lose disks or are partitioned, and data is rebalanced.
  No deleted value may return. Cassandra purges tombstones after ten days whether or not every replica has
  them, and warns of the consequences.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 16, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 2ms }, survival: random }
workload:
  clients: 12
  duration: 1m
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 150/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 40, write: 30, delete: 30 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { every: 7s..11s, from: 0s, until: 1m, for: 2s..6s, pause: { node: any } }
  - { every: 9s..13s, from: 0s, until: 1m, for: 2s..6s, isolate: { node: any } }
  - { at: 25s, wipe: { node: any, down: 500ms } }
  - { every: 17s..23s, from: 0s, until: 1m, for: 5s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  linearizable: true
  converged: true
at_least: { read: 100, write: 100, delete: 100, torn_tails: 0, interrupted_recoveries: 0 }
