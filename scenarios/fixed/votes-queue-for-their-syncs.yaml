name: "generated from seed 10402575"
about: >-
  With interval durability, each vote asks for a sync. On a slow disk they must share one, or a write at level `all` times out.
seed: 10402575
generated: true
cluster: { nodes: 5, replication: 3, partitions: 8, durability: interval 200ms, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true, access: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 400us }, survival: nothing, nodes: [{ node: n4, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 12
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  remembers: true
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { at: 2.287955s, for: 996.085ms..4.216778s, unmount: { node: n3 } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
