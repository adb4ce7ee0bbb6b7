name: "generated from seed 810363"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 810363
cluster: { nodes: 1, replication: 1, partitions: 64, durability: interval 1ms, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a node has room for few requests"
  - "a precondition does not try to read without waiting"
  - "a replica answers late"
  - "a replica refuses although it has room"
  - "an index grows by a few rows at a time"
  - "indexes change while a document is written"
  - "readers see the tables of a merge late"
  - "the blocks of a table are small"
  - "what was recovered is flushed at once"
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: { median: 5ms, p99: 25ms }, loss: 0.1%, duplicate: 1% }
disk: { latency: 80us, survival: random }
workload:
  clients: 6
  duration: 10s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  read_all_one_in: 2
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 6.890652s, crash: { node: n1, power: kept, down: 1.062ms..1.179ms } }
  - { when: { message: client_reply, from: any, to: any, count: 1 }, from: 6.513093s, for: 2.598207s..3.854579s, lying_sync: { node: n1, file: folders } }
  - { at: 3.629052s, for: 959.909ms..2.602654s, clock_skew: { node: any, by: 300ms } }
  - { at: 2.812487s, clock_step: { node: any, by: 5ms } }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
