name: "generated from seed 960097"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 960097
cluster: { nodes: 1, replication: 1, partitions: 1, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a disk is filled with a few rows at a time"
  - "a flush waits before it removes the log"
  - "a manifest is replaced early"
  - "a node does its own part late"
  - "a node is given a few of its hints at a time"
  - "a page of cells ends when little was found"
  - "an index grows by a few rows at a time"
  - "indexes change while a document is written"
  - "readers see the tables of a merge late"
  - "the cache forgets everything"
keyspaces: [{ kind: linearizable, replication: 1 }, { kind: siblings, replication: 1 }, { kind: siblings, replication: 1 }]
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 5ms, p99: 50ms }, loss: 0%, duplicate: 0% }
disk: { latency: 80us, survival: everything }
workload:
  clients: 7
  duration: 18s
  timeout: 1.5s
  consistency: { read: one, write: one, delete: one }
  target: defaults
  rate: 200/s
  keys: { count: 8, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 4.117581s, for: 4.353941s..4.889368s, slow_link: { from: [c6, c1, c2], to: [c4], latency: { median: 100ms, p99: 100ms } } }
  - { at: 997.387ms, crash: { node: n1, power: lost, down: 1.659ms..1.987ms } }
  - { at: 4.821226s, for: 136.179ms..532.697ms, slow_link: { from: [c6, c5, c2, c4, c0], to: [c1], latency: { median: 100ms, p99: 100ms } } }
  - { every: 1.543589s..3s, from: 0s, until: 10s, for: 100ms..1.443589s, metadata: isolate_leader }
  - { when: { node: n1, operation: sync, file: wal, count: 48 }, from: 9.367054s, crash: { node: n1, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
