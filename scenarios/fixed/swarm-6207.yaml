name: "generated from seed 6207"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 6207
generated: true
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 500ms, wal_segment_bytes: 1024, memtable_bytes: 1048576, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a clock jump is believed after a few seconds"
  - "a commit takes one write though more may wait"
  - "a flush throws its tables away and begins again"
  - "a flush waits before it removes the log"
  - "a node is given a few of its hints at a time"
  - "a page of a scan ends after a few rows"
  - "a replica refuses although it has room"
  - "an opening waits between its log and its manifest"
  - "everything is merged though nobody asked"
  - "replicas are compared again at once"
  - "the blocks of a table are small"
  - "the metadata's log is cut early, and its states often compared"
keyspaces: [{ kind: wide, replication: 3 }]
models: [keys, cells]
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 100us, p99: 500us }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 3
  duration: 10s
  timeout: 600ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: settings
  remembers: true
  rate: 60/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 20, write: 80, delete: 0 }
  value_bytes: 16..16
  coordinators: any
faults:
  - { every: 2s..2.5s, from: 0s, until: 10s, for: 1s..1.9s, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
