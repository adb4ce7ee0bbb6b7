name: GC watermarks survive a restart
about: >-
  Tombstones are purged once every replica has them, and each node persists its GC watermark. Every node then loses
  power repeatedly, while writes from fifteen seconds earlier are still in flight. A node that lost its watermark would
  accept such a write as new and resurrect deleted data.
seed: 3
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true, gc_grace: 4s }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 8
  duration: 60s
  rate: 100/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 40, write: 25, delete: 35 }
faults:
  - { at: 2s, for: 55s, delay: { latency: 15s, message: write_back, share: 50% } }
  - { at: 2s, for: 55s, delay: { latency: 15s, message: replica_put, share: 5% } }
  - { every: 5s..8s, from: 20s, until: 55s, crash: { node: any, power: lost, down: 200ms..500ms } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
