name: "generated from seed 8803618"
about: >-
  The syncs of n2 take 20 ms, and its WAL segments have 1 KiB, so a write waits for several group commits of 80 ms. That is no overload.
seed: 8803618
generated: true
cluster: { nodes: 2, replication: 2, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 4s }
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, access: true }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 160us }, survival: nothing, nodes: [{ node: n2, latency: 20ms }] }
workload:
  clients: 6
  duration: 10s
  timeout: 1.1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  races: true
  read_all_one_in: 2
  rate: 150/s
  keys: { count: 8, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..4000
  coordinators: owners
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  availability: ">= 95%"
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
