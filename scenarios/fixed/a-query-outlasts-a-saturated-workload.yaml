name: "a query outlasts a saturated workload"
about: >-
  The links are saturated until after the workload. An operator's query that timed out then was reported as
  unexplained, because the meters were no longer read.
seed: 3000055
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1048576, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: false, gc_grace: 60m }
models: [transactions]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 0% }
disk: { latency: 500us, survival: random }
workload:
  clients: 12
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  remembers: true
  burst: 4
  compressible: false
  rate: 50/s
  keys: { count: 128, distribution: { zipf: 0.5 } }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 800..1200
  coordinators: any
machines: [{ link: 100000B/s, ordered: true }]
load: { retries: 2 }
faults:
  - { at: 1s, crash: { node: leader, power: lost, down: 2s } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
  recovery: 5s
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
