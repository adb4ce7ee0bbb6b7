name: "generated from seed 12003248"
about: >-
  A batch of writes of one key counted only its last value towards the feed backlog, so outboxes grew and kept the links full
  after a spike.
seed: 12003248
generated: true
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, feed: true }
network: { latency: { median: 500us, p99: 1ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 800us }, survival: random }
workload:
  clients: 12
  duration: 17s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  compressible: false
  rate: 15/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 800..1200
  coordinators: any
machines: [{ link: 1500000B/s, ordered: true }]
load: { spikes: [{ during: 1s..7s, rate: 100/s }], retries: 2, large_values: { share: 30%, bytes: 50000 } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovery: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
