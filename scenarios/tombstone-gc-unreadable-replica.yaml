name: tombstone GC waits for an unreadable replica
about: >-
  Keys are deleted while one node is partitioned away, its hints are lost, and some of its blocks are corrupted. The
  others purge tombstones only after every replica has confirmed that it has them. A replica that responds but cannot
  read the range has not confirmed. Otherwise its old values would be resurrected.
seed: 3
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true, gc_grace: 4s, memtable_bytes: 4096 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 10
  duration: 40s
  rate: 100/s
  keys: { count: 400, distribution: uniform }
  mix: { read: 30, write: 40, delete: 30 }
faults:
  - { at: 0s, for: 40s, drop: { message: replica_hints, to: n2 } }
  - { at: 0s, for: 30s, drop: { message: write_back, to: n2 } }
  - { every: 5s..8s, from: 4s, until: 25s, bit_rot: { node: n2, file: table, bytes: 8 } }
  - { every: 5s..8s, from: 3s, until: 25s, for: 2s..4s, isolate: { node: n2 } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0 }
