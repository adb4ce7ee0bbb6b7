name: "disasters lose nothing unannounced"
about: >-
  After a short workload, disks are lost, put back from snapshots or copied, and nodes die for good. An
  operator runs commands at random nodes, and then follows the runbooks. No node may serve a second cluster,
  and no write may be lost unless every disk that held it was damaged and a command said so.
seed: 155
cluster: { nodes: 5, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: false }
operator: { backups: false, foreign_node: false, accepts_loss: false, disasters: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 2ms }, survival: random }
workload:
  clients: 3
  duration: 5s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 60/s
  keys: { count: 20, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: any
expect:
  lost_writes: 0
  converged: true
at_least: { read: 100, write: 100, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
