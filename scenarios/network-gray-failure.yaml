name: a node that is slow in every respect does not slow the others' quorums
about: >-
  One node answers pings and is never marked down, but its disk, network and CPU are thirty times slower. Gray failures
  (Huang et al., HotOS 2017) do more harm than crashes, because they slow every caller that waits. A quorum need not
  wait: the two fast replicas answer, and p99 latency through the fast nodes is unaffected. Clients of the slow node get
  slow but correct results.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 4ms } }
workload:
  clients: 9
  duration: 20s
  rate: 150/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 60, write: 40 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 5s, for: 10s, slow_node: { node: n3, by: 30 } }
expect:
  stale_reads: 0
  linearizable: true
  latency:
    - { kind: read, percentile: p99, through: [n1, n2], during: 5s..15s, is: "<= 40ms" }
    - { kind: write, percentile: p99, through: [n1, n2], during: 5s..15s, is: "<= 40ms" }
  availability: [{ through: [n1, n2], is: ">= 99%" }]
  converged: true
