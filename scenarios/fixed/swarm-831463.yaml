name: "generated from seed 831463"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 831463
cluster: { nodes: 3, replication: 3, partitions: 4, durability: none, max_clock_offset: 100ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 1%, duplicate: 5% }
disk: { latency: 1ms, survival: random }
workload:
  clients: 4
  duration: 10s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 50, delete: 5 }
  value_bytes: 100..1000
  coordinators: owners
faults:
  - { at: 8.007945s, restore_backup: { node: n3, taken: 150.711ms, down: 1.175ms..1.338ms } }
expect:
  lost_writes: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
