name: of two conflicting compare-and-sets, at most one succeeds
about: >-
  Ten clients read, write and delete five keys of a linearizable keyspace through all nodes, half of the time
  conditionally on their last read. Nodes are partitioned and lose power, one clock is ahead, and another is two seconds
  slow. Each key must still behave as a compare-and-set register (CASPaxos): of two updates of the same value, one
  succeeds and the other sees the new value.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32, buggify: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1%, duplicate: 1% }
clocks: [{ node: n1, skew: 300ms }, { node: n2, skew: -2s }]
workload:
  clients: 10
  duration: 20s
  rate: 80/s
  keys: { count: 5, distribution: uniform }
  target: registers
  mix: { read: 40, write: 55, delete: 5 }
faults:
  - { at: 3s, for: 4s, partition: [[n1, n2], [n3, n4, n5]] }
  - { every: 3s..5s, from: 8s, until: 18s, crash: { node: any, power: lost, down: 1s..2s } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
at_least: { delete: 20 }
