name: a deleted wide row does not return after tombstone GC
about: >-
  A tombstone deletes all earlier writes to a row, a family or a column. Seconds later, once every replica has it, the
  tombstone is purged, after the cells that it shadows. Meanwhile nodes pause and resume with old requests in flight,
  lose disks or are partitioned, and data is rebalanced. No deleted cell may return, and no cell written after the
  tombstone may be lost.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 16, buggify: true, gc_grace: 4s }
network: { latency: { median: 1ms, p99: 10ms }, duplicate: 1% }
workload:
  clients: 12
  duration: 60s
  rate: 150/s
  keys: { count: 60, distribution: uniform }
  target: cells
  mix: { read: 45, write: 35, delete: 20 }
faults:
  - { every: 7s..11s, for: 2s..6s, pause: { node: any } }
  - { every: 9s..13s, for: 2s..6s, isolate: { node: any } }
  - { at: 25s, wipe: { node: any, down: 500ms } }
  - { every: 17s..23s, for: 5s, metadata: rebalance }
expect: { lost_writes: 0, stale_reads: 0, converged: true }
