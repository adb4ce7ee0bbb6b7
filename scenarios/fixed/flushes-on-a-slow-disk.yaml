name: flushes on a slow disk
about: >-
  Clients take 40% of a disk of 120 kB/s, and each flush needs all of it for a second.
seed: 3
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 262144, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 500us, p99: 25ms }, survival: random }
workload:
  clients: 12
  duration: 20s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 800..1200
  coordinators: any
machines: [{ disk: 120000B/s, iops: 1000, ordered: true }]
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  availability: ">= 99%"
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
