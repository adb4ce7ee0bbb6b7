name: index queries find every document under crashes and partitions
about: >-
  Clients write and patch documents, and query them by key or by a group field that most writes change, while an index
  is built, nodes lose power and links fail. Each replica updates its local index in the same batch as the row. A query
  may therefore meet divergent replicas, stale index entries and indexes that are still being built. Its results must
  match point reads, and must omit no document.
seed: 21
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0.1%, duplicate: 0.1% }
workload:
  clients: 12
  duration: 20s
  rate: 120/s
  target: documents
  keys: { count: 12, distribution: uniform }
  mix: { read: 50, write: 42, delete: 8 }
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 3s..6s, crash: { node: any, power: lost, down: 300ms..2s } }
  - { at: 9s, for: 3s, isolate: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  linearizable: true
  converged: true
