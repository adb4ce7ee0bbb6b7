name: a disk copy from before the last start is recognised after a power loss
about: >-
  n1 restarts, acknowledges writes that n2 misses, and is then put back from a copy made before that restart. All nodes lose power,
  so only stored state shows that the copy must be rebuilt before it serves, such as the recorded incarnation.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
network: { latency: { median: 1ms, p99: 5ms } }
workload: { clients: 10, duration: 14s, rate: 100/s, keys: { count: 200, distribution: uniform }, mix: { read: 50, write: 50 } }
faults:
  - { at: 2s, crash: { node: n1, down: 100ms } }
  - { at: 4s, for: 8s, drop: { message: replica_hints, to: n2 } }
  - { at: 4s, for: 4s, drop: { message: replica_put, to: n2 } }
  - { at: 7800ms, crash: { node: all, down: 100ms } }
  - { at: 8s, restore_backup: { node: n1, taken: 1500ms, down: 100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
