name: a replica that was down during deletes resurrects no key
about: >-
  One of three nodes is down for half a minute, during which most keys are deleted. The others keep the tombstones until
  that node has them too, even past the GC grace period. Otherwise its old values would be the only versions left, and
  would spread to all replicas.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 8
  duration: 60s
  rate: 100/s
  keys: { count: 300, distribution: uniform }
  mix: { read: 40, write: 20, delete: 40 }
faults:
  - { at: 10s, crash: { node: n2, power: lost, down: 30s } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
