name: "generated from seed 5202576"
about: >-
  A replica that only hedged reads had asked had no latency, so reads kept waiting for a slow node instead.
seed: 5202576
generated: true
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 16384, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: 500us, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: everything }
workload:
  clients: 12
  duration: 9s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 40, write: 40, delete: 20 }
  value_bytes: 16..100
  coordinators: any
machines: [{ ordered: false }]
faults:
  - { at: 1s, slow_node: { node: any, by: 300 } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  grey_failure: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
