name: hints are stored for a node that is marked down
about: >-
  One of five nodes is down for fifteen seconds. After a few seconds the failure detector marks it down, and requests
  stop waiting for it. Hints must still be stored for it and replayed when it returns, so the later repair finds no
  missing rows.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 30s
  rate: 250/s
  keys: { count: 2000, distribution: uniform }
  mix: { write: 90, delete: 10 }
faults:
  - { at: 5s, crash: { node: n2, power: kept, down: 15s } }
expect: { lost_writes: 0, missing_rows: "<= 60", converged: true }
at_least: { write: 2000 }
