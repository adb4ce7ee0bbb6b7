name: a write that is sent again is applied once
about: >-
  Forwarded writes and their replies are lost, or delayed beyond the coordinator's patience, so most writes have several
  attempts, on several proposers. Reads find each acknowledged increment once, and no patch that was declined.
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 8, buggify: true }
network: { latency: { median: 1ms, p99: 5ms } }
models: [counters]
workload:
  clients: 8
  duration: 15s
  rate: 100/s
  keys: { count: 3, distribution: uniform }
  target: registers
  mix: { read: 30, write: 50, delete: 20 }
faults:
  - { at: 1s, for: 13s, delay: { message: client_metadata, from: [n1, n2, n3, n4], latency: 250ms, share: 30% } }
  - { at: 1s, for: 13s, delay: { message: client_reply, to: [n1, n2, n3, n4], latency: 230ms, share: 30% } }
  - { at: 4s, for: 3s, delay: { message: client_metadata, from: [n1, n2, n3, n4], latency: 2s, share: 20% } }
  - { at: 8s, for: 3s, drop: { message: client_reply, to: [n1, n2, n3, n4], share: 20% } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
