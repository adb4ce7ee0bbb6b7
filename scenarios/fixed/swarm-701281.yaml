name: "what seed 701281 draws"
about: >-
  Cluster, workload and faults are drawn from the seed; what is expected follows from levels, damage and
  clocks.
seed: 701281
cluster: { nodes: 5, replication: 5, partitions: 128, durability: always, max_clock_offset: 500ms, timeout: 1s, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 262144, compaction: mixed, buggify: true, gc_grace: 4s }
buggify_sites:
  - "a flush throws its tables away and begins again"
  - "a memtable is switched before it is full"
  - "a merge makes many small tables"
  - "a node does its own part late"
  - "a node has room for few requests"
  - "a node is given a few of its hints at a time"
  - "a row is written back to those who hold it too"
  - "indexes change while a document is written"
  - "replicas are compared in a hurry"
  - "retention looks at a few cells at a time"
keyspaces: [{ kind: lww, replication: 3 }]
operator: { backups: true, foreign_node: true, accepts_loss: false }
network: { latency: { median: 1ms, p99: 2ms }, loss: 1%, duplicate: 0% }
disk: { latency: { median: 20us, p99: 200us }, survival: random }
workload:
  clients: 2
  duration: 10s
  timeout: 2s
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 200/s
  keys: { count: 128, distribution: { zipf: 1.2 } }
  mix: { read: 20, write: 50, delete: 0 }
  value_bytes: 100..1000
  coordinators: owners
faults:
  - { at: 6.223825s, for: 1.474558s..2.49954s, misdirected_read: { node: n1 } }
  - { at: 5.842347s, for: 1.45066s..3.920847s, misdirected_read: { node: any, share: 20% } }
  - { at: 2.815712s, for: 1.81084s..2.316259s, drop: { from: [n1] } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  converged: true
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
