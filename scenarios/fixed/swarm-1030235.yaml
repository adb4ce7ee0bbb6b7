name: "generated from seed 1030235"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1030235
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a flush throws its tables away and begins again"
  - "a node does its own part late"
  - "a node is of a newer build, and adds to its messages"
  - "a page of a scan ends after a few rows"
  - "a replica refuses although it has room"
  - "a reverse page ends within a row"
  - "retention looks at a few cells at a time"
models: [keys]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 2.5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 1ms, p99: 50ms }, survival: nothing }
workload:
  clients: 6
  duration: 34s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 60/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 40, write: 30, delete: 30 }
  value_bytes: 100..1000
  coordinators: owners
faults:
  - { at: 6.616596s, crash: { node: n1, power: lost, down: 22.07877s } }
  - { at: 1us, drop: { message: replica_hints } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
