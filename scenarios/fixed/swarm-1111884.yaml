name: "generated from seed 1111884"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1111884
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
keyspaces: [{ kind: siblings, replication: 4 }, { kind: wide, replication: 2 }]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 100us }, survival: random }
workload:
  clients: 4
  duration: 16s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  rate: 40/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 1.729892s, for: 1.595533s, clock_skew: { node: n3, by: -60m } }
  - { at: 1.794639s, for: 1.595533s, clock_skew: { node: n4, by: -60m } }
  - { at: 1.804455s, for: 1.595533s, clock_skew: { node: n2, by: -60m } }
  - { at: 1.856699s, for: 1.595533s, clock_skew: { node: n1, by: -60m } }
  - { at: 3.234323s, crash: { node: all, power: lost, down: 100ms } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
