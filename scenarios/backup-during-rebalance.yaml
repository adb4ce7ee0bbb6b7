name: a backup taken while partitions move restores every write
about: >
  A cluster backup overlaps a move of partitions. All nodes must take their checkpoints in one placement epoch, or the restore
  would look for rows on the wrong nodes. The node that leads the restored cluster may be one that was draining.
seed: 4
cluster: { nodes: 5, replication: 1, partitions: 8 }
operator: { backups: true }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 5, duration: 10s, rate: 30/s, keys: { count: 64, distribution: uniform }, mix: { read: 10, write: 90 } }
faults:
  - { every: 700ms..900ms, from: 1s, until: 10s, for: 600ms, metadata: rebalance }
expect: { lost_writes: 0 }
at_least: { read: 1, write: 1 }
disk: { latency: { median: 1ms, p99: 10ms } }
