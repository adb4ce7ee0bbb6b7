name: a late hint does not resurrect a deleted key
about: >-
  Hints are replayed to a node after a partition, and half of them arrive fifteen seconds late. By then their keys have
  been deleted and the tombstones purged everywhere. No newer version shadows the old value, but it must still be
  rejected (ScyllaDB replayed hints after their tombstones had been purged, issue 23712).
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true, gc_grace: 4s }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 8
  duration: 60s
  rate: 100/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 40, write: 25, delete: 35 }
faults:
  - { at: 2s, for: 55s, delay: { latency: 15s, message: replica_hints, share: 50% } }
  - { every: 5s..9s, from: 3s, until: 50s, for: 1s..3s, isolate: { node: any } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
