name: a fast clock blocks no sibling key
about: >-
  n3 starts an hour ahead and coordinates sibling writes. It must give them the time of the majority: the other replicas refuse a row
  from the future, so every later write to that key would fail, even after the clock has been corrected.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
clocks: [{ node: n3, skew: 3600s }]
workload: { clients: 6, duration: 8s, target: carts, rate: 50/s, keys: { count: 8, distribution: uniform }, mix: { read: 40, write: 60 } }
faults:
  - { at: 4s, clock_step: { node: n3, by: -3600s } }
expect:
  lost_writes: 0
  availability: [{ during: 5s..8s, kind: write, is: ">= 95%" }]
