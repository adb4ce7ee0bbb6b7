name: a delayed write does not resurrect a key after tombstone GC
about: >-
  Some internode writes arrive fifteen seconds late, after their key was deleted and the tombstone purged from every
  replica. No newer version shadows them, but they must not be accepted as new writes.
seed: 3
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true, gc_grace: 4s }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 8
  duration: 60s
  rate: 100/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 40, write: 25, delete: 35 }
faults:
  - { at: 2s, for: 55s, delay: { latency: 15s, message: write_back, share: 50% } }
  - { at: 2s, for: 55s, delay: { latency: 15s, message: replica_put, share: 5% } }
  - { every: 7s..11s, for: 2s..3s, isolate: { node: any } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
