name: a move over lossy links loses no write
about: >-
  A pending replica streams a partition and also receives new writes, some of which are dropped. A write to a moving key
  therefore needs a quorum of both the current and the pending replicas. Otherwise its last copy may be on the departing
  node. There are many keys and few reads, so read repair does not mask a loss.
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 20
  duration: 20s
  rate: 500/s
  keys: { count: 3000, distribution: uniform }
  mix: { read: 25, write: 75 }
faults:
  - { at: 500ms, for: 19s, drop: { message: replica_put, share: 40% } }
  - { every: 4s..5s, for: 3s..4s, metadata: rebalance }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
