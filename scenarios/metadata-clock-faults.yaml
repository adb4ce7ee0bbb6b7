name: Raft stays safe when clocks drift, jump and freeze
about: >-
  Clocks drift, jump by seconds in both directions and freeze. Raft's safety does not depend on them: time only
  schedules retries. A leader with a clock-based lease would serve stale reads here, as TiDB and YugabyteDB did in
  Jepsen's clock skew tests.
seed: 19
cluster: { nodes: 3 }
clocks: [{ node: n1, skew: 3s, drift: 300ppm }, { node: n2, skew: -3s }]
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 3s..5s, for: 1s..2s, clock_strobe: { node: any, by: 4s, every: 50ms } }
  - { every: 4s..7s, for: 500ms..2s, freeze: { node: any } }
  - { every: 5s..9s, for: 1s..2s, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 40%"
  converged: true
at_least: { delete: 10 }
