name: five replicas on seven nodes survive two crashes at a time
about: >-
  Three replicas tolerate one failure; surviving a crash during maintenance takes five. Here any two of seven nodes are
  repeatedly down at once, and every key still has three of its five replicas. The cost is latency: a quorum waits for
  the third fastest of five.
seed: 7
cluster: { nodes: 7, replication: 5, partitions: 128, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 1ms, p99: 5ms }, survival: random }
workload:
  clients: 14
  duration: 25s
  rate: 200/s
  keys: { count: 64, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 4s, crash: { node: n1, power: lost, down: 3s } }
  - { at: 5s, crash: { node: n2, power: lost, down: 3s } }
  - { at: 11s, crash: { node: n4, power: lost, down: 3s } }
  - { at: 11s, crash: { node: n7, power: lost, down: 3s } }
  - { at: 17s, crash: { node: n3, power: lost, down: 3s } }
  - { at: 18s, crash: { node: n6, power: lost, down: 3s } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 75%"
  converged: true
