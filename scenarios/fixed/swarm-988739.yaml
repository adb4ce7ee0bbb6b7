name: "generated from seed 988739"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 988739
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a flush makes several small tables"
  - "a replica is asked twice"
  - "clients write while entries of an index are added"
  - "replicas are compared in a hurry"
  - "the cache forgets everything"
keyspaces: [{ kind: document, replication: 2 }, { kind: wide, replication: 3 }]
models: [keys]
operator: { backups: true, foreign_node: true, accepts_loss: false, reopens: true }
network: { latency: 20ms, loss: 0%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 800us }, survival: random }
workload:
  clients: 11
  duration: 10s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 50/s
  keys: { count: 1, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..4000
  coordinators: owners
faults:
  - { every: 987.968ms..3s, from: 0s, until: 10s, for: 100ms..887.968ms, metadata: pause_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
