name: hot keys stay linearizable while their partitions move
about: >-
  Many clients read and write three hot keys whose partitions move constantly. A write that meets a newer placement is
  retried there with its original version. Otherwise the retry could overwrite the write of a client that had already
  read and replaced the first attempt.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8, buggify: true }
network: { latency: { median: 2ms, p99: 60ms } }
workload:
  clients: 24
  duration: 20s
  rate: 400/s
  keys: { count: 3, distribution: uniform }
  mix: { read: 50, write: 50 }
faults:
  - { every: 100ms..300ms, for: 20ms..90ms, metadata: new_epoch }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
