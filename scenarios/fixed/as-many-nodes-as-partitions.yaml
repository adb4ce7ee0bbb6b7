name: a node is replaced in a cluster with as many nodes as partitions
about: >-
  One of four nodes dies, and a spare takes its address. While its partition moves, the placement has five nodes and
  four partitions.
seed: 153
cluster: { nodes: 4, replication: 3, partitions: 4, buggify: true, memtable_bytes: 16384 }
operator: { disasters: true, backups: false, reopens: true, chores: false }
workload: { clients: 2, duration: 1s, rate: 20/s, keys: { count: 4, distribution: uniform } }
expect: { lost_writes: 0 }
at_least: { read: 0, write: 0, delete: 0 }
