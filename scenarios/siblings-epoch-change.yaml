name: a sibling write that overlaps an epoch change gets one dot
about: >
  Slow disks make sibling updates span the epoch change that ends a rebuild. A replica that has applied an update must say so. A retry
  on the rebuilt replica would store the value twice, and the copy that a client has not read would survive its removal.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
network: { latency: { median: 1ms, p99: 5ms } }
disk: { latency: { median: 15ms, p99: 40ms } }
workload: { clients: 40, duration: 16s, rate: 300/s, target: carts, keys: { count: 300, distribution: uniform }, mix: { read: 5, write: 35, delete: 60 } }
faults:
  - { at: 2s, wipe: { node: n1, down: 20ms } }
  - { at: 6s, wipe: { node: n2, down: 20ms } }
  - { at: 10s, wipe: { node: n3, down: 20ms } }
expect: { lost_writes: 0, resurrections: 0 }
