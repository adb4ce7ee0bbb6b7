name: "generated from seed 820593"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 820593
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a merge makes many small tables"
  - "a merge waits before the manifest names its tables"
  - "a migration looks at a few documents at a time"
  - "a page of a scan ends after a few rows"
  - "an index grows by a few rows at a time"
  - "an opening waits between its log and its manifest"
  - "replicas are asked in another order"
  - "replicas are compared again at once"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: siblings, replication: 3 }, { kind: siblings, replication: 2 }]
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 1ms, p99: 5ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random }
workload:
  clients: 3
  duration: 10s
  timeout: 1.1s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { at: 4.992745s, bit_rot: { node: n1, file: table, bytes: 10 } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
