name: a write that only one replica has survives its move
about: >-
  One replica acknowledges writes while the other is partitioned away, and soon afterwards gives up the partition. The
  new owner streams from the other replica, which missed the writes. The node that acknowledged them must keep them
  until it has handed them over.
seed: 1
cluster: { nodes: 4, replication: 2, partitions: 16 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 10
  duration: 30s
  rate: 100/s
  keys: { count: 1500, distribution: uniform }
  mix: { read: 30, write: 70 }
  consistency: { read: one, write: one }
faults:
  - { every: 4s..6s, from: 1s, until: 26s, for: 500ms..1s, isolate: { node: any } }
  - { every: 4s..6s, from: 2s, until: 26s, for: 200ms..1s, metadata: rebalance }
expect: { lost_writes: 0, converged: true }
