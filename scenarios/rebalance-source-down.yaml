name: writes at one survive a move while their only replica is down
about: >
  A partition moves while the only node that holds some writes at one is down. That node stays a pending source and keeps its
  rows, and it hands them over to the new replicas when it returns.
seed: 6
cluster: { nodes: 4, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 8, duration: 14s, rate: 100/s, keys: { count: 1500, distribution: uniform }, mix: { read: 14, write: 86 }, consistency: { read: one, write: one } }
faults:
  - { at: 2s, for: 1s, isolate: { node: n4 } }
  - { at: 2900ms, crash: { node: n4, power: kept, down: 4s } }
  - { at: 3s, for: 10s, metadata: rebalance }
expect: { lost_writes: 0 }
