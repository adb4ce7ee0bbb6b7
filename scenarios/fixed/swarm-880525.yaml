name: "generated from seed 880525"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 880525
cluster: { nodes: 4, replication: 4, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
models: [keys, cells]
operator: { backups: true, foreign_node: false, accepts_loss: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 2
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  rate: 200/s
  keys: { count: 16, distribution: { zipf: 1.5 } }
  mix: { read: 90, write: 50, delete: 5 }
  value_bytes: 100..1000
  coordinators: owners
faults:
  - { when: { node: n4, operation: sync, count: 1 }, from: 6.551741s, for: 959.381ms..1.150519s, partition_one_way: { from: [n3, n4], to: [n1] } }
  - { at: 3.235951s, for: 819.753ms..863.225ms, full_disk: { node: any, room_bytes: 0 } }
  - { when: { message: client_get, from: any, to: any, count: 5 }, from: 0s, for: 1.313684s..1.527325s, isolate: { node: any } }
  - { when: { message: client_reply, from: n2, to: any, count: 5, after: heal }, from: 0s, for: 1.078736s..1.08357s, partition_one_way: { from: [n3, n4], to: [n2, n1] } }
  - { at: 7.25107s, for: 262.426ms..921.785ms, partition_one_way: { from: [n4], to: [n2] } }
  - { every: 1.779286s..3s, from: 0s, until: 10s, for: 100ms..1.679286s, metadata: drain }
  - { every: 1.607294s..3s, from: 0s, until: 10s, for: 100ms..1.507294s, metadata: strand_leader }
  - { when: { node: n2, operation: sync, file: wal, count: 74 }, from: 6.098229s, crash: { node: n2, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
