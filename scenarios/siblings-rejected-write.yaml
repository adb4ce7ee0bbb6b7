name: a rejected sibling write never appears
about: >-
  Clients read carts from any replica and add items at a quorum. On the minority side of a partition, nodes soon detect
  that the others are down and reject writes immediately as not applied. That must hold on the coordinating replica too.
  Otherwise a client that retries elsewhere would find the item twice.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 10
  duration: 25s
  rate: 60/s
  keys: { count: 12, distribution: uniform }
  target: carts
  mix: { read: 30, write: 70 }
  consistency: { read: one, write: quorum }
faults:
  - { at: 3s, for: 8s, partition: [[n1, n2], [n3, n4, n5]] }
  - { at: 14s, for: 7s, isolate: { node: n4 } }
expect: { lost_writes: 0, converged: true }
