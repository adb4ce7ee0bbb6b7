name: a sibling write reports the time that it spent in all epochs
about: >-
  Epochs change often, n3 cannot write, and the timeout is short. Some writes restart in a newer epoch and then time out. If their
  consistency reports counted only the last attempt, they would appear to have failed while a quorum could still answer.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8, timeout: 200ms, buggify: false }
network: { latency: { median: 30ms, p99: 100ms } }
workload:
  duration: 10s
  timeout: 1.2s
  target: carts
  rate: 200/s
  keys: { count: 128, distribution: uniform }
  mix: { read: 10, write: 90, delete: 0 }
  coordinators: any
faults:
  - { at: 1s, for: 9s, disk_error: { node: n3, operation: append, file: wal, share: 100% } }
  - { every: 300ms..400ms, from: 1s, until: 10s, for: 100ms, metadata: new_epoch }
expect: { lost_writes: 0 }
at_least: { read: 10, write: 10 }
