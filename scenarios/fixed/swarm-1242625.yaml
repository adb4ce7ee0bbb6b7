name: "generated from seed 1242625"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1242625
cluster: { nodes: 5, replication: 3, partitions: 8, durability: none, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 65536, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true }
network: { latency: { median: 100us, p99: 500us }, loss: 1%, duplicate: 5% }
disk: { latency: { median: 20us, p99: 1ms }, survival: random }
workload:
  clients: 3
  duration: 16s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  rate: 40/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 4.171519s, restore_backup: { node: n2, taken: 3.385425s, down: 3s } }
expect:
  lost_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 1, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
