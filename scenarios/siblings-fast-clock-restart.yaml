name: a node that restarts with a fast clock blocks no sibling key
about: >-
  All nodes restart while n1 is five hours ahead, and writes reach n1 before it has compared its clock with any other. A quorum write
  must wait for that comparison. Otherwise n1 stores a row from the future, and the other replicas refuse every later write to its key.
seed: 2
cluster: { nodes: 3, replication: 3, partitions: 4 }
network: { latency: { median: 5ms, p99: 15ms } }
workload: { clients: 12, duration: 9s, target: carts, rate: 100/s, keys: { count: 8, distribution: uniform }, mix: { read: 20, write: 80 } }
faults:
  - { at: 1s, clock_step: { node: n1, by: 18000s } }
  - { at: 2s, crash: { node: all, power: lost, down: 100ms } }
  - { at: 2200ms, clock_step: { node: n1, by: -18000s } }
expect:
  lost_writes: 0
  availability: [{ during: 6s..9s, kind: write, is: ">= 95%" }]
