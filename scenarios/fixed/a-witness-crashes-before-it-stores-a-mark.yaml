name: a witness that crashes half a second after a write still detects a snapshot without it
about: >-
  n2 is cut off, so only n1 and n3 have the last writes. n3 returns to a snapshot from just before them, and n1 is killed
  half a second later. Witnesses stored their marks once a second, so n1 had forgotten them, and n3 formed a stale quorum
  with n2.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 6
  duration: 14s
  rate: 200/s
  keys: { count: 100, distribution: uniform }
  mix: { read: 70, write: 30 }
faults:
  - { at: 2s, for: 4900ms, isolate: { node: n2 } }
  - { at: 6800ms, for: 6s, partition: [[n1], [n2]] }
  - { at: 6400ms, restore_backup: { node: n3, taken: 6250ms, down: 2s } }
  - { at: 6850ms, crash: { node: n1, power: kept, down: 1s } }
expect: { lost_writes: 0, stale_reads: 0 }
