name: a delayed duplicate never applies a rejected change
about: >-
  Clients change settings while metadata leadership keeps changing and the network duplicates many messages, some with a
  long delay. A node that rejected the first copy of a request as a non-leader may be leader when the second arrives. It
  must not apply it, because the client was already told that nothing changed.
seed: 1
cluster: { nodes: 2, replication: 2, partitions: 2, timeout: 500ms, buggify: true }
network: { latency: { median: 5ms, p99: 500ms }, duplicate: 50% }
workload:
  clients: 16
  duration: 10s
  rate: 60/s
  timeout: 1s
  target: settings
  keys: { count: 500, distribution: uniform }
  mix: { read: 40, write: 60 }
faults:
  - { every: 1s..3s, crash: { node: any, power: kept, down: 10ms..100ms } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
