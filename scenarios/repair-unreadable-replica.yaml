name: repair does not report an unreadable replica as in sync
about: >-
  Blocks are corrupted on one disk, and its node misses writes meanwhile. If part of a partition is unreadable, repair
  cannot compare the replicas and must not report them as equal. An operator might remove a disk on the strength of such
  a report.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8, memtable_bytes: 8192 }
disk: { latency: { median: 80us, p99: 1ms } }
workload:
  clients: 8
  duration: 30s
  rate: 200/s
  keys: { count: 1500, distribution: uniform }
  mix: { read: 5, write: 95 }
faults:
  - { at: 15s, bit_rot: { node: n2, file: table, bytes: 12 } }
  - { at: 20s, for: 9s, isolate: { node: n2 } }
expect: { lost_writes: 0, stale_reads: 0 }
