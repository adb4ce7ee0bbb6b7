name: "generated from seed 5200645"
about: >-
  A publisher's ballot spanned a pause of its process. It then backed off for 15 s with the key's turn, and clients' requests
  timed out behind it.
seed: 5200645
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
models: [tables]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, joins_at: 293.623ms }
network: { latency: { median: 100us, p99: 200us }, loss: 0%, duplicate: 0% }
disk: { latency: 500us, survival: random }
workload:
  clients: 12
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 800..1200
  coordinators: any
machines: [{ cores: 1, ordered: false, costs: { poll: 100us, message: 300us, kilobyte: 1.5ms, engine_call: 300us } }]
load: { retries: 2 }
faults:
  - { at: 1s, for: 2s, pause: { node: leader } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovery: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
