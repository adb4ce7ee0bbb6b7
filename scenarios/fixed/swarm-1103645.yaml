name: "generated from seed 1103645"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1103645
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 67108864, memtable_bytes: 8192, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 60m, zones: { n1: "eu/b", n2: "us/b", n3: "eu/b" } }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a merge waits before the manifest names its tables"
  - "a page that is compared ends after a few rows"
  - "an opening waits between its log and its manifest"
  - "clients write while entries of an index are added"
  - "everything is merged though nobody asked"
  - "indexes change while a document is written"
  - "replicas are compared again at once"
  - "the blocks of a table are small"
  - "the cache forgets everything"
  - "what was recovered is flushed at once"
keyspaces: [{ kind: document, replication: 1 }]
models: [keys, documents, cells]
operator: { backups: true, foreign_node: false, accepts_loss: false, reopens: true }
network: { latency: { median: 1ms, p99: 50ms }, loss: 0%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 400us }, survival: random }
workload:
  clients: 4
  duration: 34s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  rate: 60/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 40, write: 30, delete: 30 }
  value_bytes: 100..1000
  coordinators: any
faults:
  - { at: 6.405445s, for: 24.126563s, isolate: { node: n3 } }
  - { at: 1us, drop: { message: replica_hints } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
