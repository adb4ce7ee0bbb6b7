name: five nodes that each reach a different majority never disagree
about: >-
  Every node reaches a majority, but no two reach the same one. This is Jepsen's majorities ring, which misleads leader
  elections. Leaderless quorums only need to intersect, and two majorities of five always do, whatever each node's view
  of the others. No read may be stale, and since each node reaches two others, most keys are available everywhere.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 10
  duration: 20s
  rate: 200/s
  keys: { count: 24, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 4s, for: 10s, majorities_ring: {} }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
