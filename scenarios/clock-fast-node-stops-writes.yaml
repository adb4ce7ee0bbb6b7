name: a node whose clock is ahead of the majority stops coordinating writes
about: >-
  One of three clocks is 400 ms ahead, below the 500 ms at which replicas reject a timestamp, so each of its writes
  would shadow the others' writes for 400 ms. Every internode response therefore carries the sender's clock. A node that
  differs from most others by more than half the maximum clock offset immediately rejects writes as not applied, and
  keeps serving reads. Only writes made before it has sampled most other clocks get through.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64, max_clock_offset: 500ms }
network: { latency: { median: 1ms, p99: 5ms } }
clocks:
  - { node: n1, skew: 400ms }
workload:
  clients: 6
  duration: 20s
  rate: 200/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 50, write: 50 }
  consistency: { read: quorum, write: quorum }
expect:
  linearizable: true
  availability:
    - { kind: write, through: [n1], is: "<= 5%" }
    - { kind: write, through: [n2, n3], is: ">= 90%" }
    - { kind: read, is: ">= 99%" }
  converged: true
