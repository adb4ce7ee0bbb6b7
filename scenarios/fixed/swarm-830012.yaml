name: "generated from seed 830012"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 830012
cluster: { nodes: 3, replication: 3, partitions: 8, durability: always, max_clock_offset: 500ms, timeout: 200ms, wal_segment_bytes: 67108864, memtable_bytes: 16384, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a flush waits before the manifest names its tables"
  - "a manifest is replaced early"
  - "a merge makes many small tables"
  - "a node does its own part late"
  - "a node remembers little of what others miss"
  - "a page of a scan ends after a few rows"
  - "a precondition does not try to read without waiting"
  - "a replica is asked twice"
  - "an index grows by a few rows at a time"
  - "what was recovered is flushed at once"
operator: { backups: true, foreign_node: true, accepts_loss: true }
network: { latency: 5ms, loss: 1%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: nothing }
workload:
  clients: 3
  duration: 13.694906s
  timeout: 300ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 30/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 3.933696s, wipe: { node: n1, down: 771.304ms } }
  - { at: 12.694906s, wipe: { node: n3, down: 921.953ms } }
expect:
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
