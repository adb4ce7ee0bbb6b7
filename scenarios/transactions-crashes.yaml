name: transactions stay atomic while their coordinators crash
about: >-
  Clients run transactions over two keyspaces while one node after another loses power, so coordinators die between
  any two steps. Other requests and the replicas of the record abort or complete what is left. No transfer is applied
  in part or twice, all replies fit one order, and a change feed has every change once.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8, timeout: 500ms }
network: { latency: { median: 2ms, p99: 10ms } }
models: [transactions]
workload:
  clients: 2
  duration: 8s
  rate: 80/s
  keys: { count: 8, distribution: uniform }
  target: registers
faults:
  - { every: 400ms..900ms, until: 7s, crash: { node: any, power: lost, down: 50ms..300ms } }
expect:
  lost_writes: 0
  linearizable: true
  converged: true
