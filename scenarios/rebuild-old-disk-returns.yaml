name: a disk that returns before its replacement is rebuilt has missed no write
about: >-
  n1 starts with an empty disk while n3 is partitioned away, so the new disk cannot be rebuilt. A write stored by n1 and
  one other node meanwhile has only one valid copy, and must not be acknowledged. The old disk is then remounted and
  serves at once, because it was never superseded. Had the new disk counted, the old one and n3 would now form a quorum
  that missed writes.
seed: 2
cluster: { nodes: 5, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 20
  duration: 24s
  rate: 400/s
  keys: { count: 1500, distribution: uniform }
  mix: { read: 40, write: 60 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 4s, for: 8s, isolate: { node: n3 } }
  - { at: 5s, for: 6s, unmount: { node: n1 } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
