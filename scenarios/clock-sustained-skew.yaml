name: clocks that stay half a minute off lose no write
about: >-
  Of five clocks, one stays half a minute fast and another half a minute slow. Under last-write-wins the fast node's
  writes would always win and the slow node's always lose. Both detect their skew from most other nodes, even after idle
  periods, and refuse to timestamp quorum writes. Clients of the other three nodes are unaffected.
seed: 4
cluster: { nodes: 5, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
clocks:
  - { node: n1, skew: 30s }
  - { node: n2, skew: -30s }
workload:
  clients: 10
  duration: 3m
  rate: 30/s
  keys: { count: 60, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum, delete: quorum }
expect:
  lost_writes: 0
  stale_reads: 0
  resurrections: 0
  linearizable: true
  availability:
    - { kind: write, through: [n1, n2], is: "<= 1%" }
    - { kind: write, through: [n3, n4, n5], is: ">= 99%" }
    - { kind: read, is: ">= 99%" }
  converged: true
