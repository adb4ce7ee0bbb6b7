name: "generated from seed 1001850"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1001850
cluster: { nodes: 3, replication: 3, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n1: "us/b", n2: "us/b", n3: "us/b" } }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a node does its own part late"
  - "a read leaves late repairs to the next"
  - "a replica answers late"
  - "clients write while a page is stored"
  - "replicas are compared again at once"
  - "the log goes on in a new segment early"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: siblings, replication: 3 }]
models: [keys, documents, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: 1ms, survival: random }
workload:
  clients: 6
  duration: 10s
  timeout: 1.1s
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  target: documents
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 20, write: 80, delete: 20 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { every: 1.038285s..3s, from: 0s, until: 10s, for: 100ms..938.285ms, metadata: rebalance }
  - { every: 1.47356s..3s, from: 0s, until: 10s, for: 100ms..1.37356s, metadata: new_epoch }
  - { every: 1.430127s..3s, from: 0s, until: 10s, for: 100ms..1.330127s, metadata: crash_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
