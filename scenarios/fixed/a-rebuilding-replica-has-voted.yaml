name: "generated from seed 9201913"
about: >-
  A wiped node has voted for itself when it finds another replica down. The report must say that its own vote does not count.
seed: 9201913
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
keyspaces: [{ kind: linearizable, replication: 3 }]
models: [keys, cells, counters, transactions]
operator: { backups: true, foreign_node: false, accepts_loss: true, reopens: true }
network: { latency: 500us, loss: 0.1%, duplicate: 0.1% }
disk: { latency: { median: 20us, p99: 200us }, survival: random }
clocks: [{ node: n1, skew: 4s, drift: 0ppm }]
workload:
  clients: 3
  duration: 24s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 40/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 2.356799s, drop: { message: replica_hints } }
  - { at: 2.356799s, wipe: { node: n1, down: 100ms } }
  - { at: 5.075043s, for: 4.615753s, partition: [[n2, n3], [n1]] }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
