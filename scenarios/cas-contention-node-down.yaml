name: competing proposers do not wait for a replica that is down
about: >-
  Clients compare-and-set one key through all nodes while one of three nodes is down. A preempted proposer can succeed
  only if both live replicas agree, so it must retry without waiting for the node that is down.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  target: registers
  clients: 12
  duration: 30s
  rate: 150/s
  keys: { count: 1, distribution: uniform }
  mix: { read: 40, write: 60 }
faults:
  - { at: 5s, crash: { node: n3, power: kept, down: 20s } }
expect:
  linearizable: true
  lost_writes: 0
  latency:
    - { kind: read, percentile: p99, during: 6s..24s, through: [n1, n2], is: "<= 150ms" }
    - { kind: write, percentile: p99, during: 6s..24s, through: [n1, n2], is: "<= 200ms" }
