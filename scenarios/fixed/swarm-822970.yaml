name: "generated from seed 822970"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 822970
cluster: { nodes: 4, replication: 3, partitions: 8, durability: always, max_clock_offset: 100ms, timeout: 200ms, wal_segment_bytes: 8192, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush waits before it removes the log"
  - "a flush waits before the manifest names its tables"
  - "a merge waits before the manifest names its tables"
  - "a node is given a few of its hints at a time"
  - "a node is of a newer build, and adds to its messages"
  - "a page that is compared ends after a few rows"
  - "a replica answers late"
  - "a row is written back to those who hold it too"
  - "an opening waits between its log and its manifest"
  - "clients write while entries of an index are added"
  - "the metadata's log is cut early, and its states often compared"
operator: { backups: false, foreign_node: false, accepts_loss: false }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 5% }
disk: { latency: { median: 1ms, p99: 5ms }, survival: random }
workload:
  clients: 4
  duration: 10s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: cells
  remembers: true
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 3.285892s, bit_rot: { node: n2, file: table, bytes: 1 } }
  - { at: 3.590661s, for: 2s, metadata: rebalance }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
