name: "generated from seed 850723"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 850723
cluster: { nodes: 3, replication: 2, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 20ms, p99: 100ms }, loss: 0.1%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 160us }, survival: everything }
workload:
  clients: 11
  duration: 10s
  timeout: 1.1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 80, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 388.985ms, crash: { node: all, power: kept, down: 342.472ms..397.179ms } }
  - { every: 1.575568s..1.915412s, from: 0s, until: 9.5s, for: 198.941ms..393.35ms, flapping: { groups: [[n1], [n2, n3]], cut: 8.719ms..163.317ms, whole: 268.19ms..491.898ms } }
  - { every: 1.121691s..3s, from: 0s, until: 10s, for: 100ms..1.021691s, metadata: new_epoch }
  - { every: 1.68454s..3s, from: 0s, until: 10s, for: 100ms..1.58454s, metadata: new_epoch }
  - { every: 1.397994s..3s, from: 0s, until: 10s, for: 100ms..1.297994s, metadata: crash_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
