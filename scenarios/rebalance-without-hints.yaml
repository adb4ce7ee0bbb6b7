name: a move loses no write without hints or repair
about: >-
  While a partition moves, a write needs a quorum of both the current and the pending replicas. Hinted handoff and anti-entropy
  would soon make up for a write that had only the first, so their messages are dropped, as are many of the writes to replicas.
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 8, timeout: 300ms }
network: { latency: { median: 5ms, p99: 30ms } }
workload:
  clients: 80
  duration: 8s
  rate: 500/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 50, write: 50 }
faults:
  - { at: 200ms, for: 7500ms, drop: { message: replica_put, share: 60% } }
  - { at: 200ms, for: 7500ms, drop: { message: replica_hints } }
  - { at: 200ms, for: 7500ms, drop: { message: replica_repair } }
  - { at: 200ms, for: 7500ms, delay: { message: group_append, latency: 250ms } }
  - { at: 500ms, for: 3500ms, metadata: rebalance }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
