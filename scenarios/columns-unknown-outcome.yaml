name: a cell that was stored is not reported as rejected
about: >-
  After storing a cell, a replica reads the tombstones of its row. If that read fails, the write has an unknown outcome, because a
  later read returns the cell. Reporting it as not applied would make that read a phantom.
seed: 1
cluster: { nodes: 1, replication: 1, partitions: 1, memtable_bytes: 4096, memory_bytes: 262144 }
workload: { clients: 4, duration: 4s, rate: 200/s, target: cells, keys: { count: 8, distribution: uniform }, mix: { read: 30, write: 60, delete: 10 }, value_bytes: 500..4000 }
faults:
  - { at: 1s, for: 2s, short_read: { node: n1, file: table, share: 30% } }
expect: { lost_writes: 0, stale_reads: 0 }
at_least: { read: 20, write: 50, delete: 5 }
