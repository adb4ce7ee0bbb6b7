name: "generated from seed 831951"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 831951
cluster: { nodes: 3, replication: 3, partitions: 64, durability: always, max_clock_offset: 100ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
keyspaces: [{ kind: document, replication: 1 }]
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 1ms }, survival: nothing, nodes: [{ node: n2, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 9
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 90, write: 10, delete: 0 }
  value_bytes: 16..4000
  coordinators: owners
faults:
  - { at: 870.279ms, for: 1.147752s..1.48881s, clock_drift: { node: any, by: -500ppm } }
  - { at: 3.546248s, for: 1.872276s..4.303554s, misdirected_read: { node: n2, file: table, share: 50% } }
  - { every: 1.192739s..3s, from: 0s, until: 10s, for: 100ms..1.092739s, metadata: rebalance }
  - { every: 780.736ms..3s, from: 0s, until: 10s, for: 100ms..680.736ms, metadata: pause_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
