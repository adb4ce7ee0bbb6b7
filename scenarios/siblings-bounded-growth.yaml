name: siblings do not accumulate under thirty concurrent writers
about: >-
  Thirty clients add items to one cart by concurrent read-modify-write, over a slow network that splits in half.
  Concurrent values are kept as siblings. Each later write replaces all siblings that its client has read, so they do
  not accumulate (sibling explosion in Riak).
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 20ms, p99: 80ms } }
workload:
  clients: 30
  duration: 20s
  rate: 100/s
  keys: { count: 1, distribution: uniform }
  target: carts
  mix: { read: 30, write: 70 }
faults:
  - { at: 5s, for: 5s, partition: [[n1, n2], [n3, n4, n5]] }
expect: { lost_writes: 0, stale_reads: 0, converged: true }
