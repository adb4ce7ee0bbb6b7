name: "generated from seed 2000000000100687"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 2000000000100687
generated: true
cluster: { nodes: 7, replication: 1, partitions: 64, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n1: "us/b", n2: "eu/b", n4: "us/a", n5: "eu/b", n6: "us/a", n7: "us/a" } }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a node is given a few of its hints at a time"
  - "a request goes to another proposer"
  - "a rotation waits before its syncs"
  - "a transaction waits before its intents"
  - "a transaction's coordinator is taken for dead"
  - "a write is forwarded twice at once"
  - "an opening waits between its log and its manifest"
  - "bytes in a Raft append"
  - "bytes in a writeback of the WAL"
  - "candidate tables of a cleanup compaction"
  - "changes in an outbox"
  - "entries between metadata sweeps"
  - "entries in a Raft append"
  - "proposal queues kept"
  - "ranges in a page of an inventory"
  - "readers see the tables of a merge late"
  - "repair passes in a stored record"
  - "replicas are asked in another order"
  - "rows in a step of a reverse read"
  - "segments of a feed removed at once"
  - "the blocks of a table are small"
  - "transactions cleaned up after their replies"
  - "writes wait to share a frame"
models: [documents, counters, transactions, tables]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 500us, p99: 5ms }, loss: 1%, duplicate: 0.1% }
disk: { latency: { median: 20us, p99: 100us }, survival: random, nodes: [{ node: n2, latency: { median: 20ms, p99: 100ms } }] }
clocks: [{ node: n1, skew: -10ms, drift: 0ppm }, { node: n2, skew: -2s, drift: 100ppm }, { node: n3, skew: 1ms, drift: 100ppm }, { node: n4, skew: 10ms, drift: 0ppm }, { node: n5, skew: -2s, drift: 0ppm }, { node: n6, skew: -200ms, drift: 0ppm }, { node: n7, skew: -2s, drift: 100ppm }]
workload:
  clients: 7
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  remembers: true
  rate: 100/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 50, write: 50, delete: 20 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { every: 1.402821s..4.1666s, from: 0s, until: 9.5s, for: 408.52ms..1.290937s, flapping: { groups: [[n1, c4, c2, n4], [c3, n3, c6, n7, c1, c0, n6, c5, n2, n5]], cut: 216.238ms..414.665ms, whole: 67.515ms..481.38ms } }
  - { when: { message: replica_get, from: n3, to: any, count: 5 }, from: 6.801597s, clock_step: { node: n2, by: 300ms } }
  - { every: 3.81461s..4.505283s, from: 0s, until: 9.5s, clock_step: { node: any, by: -300ms } }
  - { at: 3.91222s, for: 1.091711s..1.264317s, drip: { from: [n5, n6, n2], to: [n1], every: 50ms } }
  - { at: 9.183575s, for: 616.458ms..1.648502s, flapping: { groups: [[n6, n3, n2, n5, n7, n1], [n4]], cut: 159.353ms..381.969ms, whole: 101.62ms..125.437ms } }
  - { at: 976.445ms, for: 225.945ms..471.578ms, flapping: { groups: [[n5, n7, n2, n6, n1, n4], [n3]], cut: 118.335ms..448.446ms, whole: 161.403ms..341.307ms } }
  - { at: 8.130216s, clock_step: { node: n2, by: 300ms } }
  - { at: 2.382948s, for: 118.326ms..612.018ms, drip: { from: [n6, n4], to: [n1, n7, n3], every: 50ms } }
  - { at: 73.331ms, for: 1.570751s..1.66625s, drip: { from: [n3, n1, n4], to: [n7, n2, n6, n5], every: 50ms } }
  - { at: 4.758911s, clock_step: { node: n7, by: 10s } }
  - { every: 3.755802s..4.178231s, from: 0s, until: 9.5s, for: 481.575ms..611.279ms, drip: { from: [n6, n3, n1, n7], to: [n4, n2, n5], every: 1ms } }
  - { every: 1.113273s..2.084533s, from: 0s, until: 9.5s, for: 17.792ms..358.764ms, drip: { from: [n3, n7, n2], to: [n1, n5], every: 1ms } }
expect:
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
