name: "a slowed sync outlasts its fault"
about: >-
  A sync that began on the slow node ends eight seconds after the fault, and metadata requests to that node
  time out until then.
seed: 14105016
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 25ms }, loss: 0%, duplicate: 1% }
disk: { latency: { median: 500us, p99: 25ms }, survival: random }
workload:
  clients: 12
  duration: 9s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..100
  coordinators: any
machines: [{ ordered: true }]
faults:
  - { at: 1s, slow_node: { node: leader, by: 1000 } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  grey_failure: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
