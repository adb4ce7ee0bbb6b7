name: an overwrite wins over the value that its client read, despite clock skew
about: >-
  Clocks are 200 ms off, within the maximum clock offset, so either of two causally unrelated writes may win. A client
  that reads a value and overwrites it through another node must not lose to that value. Its request carries the version
  that it has seen, and the new version exceeds it.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 16, buggify: true }
clocks: [{ node: n1, skew: 200ms }, { node: n2, skew: -200ms }, { node: n4, skew: -150ms }]
network: { latency: { median: 1ms, p99: 10ms }, loss: 1% }
workload:
  clients: 10
  duration: 20s
  rate: 200/s
  keys: { count: 20, distribution: uniform }
  coordinators: owners
  remembers: true
  consistency: { read: one, write: one, delete: one }
  mix: { read: 45, write: 50, delete: 5 }
faults:
  - { every: 2s..4s, for: 500ms..2s, isolate: { node: any } }
expect: { converged: true }
