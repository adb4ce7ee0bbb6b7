name: a node adopts the membership of a Raft snapshot
about: >-
  Voters change while nodes are partitioned, and the log is compacted meanwhile, so a returning node gets a snapshot
  instead of the membership entries. It must adopt the snapshot's membership. A node that kept the membership from its
  old log would count the wrong majority in an election (hashicorp/raft and etcd both had snapshots with stale members).
seed: 25
cluster: { nodes: 5, replication: 3, buggify: true }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 3s..4s, for: 1500ms..2900ms, metadata: drain }
  - { every: 4s..7s, for: 2s..4s, isolate: { node: any } }
  - { every: 5s..8s, for: 500ms..1500ms, metadata: crash_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
at_least: { read: 50, write: 50, delete: 5 }
