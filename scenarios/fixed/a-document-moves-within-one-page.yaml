name: "generated from seed 5400170"
about: >-
  A document moved beyond an empty page of a query, and back before the coordinator had continued that page.
seed: 5400170
generated: true
cluster: { nodes: 7, replication: 5, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
keyspaces: [{ kind: wide, replication: 3 }]
models: [documents, counters, transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 5ms, loss: 0.1%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: random, nodes: [{ node: n1, latency: 5ms }] }
workload:
  clients: 12
  duration: 10s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  burst: 4
  rate: 200/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 1.535121s, for: 2.015155s..2.714747s, freeze: { node: any } }
  - { at: 7.771899s, for: 931.785ms..1.980895s, full_disk: { node: n3, room_bytes: 20000 } }
  - { at: 3.664837s, for: 1.429314s..2.265253s, short_read: { node: any } }
  - { every: 1.886905s..3s, from: 0s, until: 10s, for: 100ms..1.786905s, metadata: isolate_leader }
  - { when: { node: n6, operation: sync, file: wal, count: 33 }, from: 8.351685s, crash: { node: n6, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
