name: a rebuild finishes while epochs change
about: >
  New placement epochs begin faster than a lost disk can be rebuilt. They leave its replica sets unchanged, so the rebuild must
  keep its progress; one that started again at every epoch would never end.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 16 }
network: { latency: { median: 1ms, p99: 5ms } }
workload:
  clients: 6
  duration: 60s
  rate: 200/s
  keys: { count: 2000, distribution: uniform }
  value_bytes: 2000..4000
  mix: { read: 50, write: 50 }
faults:
  - { at: 10s, wipe: { node: n3, down: 500ms } }
  - { at: 0s, for: 60s, capacity: { from: [n1, n2], to: [n3], bytes_per_second: 1000000 } }
  - { every: 3s..4s, for: 1s, from: 11s, until: 58s, metadata: new_epoch }
  - { at: 40s, for: 15s, isolate: { node: n1 } }
expect:
  availability: [{ during: 42s..55s, through: [n2, n3], is: ">= 80%" }]
