name: writes with timestamps far in the future are rejected
about: >-
  One node's clock is three seconds ahead. Under last-write-wins its writes would shadow the others' acknowledged writes
  for three seconds. A replica therefore rejects a new write whose timestamp is ahead of its own clock by more than the
  maximum clock offset, and a rejection does not count towards the quorum. The node cannot write but still reads, and
  the others are unaffected. Clients use coordinators that do not hold the key, because a node trusts its own clock.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128, max_clock_offset: 500ms }
network: { latency: { median: 1ms, p99: 10ms } }
clocks:
  - { node: n5, skew: 3s }
workload:
  clients: 10
  duration: 15s
  rate: 200/s
  keys: { count: 24, distribution: uniform }
  mix: { read: 45, write: 45, delete: 10 }
  coordinators: outsiders
  consistency: { read: quorum, write: quorum }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability:
    - { kind: write, through: [n5], is: "<= 0%" }
    - { kind: read, through: [n5], is: ">= 99%" }
    - { through: [n1, n2, n3, n4], is: ">= 99%" }
  converged: true
