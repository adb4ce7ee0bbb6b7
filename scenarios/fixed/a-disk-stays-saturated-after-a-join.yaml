name: "generated from seed 4101637"
about: >-
  A node joins just before a spike on slow disks. The epochs of its moves must wait for the end of the spike.
seed: 4101637
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 65536, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, joins_at: 936.864ms }
network: { latency: { median: 100us, p99: 200us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 160us }, survival: random }
workload:
  clients: 12
  duration: 11s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: keyspace
  remembers: true
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 3200..4800
  coordinators: any
machines: [{ disk: 480000B/s, iops: 1000, ordered: false }]
load: { spikes: [{ during: 1s..4s, rate: 300/s }] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovery: 5s
  overload: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
