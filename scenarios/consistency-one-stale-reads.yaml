name: reads at one return stale values while two nodes of five are cut off
about: >-
  At ONE, a write and a read each involve a single replica, and since 1 + 1 is not more than 3 they need not intersect.
  During a partition each side keeps serving its own data, so clients read values that the other side overwrote long
  ago. In exchange, both sides stay available. See consistency-quorum-fresh-reads for the same
  partition at quorum.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128 }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 80us, p99: 2ms } }
workload:
  clients: 10
  duration: 20s
  rate: 200/s
  keys: { count: 16, distribution: { zipf: 0.99 } }
  mix: { read: 55, write: 45 }
  consistency: { read: one, write: one }
faults:
  - { at: 5s, for: 10s, partition: [[n1, n2], [n3, n4, n5]] }
expect:
  stale_reads: ">= 1"
  linearizable: false
  availability: ">= 80%"
  converged: true
