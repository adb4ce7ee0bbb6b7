name: a former owner with a stale placement serves no request
about: >-
  Data is rebalanced repeatedly while two nodes at a time are partitioned from the others, sometimes just as their
  partitions change owner. The two have a stale placement and agree with each other, but must not serve requests.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 16
  duration: 60s
  rate: 300/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 60, write: 40 }
faults:
  - { every: 3s..4s, for: 2s, metadata: rebalance }
  - { every: 4s..5s, for: 1s..2s, partition: [[n1, n2], [n3, n4, n5]] }
  - { every: 5s..7s, for: 1s..2s, partition: [[n1, n3], [n2, n4, n5]] }
  - { every: 6s..8s, for: 1s..2s, partition: [[n4, n5], [n1, n2, n3]] }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
