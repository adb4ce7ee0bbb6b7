name: "what seed 701517 draws"
about: >-
  Cluster, workload and faults are drawn from the seed; what is expected follows from levels, damage and
  clocks.
seed: 701517
cluster: { nodes: 4, replication: 3, partitions: 8, durability: interval 200ms, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a flush throws its tables away and begins again"
  - "a merge waits before the manifest names its tables"
  - "a node is given a few of its hints at a time"
  - "a node remembers little of what others miss"
  - "a page of cells ends when little was found"
  - "a page that is compared ends after a few rows"
  - "a read leaves late repairs to the next"
  - "a replica answers late"
  - "a replica refuses although it has room"
  - "replicas are asked in another order"
  - "the log goes on in a new segment early"
keyspaces: [{ kind: linearizable, replication: 3 }]
operator: { backups: true, foreign_node: true, accepts_loss: false }
network: { latency: { median: 5ms, p99: 25ms }, loss: 1%, duplicate: 1% }
disk: { latency: { median: 20us, p99: 1ms }, survival: random }
workload:
  clients: 4
  duration: 10s
  timeout: 1.1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 4.818312s, bit_rot: { node: n4, file: table, bytes: 3 } }
  - { at: 5.30117s, for: 2s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
