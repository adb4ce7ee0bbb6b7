name: "generated from seed 10006791"
about: >-
  A replica loses a few of its replies to the first write of a sibling. Its row shows that the write was applied.
seed: 10006791
generated: true
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 200us }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 1ms }, survival: random }
workload:
  clients: 12
  duration: 9s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: uniform }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..100
  coordinators: any
machines: [{ ordered: true }]
load: { retries: 2 }
faults:
  - { at: 1s, drop: { from: [n3], to: [n1, n2, n4], share: 5% } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  grey_failure: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
