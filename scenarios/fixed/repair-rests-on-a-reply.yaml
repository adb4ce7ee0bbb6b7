name: repair rests on a reply
about: >-
  The cursor of a repair was a slice of a replica's reply, and held all of it, with its part of the receive budget,
  while the repair rested.
seed: 3
generated: true
cluster: { nodes: 3, replication: 3, partitions: 4, durability: always, max_clock_offset: 500ms, timeout: 100ms, wal_segment_bytes: 1024, memtable_bytes: 4096, memory_bytes: 16384, compaction: mixed, buggify: true, gc_grace: 400ms }
buggify_sites:
  - "a commit takes one write though more may wait"
  - "a commit waits between its append and its sync"
  - "a flush throws its tables away and begins again"
  - "a merge makes many small tables"
  - "a page that is compared ends after a few rows"
  - "bytes in a Raft append"
  - "bytes of requests awaiting late replies"
  - "everything is merged though nobody asked"
  - "the cache forgets everything"
operator: { backups: false, foreign_node: false, accepts_loss: false, reopens: true, chores: false }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1%, duplicate: 0% }
disk: { latency: { median: 80us, p99: 4ms }, survival: nothing }
clocks: [{ node: n2, skew: 1ms, drift: 100ppm }]
workload:
  clients: 3
  duration: 2ms
  timeout: 200ms
  consistency: { read: quorum, write: quorum, delete: quorum }
  target: documents
  rate: 1/s
  keys: { count: 5, distribution: uniform }
  mix: { read: 50, write: 50, delete: 0 }
  value_bytes: 100..600
  coordinators: any
expect:
  lost_writes: 0
at_least: { read: 0, write: 0, delete: 0, torn_tails: 0, interrupted_recoveries: 0 }
