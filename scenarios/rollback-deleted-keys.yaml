name: an old disk copy resurrects no deleted key
about: >-
  A node restarts with a half-minute-old copy of its disk. The copy holds values that have since been deleted, and their
  tombstones have been purged from every replica. The node is rebuilt from the others, and drops the rows that they no
  longer have.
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
  - { at: 20s, crash: { node: n1, power: lost, down: 100ms } }
  - { at: 45s, restore_backup: { node: n1, taken: 15s, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
