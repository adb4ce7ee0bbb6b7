name: quorums intersect when only one node reaches both halves
about: >-
  n3 reaches every node, while n1 and n2 are partitioned from n4 and n5. Each half plus the bridge is three of five, so
  both halves keep serving, and their quorums intersect at n3. The history must stay linearizable: a write acknowledged
  in one half is found on n3 by the other half's next quorum. Leader elections have livelocked on this topology;
  leaderless quorums should be unaffected.
seed: 7
cluster: { nodes: 5, replication: 5, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 15
  duration: 20s
  rate: 200/s
  keys: { count: 12, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 5s, for: 10s, partition: [[n1, n2], [n4, n5]] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability:
    - { during: 5s..15s, is: ">= 95%" }
  converged: true
