name: reads return the latest cells, and none that retention excludes
about: >-
  Clients write cells, delete rows, families and columns, and read the latest three cells of each, by row and in forward
  and reverse scans. Half of the rows keep three versions per column, and the others keep cells for three seconds. Nodes
  are partitioned and lose power and disks, data is rebalanced, and retention runs continuously. Whichever replicas
  answer, a read must return every acknowledged, retained cell, and none that was deleted, evicted or expired (Bigtable,
  OSDI 2006, 2).
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32, buggify: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 1%, duplicate: 1% }
workload:
  clients: 12
  duration: 30s
  rate: 120/s
  keys: { count: 12, distribution: uniform }
  target: cells
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { at: 3s, for: 4s, partition: [[n1, n2], [n3, n4, n5]] }
  - { every: 3s..5s, from: 8s, until: 26s, crash: { node: any, power: lost, down: 1s..2s } }
  - { at: 15s, wipe: { node: any, down: 500ms } }
  - { every: 9s..11s, for: 3s, metadata: rebalance }
expect: { lost_writes: 0, stale_reads: 0, converged: true }
