name: replicas reject a node's first write if its clock is wrong
about: >-
  A write at `one` does not wait for a clock check, so a node's first write may have a timestamp far in the future or in the past. The
  replicas reject the former. They report the latter as superseded, which the coordinator must not count as stored. Both nodes
  restart in isolation, so that they have no samples of the other clocks.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 64, max_clock_offset: 500ms }
clocks: [{ node: n3, skew: 3s }, { node: n5, skew: -10s }]
workload:
  clients: 3
  duration: 6s
  consistency: { read: all, write: one }
  operations:
    - { at: 50ms, client: c0, kind: write, key: k0, through: n1 }
    - { at: 2s, client: c1, kind: write, key: k0, through: n5 }
    - { at: 3s, client: c2, kind: write, key: k0, through: n3 }
    - { at: 4s, client: c0, kind: read, key: k0, through: n1 }
faults:
  - { at: 100ms, crash: { node: n3, down: 1s } }
  - { at: 100ms, crash: { node: n5, down: 1s } }
  - { at: 0s, for: 1999ms, isolate: { node: n5 } }
  - { at: 0s, for: 2999ms, isolate: { node: n3 } }
expect:
  lost_writes: 0
  availability: [{ kind: write, through: [n3, n5], is: "<= 0%" }]
at_least: { read: 1, write: 1 }
