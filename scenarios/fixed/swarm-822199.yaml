name: "generated from seed 822199"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 822199
cluster: { nodes: 5, replication: 3, partitions: 16, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s, zones: { n1: "eu/b", n2: "eu/b", n3: "eu/a", n4: "us/a", n5: "eu/a" } }
buggify_sites:
  - "a memtable is switched before it is full"
  - "a migration looks at a few documents at a time"
  - "a node is given a few of its hints at a time"
  - "a precondition does not try to read without waiting"
  - "a replica answers late"
  - "a replica refuses although it has room"
  - "clients write while a page is stored"
  - "everything is merged though nobody asked"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "the log goes on in a new segment early"
keyspaces: [{ kind: lww, replication: 2 }, { kind: linearizable, replication: 1 }]
operator: { backups: true, foreign_node: false, accepts_loss: false }
network: { latency: { median: 100us, p99: 1ms }, loss: 1%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 400us }, survival: random, nodes: [{ node: n5, latency: 5ms }] }
clocks: [{ node: n1, skew: 200ms, drift: -100ppm }, { node: n2, skew: 2s, drift: -100ppm }, { node: n3, skew: -2s, drift: 0ppm }, { node: n4, skew: 10ms, drift: -100ppm }]
workload:
  clients: 12
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  remembers: true
  rate: 200/s
  keys: { count: 16, distribution: { zipf: 1.5 } }
  mix: { read: 20, write: 80, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { every: 801.148ms..3s, from: 0s, until: 10s, for: 100ms..701.148ms, metadata: strand_leader }
  - { every: 1.256168s..3s, from: 0s, until: 10s, for: 100ms..1.156168s, metadata: strand_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
