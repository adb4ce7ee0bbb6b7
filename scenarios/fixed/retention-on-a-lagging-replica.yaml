name: a replica that lags behind the metadata does not hide cells
about: >-
  n2 gets the metadata log late, but learns of each epoch from the coordinators. n3 misses some writes. After a family's retention is
  raised, a read from n2 and n3 lacks a cell if n2 still applies the former limits.
seed: 2
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: false }
models: [cells]
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  duration: 30s
  rate: 5/s
faults:
  - { at: 2s, for: 27s, drop: { to: n2, message: group_append } }
  - { at: 2s, for: 27s, drop: { from: n1, to: n3, message: replica_put } }
expect: { lost_writes: 0 }
at_least: { read: 1, write: 1 }
