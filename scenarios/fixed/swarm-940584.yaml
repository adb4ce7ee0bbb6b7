name: "generated from seed 940584"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 940584
cluster: { nodes: 5, replication: 3, partitions: 64, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n1: "eu/b", n2: "us/a", n3: "us/b", n4: "us/a", n5: "eu/a" } }
buggify_sites:
  - "a flush makes several small tables"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a page of cells ends when little was found"
  - "a replica is asked twice"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
keyspaces: [{ kind: siblings, replication: 5 }]
models: [keys, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 200us }, loss: 0%, duplicate: 0% }
disk: { latency: 1ms, survival: random }
workload:
  clients: 2
  duration: 10s
  timeout: 1.2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  remembers: true
  rate: 200/s
  keys: { count: 4, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 50, delete: 5 }
  value_bytes: 16..4000
  coordinators: any
faults:
  - { when: { node: n4, operation: rename, count: 1, after: restart }, from: 4.126458s, for: 4.201845s..4.940069s, half_open: { from: [n1, n4, n2, n5], to: [n3] } }
  - { at: 1.233942s, for: 344.083ms..596.246ms, half_open: { from: [n5, n1, n4], to: [n2] } }
  - { when: { node: n2, operation: append, file: wal, count: 1, after: restart }, from: 6.490832s, for: 1.472507s..2.649292s, disk_error: { node: n2, operation: sync, file: wal, share: 50% } }
  - { every: 1.437401s..3s, from: 0s, until: 10s, for: 100ms..1.337401s, metadata: rebalance }
  - { every: 890.747ms..3s, from: 0s, until: 10s, for: 100ms..790.747ms, metadata: drain }
  - { every: 1.573075s..3s, from: 0s, until: 10s, for: 100ms..1.473075s, metadata: pause_leader }
  - { when: { node: n4, operation: sync, file: wal, count: 13 }, from: 6.69486s, crash: { node: n4, power: lost, down: 10ms..500ms } }
  - { when: { node: n5, operation: sync, file: wal, count: 13 }, from: 2.916999s, crash: { node: n5, power: lost, down: 10ms..500ms } }
  - { when: { node: n5, operation: sync, file: wal, count: 75 }, from: 5.466886s, crash: { node: n5, power: lost, down: 10ms..500ms } }
  - { when: { node: n2, operation: sync, file: wal, count: 91 }, from: 4.979252s, crash: { node: n2, power: lost, down: 10ms..500ms } }
  - { when: { node: n4, operation: sync, file: wal, count: 98 }, from: 1.454273s, crash: { node: n4, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
