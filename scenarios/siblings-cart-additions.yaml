name: concurrent additions to a cart are all kept
about: >-
  Ten clients add items to five carts while nodes are partitioned and crash. Each reads the cart, adds an item and
  writes the whole cart back. Under last-write-wins one of two concurrent updates is lost at any consistency level. A
  siblings keyspace keeps both, and the next client merges them, so no later read misses an acknowledged item (Dynamo,
  SOSP 2007, 4.4).
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32, buggify: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 4%, duplicate: 1% }
workload:
  clients: 10
  duration: 20s
  rate: 60/s
  keys: { count: 5, distribution: uniform }
  target: carts
  mix: { read: 30, write: 70 }
faults:
  - { at: 3s, for: 4s, partition: [[n1, n2], [n3, n4, n5]] }
  - { every: 3s..5s, from: 8s, until: 18s, crash: { node: any, power: lost, down: 1s..2s } }
expect: { lost_writes: 0, stale_reads: 0, converged: true }
