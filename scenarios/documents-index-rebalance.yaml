name: index queries find every document after rebuilds and moves
about: >-
  Clients query documents by content while disks are lost and rebuilt and data is rebalanced. A rebuilt replica must
  index every row that it received, whether its index was built before, during or after the rebuild. A paginated query
  must return each document at the position of its newest version, even if a replica missed the update.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 16, buggify: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1% }
workload:
  clients: 12
  duration: 20s
  rate: 100/s
  target: documents
  keys: { count: 12, distribution: uniform }
  mix: { read: 55, write: 40, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 6s, wipe: { node: any, down: 300ms } }
  - { every: 5s..7s, for: 2s, metadata: rebalance }
  - { every: 2s..4s, for: 500ms, isolate: { node: any } }
at_least: { delete: 10 }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
