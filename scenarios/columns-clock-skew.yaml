name: cell order and retention do not depend on one node's clock
about: >-
  One node's clock is slightly behind, and another's steps back by more than a family's maximum cell age. A cell written
  after its column was deleted must be visible, even if its coordinator's clock is behind the delete. Cells must also
  expire at the same time for readers on every node.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 3ms } }
clocks: [{ node: n1, skew: -200ms }]
workload:
  clients: 16
  duration: 20s
  rate: 100/s
  target: cells
  keys: { count: 40, distribution: uniform }
  mix: { read: 50, write: 30, delete: 20 }
  consistency: { read: quorum, write: all, delete: all }
faults:
  - { at: 8s, clock_step: { node: n2, by: -6s } }
expect: { lost_writes: 0, stale_reads: 0, converged: true }
