name: an item that was removed from a cart does not return
about: >-
  Clients add and remove cart items while nodes are partitioned in turn, drop messages and crash. Each client reads the
  cart and writes all of it back with its change. A stale replica may still have a removed item, so the merge must know
  that the removing client had seen it (Dynamo, SOSP 2007, 4.4: deleted items can resurface). Only a concurrent write
  that had not seen the removal may restore an item.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32, buggify: true }
network: { latency: { median: 1ms, p99: 10ms }, loss: 4%, duplicate: 1% }
workload:
  clients: 10
  duration: 20s
  rate: 60/s
  keys: { count: 12, distribution: uniform }
  target: carts
  mix: { read: 30, write: 40, delete: 30 }
faults:
  - { every: 1s..2s, for: 500ms..1s, isolate: { node: any } }
  - { every: 3s..5s, from: 8s, until: 18s, crash: { node: any, power: lost, down: 1s..2s } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, converged: true }
