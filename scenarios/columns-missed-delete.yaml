name: deleted cells stay deleted when a replica misses the tombstone
about: >-
  Columns, families and rows are deleted while nodes are partitioned, and their hints are dropped. One replica then has
  the cells without the tombstone. A quorum read must still see the delete and write it back, and a cell once observed
  as deleted must never return, even if the delete was not acknowledged. Anti-entropy repairs the rows that are not
  read, including their tombstones.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 16
  duration: 20s
  rate: 150/s
  target: cells
  keys: { count: 40, distribution: { zipf: 0.99 } }
  mix: { read: 45, write: 40, delete: 15 }
  consistency: { read: quorum, write: quorum, delete: quorum }
faults:
  - { at: 0s, drop: { message: replica_hints } }
  - { at: 0s, drop: { message: replica_put, share: 10% } }
  - { every: 1s..2s, for: 600ms, isolate: { node: any } }
  - { every: 4s..6s, crash: { node: any, power: kept, down: 100ms..1s } }
expect: { lost_writes: 0, stale_reads: 0, monotonic_reads: 0, unhealed: 0, converged: true }
