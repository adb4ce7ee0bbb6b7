name: "generated from seed 1110945"
about: >-
  Cluster, workload and faults are generated from the seed; expectations follow from the consistency levels,
  disk damage and clocks.
seed: 1110945
cluster: { nodes: 5, replication: 3, partitions: 8, durability: always, max_clock_offset: 100ms, timeout: 1s, wal_segment_bytes: 8192, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a disk is filled with a few rows at a time"
  - "a flush throws its tables away and begins again"
  - "a memtable is switched before it is full"
  - "a merge waits before the manifest names its tables"
  - "a page that is compared ends after a few rows"
  - "a read leaves late repairs to the next"
  - "a replica is asked twice"
  - "a row is written back to those who hold it too"
  - "an opening waits between its log and its manifest"
  - "everything is merged though nobody asked"
  - "indexes change while a document is written"
  - "replicas are compared in a hurry"
keyspaces: [{ kind: wide, replication: 5 }, { kind: document, replication: 2 }, { kind: wide, replication: 3 }]
models: [keys]
operator: { backups: false, foreign_node: false, accepts_loss: true, reopens: true, access: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1%, duplicate: 5% }
disk: { latency: { median: 80us, p99: 4ms }, survival: random }
workload:
  clients: 5
  duration: 16s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: carts
  rate: 60/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 35, write: 60, delete: 5 }
  value_bytes: 16..100
  coordinators: any
faults:
  - { at: 500ms, crash: { node: n2, power: kept, down: 100ms } }
  - { at: 9s, wipe: { node: n2, down: 100ms } }
  - { at: 9s, crash: { node: n1, power: kept, down: 2s } }
  - { at: 10.302379s, restore_backup: { node: n2, taken: 237.626ms, down: 148.681ms..244.487ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  converged: true
  recovers_within: 4s
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
