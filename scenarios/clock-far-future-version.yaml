name: a node does not follow a version from the far future
about: >-
  One of three clocks is ten seconds ahead, and its node holds every key. Before it samples the other clocks it stores a
  few rows with future timestamps, and read repair spreads them. Overwriting such a key would need a timestamp ten
  seconds ahead too, so one fast clock would drag the whole cluster forward. Instead, a timestamp beyond the maximum
  clock offset is rejected as not applied: those few keys wait, and all other writes continue. Nothing more is
  guaranteed: a write that has not seen such a row is acknowledged and loses to it.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, max_clock_offset: 500ms }
network: { latency: { median: 1ms, p99: 5ms } }
clocks:
  - { node: n1, skew: 10s }
workload:
  clients: 6
  duration: 20s
  rate: 200/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 50, write: 50 }
  consistency: { read: quorum, write: quorum }
expect:
  availability:
    - { kind: write, through: [n2, n3], is: ">= 90%" }
    - { kind: read, is: ">= 99%" }
  converged: true
