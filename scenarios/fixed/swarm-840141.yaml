name: "generated from seed 840141"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 840141
cluster: { nodes: 6, replication: 4, partitions: 8, durability: interval 200ms, max_clock_offset: 100ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s, zones: { n1: "eu/a", n2: "eu/b", n3: "eu/c", n4: "us/a", n5: "us/b", n6: "us/c" } }
keyspaces: [{ kind: linearizable, replication: 3 }]
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: 80us, survival: everything }
workload:
  clients: 6
  duration: 10s
  timeout: 600ms
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  remembers: true
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 932.073ms, for: 1.909681s, partition: [[n1, n3], [n2, n4, n5, n6]] }
  - { at: 2.741754s, crash: { node: n3, power: lost, down: 6.97564s } }
  - { at: 2.741754s, wipe: { node: n1, down: 500ms } }
expect:
  lost_writes: 0
  monotonic_reads: 0
  read_your_writes: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
