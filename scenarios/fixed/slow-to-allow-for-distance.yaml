name: admission is slow to allow for distance
about: >-
  All links go to 75 ms under a light load of linearizable writes. That is no overload.
seed: 13631325
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 500us, p99: 25ms }, survival: random }
workload:
  clients: 12
  duration: 6s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  burst: 4
  compressible: false
  rate: 200/s
  keys: { count: 10000, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..100
  coordinators: any
machines: [{ ordered: true }]
faults:
  - { at: 1s, network: { latency: { median: 75ms, p99: 82.5ms } } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  availability: [{ is: ">= 90%" }]
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
