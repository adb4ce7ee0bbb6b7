name: the metadata group rejects requests until its majority returns
about: >-
  Three of five nodes are down. The remaining two reject all reads and writes for as long as that lasts and report why,
  since a majority could be deciding elsewhere. When one of the three returns, the group resumes with every acknowledged
  write. MongoDB's first election protocol, like every system with forced failover, lost writes here.
seed: 17
cluster: { nodes: 5, replication: 3 }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { at: 8s, crash: { node: n1, power: lost, down: 8s } }
  - { at: 8s, crash: { node: n2, power: lost, down: 9s } }
  - { at: 8s, crash: { node: n3, power: kept, down: 10s } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: [{ during: 9s..13s, through: [n4, n5], is: "<= 0%" }, { during: 22s..30s, is: ">= 95%" }]
  converged: true
at_least: { delete: 10 }
