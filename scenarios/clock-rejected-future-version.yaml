name: a rejected future version does not advance the clock
about: >-
  A replica whose clock is ten seconds ahead stores its first write at `one`, and a read spreads that row. Another node must then refuse
  to overwrite the key, and must still accept writes to other keys. The replica restarts in isolation, so that it has no clock samples.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8, max_clock_offset: 500ms }
clocks: [{ node: n1, skew: 10s }]
workload:
  clients: 2
  duration: 6s
  consistency: { read: all, write: one }
  operations:
    - { at: 1s, client: c0, kind: write, key: k0, through: n1 }
    - { at: 2s, client: c1, kind: read, key: k0, through: n2 }
    - { at: 3s, client: c1, kind: write, key: k0, through: n2 }
    - { at: 4s, client: c1, kind: write, key: k1, through: n2 }
faults:
  - { at: 0s, for: 1100ms, isolate: { node: n1 } }
  - { at: 100ms, crash: { node: n1, down: 500ms } }
expect:
  availability: [{ kind: write, during: 2.5s..3.5s, is: "<= 0%" }, { kind: write, during: 3.5s..5s, is: "100%" }]
at_least: { read: 1, write: 2 }
