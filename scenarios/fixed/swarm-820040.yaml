name: "generated from seed 820040"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 820040
cluster: { nodes: 7, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
keyspaces: [{ kind: lww, replication: 5 }, { kind: lww, replication: 3 }, { kind: lww, replication: 5 }]
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: 500us, loss: 0%, duplicate: 0.1% }
disk: { latency: 1ms, survival: nothing }
workload:
  clients: 6
  duration: 10s
  timeout: 2s
  consistency: { read: one, write: all, delete: all }
  target: cells
  rate: 5/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..4194304
  coordinators: any
faults:
  - { at: 6.796152s, for: 487.179ms..4.440846s, corrupt: { message: client_put, nth: 4 } }
  - { every: 781.081ms..3s, from: 0s, until: 10s, for: 100ms..681.081ms, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
