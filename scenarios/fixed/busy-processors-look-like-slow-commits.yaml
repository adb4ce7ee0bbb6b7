name: "generated from seed 9109312"
about: >-
  A node joins on saturated processors, so even the first writes are slow. Admission must not allow for group commits.
seed: 9109312
generated: true
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
models: [documents]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, joins_at: 52.531ms }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 12
  duration: 11s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 3200..4800
  coordinators: any
machines: [{ cores: 1, ordered: true, costs: { poll: 100us, message: 300us, kilobyte: 50us, engine_call: 1.8ms } }]
load: { spikes: [{ during: 1s..4s, rate: 300/s }] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovery: 5s
  overload: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
