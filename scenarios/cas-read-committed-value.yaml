name: a linearizable read returns only a committed value
about: >-
  One of three disks is slow, so a new value is briefly on only one or two replicas. A read returns it only if a
  majority accepted it under one ballot of the current epoch, or after getting it accepted. No later read may miss a
  value that a client has seen, even while epochs change and leaders crash.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
network: { latency: { median: 1ms, p99: 20ms }, loss: 2% }
disk: { nodes: [{ node: n3, latency: { median: 20ms, p99: 40ms } }] }
workload:
  clients: 12
  duration: 15s
  rate: 150/s
  keys: { count: 10, distribution: uniform }
  target: registers
  mix: { read: 70, write: 30, delete: 0 }
faults:
  - { every: 500ms..2s, for: 100ms..400ms, metadata: new_epoch }
  - { every: 2s..4s, for: 200ms..1s, isolate: { node: any } }
  - { every: 3s..5s, crash: { node: any, power: lost, down: 200ms..1s } }
expect: { lost_writes: 0, stale_reads: 0, monotonic_reads: 0, linearizable: true, converged: true }
