name: "generated from seed 1001229"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1001229
cluster: { nodes: 3, replication: 3, partitions: 16, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 65536, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a flush makes several small tables"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a manifest is replaced early"
  - "a merge waits before the manifest names its tables"
  - "a node is given a few of its hints at a time"
  - "a page of cells ends when little was found"
  - "an index grows by a few rows at a time"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: linearizable, replication: 3 }, { kind: lww, replication: 1 }, { kind: document, replication: 1 }]
models: [documents, cells]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true, access: true }
network: { latency: { median: 5ms, p99: 25ms }, loss: 0%, duplicate: 5% }
disk: { latency: 20us, survival: nothing }
workload:
  clients: 5
  duration: 18s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  rate: 100/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 50, delete: 5 }
  value_bytes: 16..100
  coordinators: owners
faults:
  - { at: 2.836926s, for: 3.889798s..4.73027s, clog: { from: [n3], to: [n1, n2] } }
  - { when: { node: n1, operation: sync, file: wal, count: 62 }, from: 2.030288s, crash: { node: n1, power: lost, down: 10ms..500ms } }
  - { when: { node: n1, operation: sync, file: wal, count: 7 }, from: 2.602681s, crash: { node: n1, power: lost, down: 10ms..500ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
