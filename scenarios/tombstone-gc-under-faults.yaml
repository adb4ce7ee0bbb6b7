name: a deleted key does not return after tombstone GC
about: >-
  Keys are written and deleted continuously. Each tombstone is purged seconds later, once every replica has it, while
  nodes pause, resume with old requests in flight, lose disks or are partitioned, and data is rebalanced. No deleted
  value may return. Cassandra purges tombstones after ten days whether or not every replica has them, and warns of the
  consequences.
seed: 33
cluster: { nodes: 5, replication: 3, partitions: 16, buggify: true, gc_grace: 4s }
network: { latency: { median: 1ms, p99: 10ms }, duplicate: 1% }
workload:
  clients: 12
  duration: 60s
  rate: 150/s
  keys: { count: 200, distribution: uniform }
  mix: { read: 40, write: 30, delete: 30 }
faults:
  - { every: 7s..11s, for: 2s..6s, pause: { node: any } }
  - { every: 9s..13s, for: 2s..6s, isolate: { node: any } }
  - { at: 25s, wipe: { node: any, down: 500ms } }
  - { every: 17s..23s, for: 5s, metadata: rebalance }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
