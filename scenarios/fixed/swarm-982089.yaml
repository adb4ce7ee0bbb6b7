name: "generated from seed 982089"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 982089
cluster: { nodes: 1, replication: 1, partitions: 128, durability: none, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
keyspaces: [{ kind: siblings, replication: 1 }]
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 5ms, p99: 100ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 1ms, p99: 10ms }, survival: random }
workload:
  clients: 7
  duration: 10s
  timeout: 1.1s
  consistency: { read: one, write: all, delete: all }
  remembers: true
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 90, write: 80, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 155.555ms, for: 397.927ms..1.496386s, read_only_disk: { node: n1 } }
  - { when: { node: n1, operation: append, count: 5 }, from: 7.847964s, for: 1.900707s..2.00168s, stalled_disk: { node: n1 } }
  - { at: 9.39696s, for: 2.130257s..3.209309s, misdirected_read: { node: n1, file: table } }
  - { at: 6.525298s, for: 1.483309s..1.606187s, misdirected_read: { node: any, file: table } }
  - { at: 6.390611s, for: 35.072ms..1.735471s, read_only_disk: { node: n1 } }
  - { at: 9.167454s, for: 826.608ms..2.955319s, stalled_disk: { node: n1 } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
