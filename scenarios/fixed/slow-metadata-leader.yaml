name: operations on settings time out while the metadata leader is slow
about: >-
  A slow leader still sends heartbeats and keeps its role. The liveness check must not expect the other nodes to answer
  without it.
seed: 61165
generated: true
cluster: { nodes: 4, replication: 3, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites: []
keyspaces: [{ kind: document, replication: 2 }, { kind: lww, replication: 2 }, { kind: wide, replication: 1 }]
models: [keys, documents]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 20ms, loss: 0%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 40us }, survival: random }
workload:
  clients: 3
  duration: 18s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  remembers: true
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 10, delete: 0 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { every: 2.67546s..4.458438s, from: 0s, until: 9.5s, for: 2.360078s..2.609558s, slow_node: { node: n3, by: 10 } }
  - { at: 7.073768s, for: 1.730782s..2.981667s, slow_node: { node: n4, by: 2 } }
  - { at: 559.018ms, for: 280.923ms..2.607199s, slow_node: { node: n1, by: 10 } }
  - { every: 1.602567s..3s, from: 0s, until: 10s, for: 100ms..1.502567s, metadata: rebalance }
  - { every: 1.633398s..3s, from: 0s, until: 10s, for: 100ms..1.533398s, metadata: drain }
  - { when: { node: n3, operation: sync, file: wal, count: 6 }, from: 9.157748s, crash: { node: n3, power: lost, down: 10ms..500ms } }
  - { when: { node: n2, operation: sync, file: wal, count: 51 }, from: 9.10039s, crash: { node: n2, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
