name: disasters lose nothing unannounced
about: >-
  After a short workload, disks are lost, put back from snapshots or copied, and nodes die for good. An operator runs
  commands at random nodes, and then follows the runbooks. No node may serve a second cluster, and no write may be lost
  unless every disk that held it was damaged and a command said so.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 10ms } }
operator: { backups: false, disasters: true }
workload:
  clients: 3
  duration: 5s
  rate: 60/s
  keys: { count: 20, distribution: uniform }
  mix: { read: 50, write: 50 }
expect: { lost_writes: 0, converged: true }
