name: a promise for the next proposal ends with its epoch
about: >-
  A node that proposes for a key keeps its last row with a promise for the next ballot. Every
  ballot of a new epoch exceeds all of the old one. A node that used its promise after an epoch change would therefore
  overwrite a value that another node has had chosen since.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 6
  duration: 10s
  rate: 100/s
  keys: { count: 6, distribution: uniform }
  target: registers
  mix: { read: 30, write: 70 }
faults:
  - { every: 150ms..250ms, from: 1s, until: 10s, for: 50ms, metadata: new_epoch }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
