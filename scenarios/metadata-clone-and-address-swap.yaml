name: a cloned node and swapped addresses disturb no quorum
about: >-
  A snapshot of one node is started beside the original, and two nodes restart at each other's addresses. An address is not an
  identity: the members must ignore the copy, find the two that moved, and serve requests again without losing a write.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8 }
operator: { clone: true, swap_addresses: true, backups: false }
workload: { clients: 5, duration: 24s, target: registers, rate: 40/s, keys: { count: 50, distribution: uniform }, mix: { read: 40, write: 60 } }
expect: { lost_writes: 0, linearizable: true, recovers_within: 4s, availability: [{ during: 18s..24s, kind: read, is: ">= 95%" }] }
