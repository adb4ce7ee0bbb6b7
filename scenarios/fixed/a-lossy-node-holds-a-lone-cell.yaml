name: "generated from seed 4366"
about: >-
  Only n2 has the newest version of a cell, and most of its messages are lost.
seed: 4366
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 1ms }, survival: random }
workload:
  clients: 12
  duration: 9s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
machines: [{ ordered: true }]
faults:
  - { at: 1s, drop: { from: [n2], to: [n1, n3], share: 60% } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  grey_failure: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
