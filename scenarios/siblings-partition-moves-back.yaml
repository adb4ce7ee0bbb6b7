name: siblings written at one survive a partition that moves away and back
about: >
  A partition moves away from the node that alone holds some siblings, and later moves back. The old owner keeps its rows until
  they are handed over, and writes as a new actor when the partition returns, so that no dot is used twice.
seed: 6
cluster: { nodes: 4, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 8, duration: 16s, rate: 100/s, target: carts, keys: { count: 60, distribution: uniform }, mix: { read: 10, write: 90 }, consistency: { read: one, write: one } }
faults:
  - { at: 2s, for: 5s, isolate: { node: n4 } }
  - { at: 3s, for: 10s, metadata: rebalance }
  - { at: 1s, for: 14s, drop: { message: replica_hints } }
expect: { lost_writes: 0 }
