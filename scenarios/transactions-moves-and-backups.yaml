name: transactions stay atomic during moves, a rebuild and backups
about: >-
  Records, claims and feeds are rows of internal keyspaces, so they move and are rebuilt like any others. The cluster is
  backed up every few seconds meanwhile. No record changes between the checkpoints of a backup, so the restored accounts
  have their sum.
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 8, timeout: 500ms }
network: { latency: { median: 1ms, p99: 5ms } }
models: [transactions]
operator: { backups: true }
workload:
  clients: 2
  duration: 10s
  rate: 80/s
  keys: { count: 8, distribution: uniform }
  target: registers
faults:
  - { at: 1s, wipe: { node: n2, down: 100ms } }
  - { at: 4s, for: 2s, metadata: rebalance }
expect:
  lost_writes: 0
  linearizable: true
  converged: true
