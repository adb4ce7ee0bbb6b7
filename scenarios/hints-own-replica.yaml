name: a coordinator keeps a hint for a write that its own replica sheds
about: >-
  The disk of n3 stalls for three seconds, so its replica sheds writes, also those that n3 coordinates. The others store
  them. n3 must keep hints for itself as the others do for it, or those rows are left to repair.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 200
  duration: 10s
  rate: 400/s
  keys: { count: 4000, distribution: uniform }
  mix: { write: 100 }
faults:
  - { at: 5s, for: 3s, stalled_disk: { node: n3 } }
expect: { lost_writes: 0, missing_rows: "<= 60", converged: true }
at_least: { write: 2000 }
