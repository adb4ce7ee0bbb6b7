name: "generated from seed 1070369"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1070369
cluster: { nodes: 5, replication: 3, partitions: 8, durability: interval 10ms, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a disk is filled with a few rows at a time"
  - "a memtable is switched before it is full"
  - "a node is of a newer build, and adds to its messages"
  - "a page that is compared ends after a few rows"
  - "an opening waits between its log and its manifest"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
keyspaces: [{ kind: siblings, replication: 1 }]
models: [keys, documents, cells]
operator: { backups: true, foreign_node: true, accepts_loss: false, reopens: true }
network: { latency: { median: 200us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
clocks: [{ node: n2, skew: -20s, drift: 0ppm }]
workload:
  clients: 5
  duration: 40s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  remembers: true
  rate: 30/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 25, write: 35, delete: 40 }
  value_bytes: 16..16
  coordinators: any
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 1, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
