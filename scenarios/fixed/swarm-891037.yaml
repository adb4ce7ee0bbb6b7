name: "generated from seed 891037"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 891037
cluster: { nodes: 5, replication: 3, partitions: 8, durability: interval 10ms, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "a row is written back to those who hold it too"
  - "an index grows by a few rows at a time"
  - "clients write while entries of an index are added"
  - "replicas are compared again at once"
  - "replicas are compared in a hurry"
  - "retention looks at a few cells at a time"
keyspaces: [{ kind: siblings, replication: 3 }, { kind: wide, replication: 3 }, { kind: linearizable, replication: 5 }]
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: true }
network: { latency: 500us, loss: 0.1%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 800us }, survival: everything }
workload:
  clients: 5
  duration: 15s
  timeout: 1.5s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: registers
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 1.5s, crash: { node: n3, power: kept, down: 100ms } }
  - { at: 7.064845s, restore_backup: { node: n3, taken: 1s, down: 100ms } }
  - { at: 5.064845s, for: 2s, partition: [[n2], [n1, n3, n4, n5]] }
  - { at: 7.064845s, for: 6.544809s, partition: [[n2, n3], [n1, n4, n5]] }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
