name: bit rot is healed before another disk is lost
about: >-
  Table blocks are corrupted on one node and later on a second, and then the third loses its disk. Its rebuild needs
  every row of both other replicas, so it finishes only if they have detected and repaired their corrupt blocks by then.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 6
  duration: 40s
  rate: 60/s
  keys: { count: 1000, distribution: uniform }
  mix: { read: 50, write: 50 }
faults:
  - { at: 10s, bit_rot: { node: n1, file: table, bytes: 3 } }
  - { at: 22s, bit_rot: { node: n2, file: table, bytes: 3 } }
  - { at: 38s, wipe: { node: n3, down: 500ms } }
expect: { lost_writes: 0, stale_reads: 0, converged: true }
