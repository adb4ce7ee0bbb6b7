name: correcting clocks that started ahead blocks no write
about: >-
  All nodes start five minutes ahead, so their rows have timestamps from the future. Then the clocks are corrected, and later all nodes
  lose power. Their time must not step back, not even across the restart, or those keys could not be written for five minutes.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 4 }
clocks: [{ node: n1, skew: 300s }, { node: n2, skew: 300s }, { node: n3, skew: 300s }]
workload: { clients: 6, duration: 22s, rate: 50/s, keys: { count: 20, distribution: uniform }, mix: { read: 30, write: 70 } }
faults:
  - { at: 3s, clock_step: { node: n1, by: -300s } }
  - { at: 3500ms, clock_step: { node: n2, by: -300s } }
  - { at: 4s, clock_step: { node: n3, by: -300s } }
  - { at: 8s, crash: { node: all, down: 500ms } }
expect:
  availability: [{ during: 1s..8s, kind: write, is: ">= 95%" }, { during: 16s..22s, kind: write, is: ">= 95%" }]
