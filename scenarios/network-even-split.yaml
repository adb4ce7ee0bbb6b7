name: a cluster of four cut in halves refuses quorum operations on both sides
about: >-
  Two of four replicas are not a majority: two such halves need not intersect, and each could miss the other's writes. A
  quorum of four is therefore three. When the cluster splits in half, both sides reject requests, and resume when the
  partition heals. An even replication factor tolerates no more failures than the odd one below it, and rounding the
  quorum down causes split brain.
seed: 7
cluster: { nodes: 4, replication: 4, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 40
  duration: 20s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 50 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 6s, for: 6s, partition: [[n1, n2], [n3, n4]] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  linearizable: true
  availability:
    - { during: 6s..11s, is: "<= 0%" }
    - { is: ">= 60%" }
  converged: true
