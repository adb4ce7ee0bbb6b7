name: "generated from seed 881533"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 881533
cluster: { nodes: 3, replication: 3, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s, zones: { n1: "eu/a", n2: "eu/a", n3: "eu/b" } }
keyspaces: [{ kind: lww, replication: 1 }, { kind: wide, replication: 3 }]
models: [keys, documents, cells]
operator: { backups: false, foreign_node: false, accepts_loss: true }
network: { latency: { median: 5ms, p99: 100ms }, loss: 1%, duplicate: 0.1% }
disk: { latency: { median: 20us, p99: 100us }, survival: random }
workload:
  clients: 10
  duration: 10s
  timeout: 300ms
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: cells
  rate: 60/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 16..4000
  coordinators: any
faults:
  - { at: 2.67883s, for: 343.754ms..415.262ms, short_read: { node: n2, file: table, share: 5% } }
  - { when: { node: n3, operation: sync, count: 2 }, from: 0s, for: 88.283ms..157.512ms, short_read: { node: n1, file: table } }
  - { at: 5.486986s, for: 416.147ms..753.883ms, short_read: { node: any, file: table, share: 20% } }
  - { when: { node: n2, operation: sync, file: wal, count: 1 }, from: 0s, for: 485.56ms..502.911ms, short_read: { node: n2, nth: 4 } }
  - { at: 3.891196s, for: 255.837ms..308.476ms, short_read: { node: any, nth: 3 } }
  - { at: 8.350295s, for: 520.36ms..660.34ms, short_read: { node: any } }
  - { when: { node: n1, operation: append, file: wal, count: 1 }, from: 0s, for: 519.718ms..730.503ms, short_read: { node: any, file: table, count: 9 } }
  - { at: 2.688961s, for: 499.874ms..564.593ms, short_read: { node: any, file: table } }
  - { at: 6.132411s, for: 189.28ms..607.97ms, short_read: { node: any } }
  - { at: 6.530264s, for: 707.681ms..765.8ms, short_read: { node: n2 } }
  - { at: 4.408265s, for: 117.017ms..429.991ms, short_read: { node: n1 } }
  - { when: { node: n1, operation: sync, file: wal, count: 5 }, from: 1.612235s, for: 690.027ms..761.577ms, short_read: { node: any, share: 20% } }
  - { every: 507.569ms..2.050336s, from: 0s, until: 9.5s, for: 133.317ms..370.763ms, short_read: { node: any, count: 8 } }
  - { every: 1.158678s..2.581502s, from: 0s, until: 9.5s, for: 474.098ms..621.959ms, short_read: { node: n2, file: table, share: 50% } }
  - { every: 723.229ms..3s, from: 0s, until: 10s, for: 100ms..623.229ms, metadata: strand_leader }
  - { every: 1.364756s..3s, from: 0s, until: 10s, for: 100ms..1.264756s, metadata: transfer_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
