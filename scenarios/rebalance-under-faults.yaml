name: a rebalance loses no write under crashes, partitions and disk loss
about: >-
  One of five nodes is repeatedly drained and rebalanced back, while the metadata leader crashes, links fail and a disk
  is lost. A partition changes owner only after the new replica has streamed every acknowledged write. Until then the
  old replicas serve reads, and each write needs a quorum of both sets. Cassandra sent reads to new owners of a range
  that had not received all earlier writes (CASSANDRA-19344).
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 12
  duration: 60s
  rate: 150/s
  keys: { count: 300, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 6s..8s, for: 4s..5s, metadata: rebalance }
  # A node that is down cannot be wiped, so no leader crashes just before 32 s.
  - { every: 7s..11s, until: 29s, for: 500ms..2s, metadata: crash_leader }
  - { every: 7s..11s, from: 29s, for: 500ms..2s, metadata: crash_leader }
  - { every: 5s..9s, for: 1s..3s, isolate: { node: any } }
  - { at: 32s, wipe: { node: n2, down: 500ms } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
