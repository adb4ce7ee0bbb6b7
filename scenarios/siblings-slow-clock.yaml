name: a slow clock loses no sibling
about: >
  A node with a slow clock writes siblings after tombstone GC has raised the watermark. Each new dot must be lifted above the
  watermark, because other replicas would take a lower one for a sibling that was deleted and purged.
seed: 3
cluster: { nodes: 5, replication: 3, partitions: 16, buggify: true, gc_grace: 4s }
network: { latency: { median: 1ms, p99: 5ms } }
clocks: [{ node: n1, skew: -20s }]
workload:
  clients: 10
  duration: 60s
  rate: 150/s
  target: carts
  keys: { count: 500, distribution: uniform }
  mix: { read: 30, write: 40, delete: 30 }
expect: { lost_writes: 0, stale_reads: 0 }
