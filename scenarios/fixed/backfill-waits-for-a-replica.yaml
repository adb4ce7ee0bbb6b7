name: a backfill waits for a replica that was cut off
about: >-
  A scan of the backfill holds the replies that it has until its timeout. That is no leak of received frames.
seed: 3
generated: true
cluster: { nodes: 3, replication: 1, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites: []
operator: { backups: false, foreign_node: false, accepts_loss: false, chores: false }
network: { latency: 100us, loss: 0%, duplicate: 0% }
disk: { latency: 20us, survival: nothing }
workload:
  clients: 1
  duration: 50ms
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 1/s
  keys: { count: 1, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 0s, partition: [[n2, n1], [n3]] }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
