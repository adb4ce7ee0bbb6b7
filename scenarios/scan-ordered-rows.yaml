name: forward and reverse scans of ordered rows skip no row
about: >-
  A wide keyspace keeps its rows in key order, in three ranges of one partition each (with 16 partitions the workload
  splits them). Clients read single rows and run paginated forward and reverse scans while they write and delete. Pages
  end early, within a row or a range; nodes lose power and disks, and data is rebalanced. Every access path must return
  a row's latest cells, and none that were deleted, evicted or expired.
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 16, buggify: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0.1%, duplicate: 0.1% }
workload:
  clients: 12
  duration: 20s
  rate: 100/s
  keys: { count: 16, distribution: uniform }
  target: cells
  mix: { read: 45, write: 45, delete: 10 }
faults:
  - { every: 4s..6s, until: 18s, crash: { node: any, power: lost, down: 300ms..1s } }
  - { at: 9s, wipe: { node: any, down: 500ms } }
  - { every: 6s..8s, for: 2s, metadata: rebalance }
expect: { lost_writes: 0, stale_reads: 0, converged: true }
