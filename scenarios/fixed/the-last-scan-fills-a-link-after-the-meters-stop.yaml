name: "generated from seed 11904532"
about: >-
  A scan of all rows filled a link just after the last reading of the meters, so its timeout had no reason. The meters now run
  until the last request has ended.
seed: 11904532
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 200us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 12
  duration: 11s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 40, write: 60, delete: 5 }
  value_bytes: 3200..4800
  coordinators: any
machines: [{ link: 800000B/s, ordered: true }]
load: { spikes: [{ during: 1s..4s, rate: 300/s }] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
  recovery: 5s
  overload: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
