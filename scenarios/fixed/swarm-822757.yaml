name: "generated from seed 822757"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 822757
cluster: { nodes: 5, replication: 1, partitions: 8, durability: always, max_clock_offset: 100ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
keyspaces: [{ kind: lww, replication: 1 }, { kind: document, replication: 3 }]
operator: { backups: false, foreign_node: false, accepts_loss: true }
network: { latency: 500us, loss: 0.1%, duplicate: 0% }
disk: { latency: 80us, survival: everything }
workload:
  clients: 4
  duration: 10s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 5/s
  keys: { count: 16, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 20 }
  value_bytes: 16..262144
  coordinators: outsiders
faults:
  - { when: { node: n2, operation: sync, file: wal, count: 20, after: restart }, from: 2.447687s, for: 445.237ms..1.429871s, slow_link: { from: [n5, n4], to: [n3, n1, n2], latency: { median: 10ms, p99: 100ms } } }
  - { at: 3.3162s, for: 257.822ms..1.388727s, slow_link: { from: [n5, c0, c3, c2, n3], to: [n1], latency: { median: 100ms, p99: 100ms } } }
  - { at: 4.775697s, for: 733.637ms..1.593039s, drip: { from: [n3, n5], to: [n2, n4], every: 1ms } }
  - { when: { message: replica_get, from: any, to: any, count: 1, after: restart }, from: 0s, crash: { node: n4, power: lost, down: 859.988ms..1.27071s } }
  - { at: 8.552915s, for: 351.058ms..576.255ms, slow_link: { from: [n1], to: [n5, n2, n3, n4], latency: { median: 10ms, p99: 10ms } } }
  - { at: 6.265751s, for: 499.679ms..1.013902s, slow_link: { from: [c0, n2, c1, n5, n3, n4], to: [c2, c3], latency: { median: 10ms, p99: 50ms } } }
  - { every: 1.022252s..3.970225s, from: 0s, until: 9.5s, for: 267.622ms..1.014129s, drip: { from: [n5], to: [n2, n3, n4], every: 10ms } }
  - { at: 305.533ms, crash: { node: any, power: lost, down: 556.22ms..2.516364s } }
  - { when: { message: client_get, from: any, to: any, count: 2 }, from: 3.86219s, for: 355.74ms..1.538427s, drip: { from: [n4, n1, n5], to: [n3], every: 50ms } }
  - { at: 4.534502s, wipe: { node: n3, down: 1.505ms..1.534ms } }
  - { every: 1.674718s..3s, from: 0s, until: 10s, for: 100ms..1.574718s, metadata: rebalance }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
