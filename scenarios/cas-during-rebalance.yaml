name: a lock has one holder while its replicas change
about: >-
  Linearizable keys move between nodes and back while the metadata leader crashes, links fail and a disk is lost. A
  ballot is valid in one epoch only, and needs majorities of both the current and the pending replicas. A
  compare-and-set must see the latest write, and only one of two concurrent ones may succeed.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 40s
  rate: 150/s
  keys: { count: 60, distribution: uniform }
  target: registers
  mix: { read: 45, write: 50, delete: 5 }
faults:
  - { every: 6s..8s, for: 4s..5s, metadata: rebalance }
  - { every: 7s..11s, for: 500ms..2s, metadata: crash_leader }
  - { every: 5s..9s, for: 1s..3s, isolate: { node: any } }
  - { at: 4s, wipe: { node: n2, down: 500ms } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
