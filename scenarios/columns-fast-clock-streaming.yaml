name: a source with a fast clock streams all live cells
about: >
  A node whose clock is far ahead considers live cells expired. It must stream them all the same, because transfers ignore the
  wall clock, and reads apply retention by the time of most nodes.
seed: 1
cluster: { nodes: 5, replication: 1, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 20s, rate: 100/s, target: cells, keys: { count: 32, distribution: uniform }, mix: { read: 60, write: 40 } }
faults:
  - { every: 2s..3s, from: 8s, until: 19s, for: 1s, metadata: rebalance }
expect: { lost_writes: 0, stale_reads: 0 }
clocks: [{ node: n1, skew: 30s }]
