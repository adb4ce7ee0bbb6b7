name: "what seed 8800448 draws"
about: >-
  Cluster, workload and faults are drawn from the seed; what is expected follows from levels, damage and
  clocks.
seed: 47
cluster: { nodes: 1, replication: 1, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true }
network: { latency: { median: 5ms, p99: 10ms }, loss: 1%, duplicate: 5% }
disk: { latency: { median: 20us, p99: 100us }, survival: random }
workload:
  clients: 5
  duration: 10s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 100/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 10, delete: 0 }
  value_bytes: 100..1000
  coordinators: owners
faults:
  - { at: 6.993432s, for: 716.848ms..4.828711s, read_only_disk: { node: n1 } }
  - { at: 5.533359s, for: 1.63106s..3.152371s, short_read: { node: n1, file: table } }
  - { at: 1.285678s, for: 2.899848s..4.224278s, short_read: { node: n1, file: table } }
  - { every: 1.269944s..3s, from: 0s, until: 10s, for: 100ms..1.169944s, metadata: strand_leader }
  - { every: 1.568888s..3s, from: 0s, until: 10s, for: 100ms..1.468888s, metadata: new_epoch }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
