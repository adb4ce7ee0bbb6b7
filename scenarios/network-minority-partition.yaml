name: a node cut off from a cluster of three refuses quorum operations
about: >-
  With three nodes and three replicas, an isolated node holds every key but cannot form a quorum. It cannot know whether
  the other two have accepted newer writes, so it must reject every quorum request: its availability is exactly zero,
  while the other two are unaffected. A node that answers here has counted itself twice.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 60
  duration: 20s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 5s, for: 10s, isolate: { node: n1 } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability:
    - { during: 5s..14s, through: [n1], is: "<= 0%" }
    - { during: 5s..14s, through: [n2, n3], is: ">= 95%" }
    - { is: ">= 60%" }
  converged: true
