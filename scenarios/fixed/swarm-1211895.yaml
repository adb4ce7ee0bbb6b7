name: "generated from seed 1211895"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1211895
cluster: { nodes: 3, replication: 2, partitions: 16, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
keyspaces: [{ kind: wide, replication: 1 }, { kind: wide, replication: 1 }, { kind: document, replication: 3 }]
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, access: true }
network: { latency: 20ms, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random, nodes: [{ node: n3, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 5
  duration: 18s
  timeout: 1.1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 90, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { when: { message: client_put, from: n1, to: any, count: 1 }, from: 3.016638s, for: 3.43891s..3.854126s, partition: [[n2], [n3, n1]] }
  - { at: 6.340842s, for: 1.93532s..2.603322s, clock_strobe: { node: any, by: 5ms, every: 20ms } }
  - { every: 1.336569s..3s, from: 0s, until: 10s, for: 100ms..1.236569s, metadata: strand_leader }
  - { when: { node: n1, operation: sync, file: wal, count: 90 }, from: 5.889822s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 21 }, from: 1.427735s, crash: { node: n1, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
