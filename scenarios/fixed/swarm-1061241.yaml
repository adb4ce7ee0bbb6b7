name: "generated from seed 1061241"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1061241
cluster: { nodes: 3, replication: 2, partitions: 16, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n1: "us/b", n3: "eu/a" } }
buggify_sites:
  - "a flush makes several small tables"
  - "a memtable is switched before it is full"
  - "a merge makes many small tables"
  - "a node is given a few of its hints at a time"
  - "a page of cells ends when little was found"
  - "a replica answers late"
  - "a replica is asked twice"
  - "an opening waits between its log and its manifest"
  - "readers see the tables of a merge late"
  - "replicas are compared in a hurry"
  - "retention looks at a few cells at a time"
models: [keys, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, access: true }
network: { latency: { median: 1ms, p99: 5ms }, loss: 1%, duplicate: 0% }
disk: { latency: 80us, survival: random, nodes: [{ node: n2, latency: { median: 20ms, p99: 100ms } }] }
workload:
  clients: 8
  duration: 18s
  timeout: 2s
  consistency: { read: local_quorum, write: local_quorum, delete: local_quorum }
  rate: 100/s
  keys: { count: 16, distribution: { zipf: 0.99 } }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 16..100
  coordinators: outsiders
faults:
  - { at: 2.319169s, crash: { node: any, power: lost, down: 937.517ms..1.44153s } }
  - { at: 8.265673s, for: 536.602ms..1.164266s, flapping: { groups: [[n2, n1], [n3]], cut: 199.403ms..412.28ms, whole: 62.275ms..263.404ms } }
  - { when: { node: any, operation: sync, count: 2, after: restart }, from: 8.824552s, crash: { node: any, power: lost, down: 734.818ms..1.004146s } }
  - { at: 1.104829s, for: 1.390486s..1.658498s, slow_link: { from: [n1, n3], to: [n2], latency: { median: 10ms, p99: 50ms } } }
  - { when: { node: n2, operation: append, file: wal, count: 1 }, from: 0s, crash: { node: all, power: lost, down: 1.089ms..1.904ms, again: { after: 216us..352us, times: 1 } } }
  - { when: { message: replica_reply, from: any, to: any, count: 2 }, from: 0s, for: 1.334629s..1.605061s, flapping: { groups: [[n3, n2], [n1]], cut: 114.385ms..388.031ms, whole: 184.666ms..284.334ms } }
  - { at: 739.99ms, crash: { node: any, power: kept, down: 12.935ms..498.259ms } }
  - { at: 678.989ms, for: 96.672ms..1.129573s, flapping: { groups: [[n1], [n3, n2]], cut: 338.535ms..407.872ms, whole: 191.239ms..221.423ms } }
  - { at: 7.721411s, for: 369.311ms..927.217ms, drip: { from: [n3], to: [n2, n1], every: 10ms } }
  - { at: 2.997036s, for: 1.274638s..1.549532s, clog: { from: [c0, c4, c2], to: [c3, n1] } }
  - { at: 3.31623s, crash: { node: any, power: kept, down: 166.891ms..749.963ms } }
expect:
  lost_writes: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
