name: a partition serves again within a second of losing its proposer
about: >-
  Each of three nodes proposes for a third of the partitions, and n1 loses power while the others are sending it writes.
  They probe it, give it up after a few hundred milliseconds and send the same writes to the next replica, which claims
  the partition. No request through them fails, and receipts keep every increment from applying twice.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 16, timeout: 1s }
network: { latency: { median: 1ms, p99: 5ms } }
models: [counters]
workload:
  clients: 9
  duration: 8s
  rate: 300/s
  keys: { count: 32, distribution: uniform }
  target: registers
  mix: { read: 30, write: 70, delete: 0 }
faults:
  - { at: 2s, crash: { node: n1, power: lost, down: 3s } }
expect:
  lost_writes: 0
  linearizable: true
  converged: true
  availability: [{ through: [n2, n3], is: ">= 100%" }]
at_least: { delete: 0 }
