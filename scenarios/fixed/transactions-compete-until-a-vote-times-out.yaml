name: "generated from seed 10803096"
about: >-
  Five transactions compete for the same keys. The deadline of one falls in a vote, but its replicas are not to blame.
seed: 10803096
generated: true
cluster: { nodes: 5, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
keyspaces: [{ kind: wide, replication: 1 }, { kind: document, replication: 1 }, { kind: siblings, replication: 5 }]
models: [keys, documents, cells, transactions]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 5ms, p99: 25ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 5
  duration: 16s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  races: true
  rate: 40/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..1000
  coordinators: any
faults:
  - { at: 1.208078s, for: 773.223ms, full_disk: { node: n2, room_bytes: 0 } }
  - { at: 2.071075s, crash: { node: all, power: kept, down: 100ms } }
  - { at: 10.526657s, crash: { node: n5, power: lost, down: 5.473343s } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
