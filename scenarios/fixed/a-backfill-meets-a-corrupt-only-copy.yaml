name: "generated from seed 10301315"
about: >-
  The only copy of a block rots, but every key can still be read. A backfill waits for the operator, as an index build does.
seed: 10301315
generated: true
cluster: { nodes: 3, replication: 1, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 65536, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 800ms }
models: [transactions]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 5ms }, survival: random }
workload:
  clients: 2
  duration: 3s
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  burst: 8
  races: true
  rate: 20/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 1us, drop: { message: write_back, share: 30% } }
  - { at: 692.891ms, for: 78.109ms, disk_error: { node: any, operation: sync, file: manifest, share: 5% } }
  - { when: { node: any, operation: create, count: 1 }, from: 1.08463s, bit_rot: { node: any, file: table, bytes: 3 } }
  - { at: 835.566ms, for: 208.313ms, drop: { message: group_piece, to: [n3], share: 20% } }
  - { at: 545.107ms, for: 126.316ms, disk_error: { node: n3, operation: sync, file: wal } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
