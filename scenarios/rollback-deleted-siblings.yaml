name: an old disk copy resurrects no deleted sibling
about: >
  A node returns with an old copy of its disk, which holds siblings that were deleted and purged since. The rebuild must drop
  local siblings below the GC watermark that its sources lack, or repair would spread them again.
seed: 3
cluster: { nodes: 3, replication: 3, partitions: 4, buggify: true, gc_grace: 4s }
network: { latency: { median: 200us, p99: 500us } }
workload: { clients: 6, duration: 70s, rate: 100/s, target: carts, keys: { count: 900, distribution: uniform }, mix: { read: 40, write: 20, delete: 40 } }
faults:
  - { at: 21s, crash: { node: n1, down: 100ms } }
  - { at: 60s, restore_backup: { node: n1, taken: 20s, down: 100ms } }
expect: { lost_writes: 0, resurrections: 0 }
