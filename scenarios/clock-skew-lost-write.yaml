name: skewed clocks drop an acknowledged write in a keyspace that they order
about: >-
  This keyspace has `order: clock`, which saves each write a round trip. Two clocks are 400 ms apart, within the maximum clock
  offset. An acknowledged write timestamped by the slow clock loses to an earlier one timestamped by the fast clock. Clients use
  coordinators that do not hold the key, because a replica would timestamp above the newest version that it has seen. With the
  default, `order: quorum`, the same run is linearizable.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128, max_clock_offset: 500ms, order: clock }
network: { latency: { median: 1ms, p99: 5ms } }
clocks:
  - { node: n1, skew: -200ms }
  - { node: n2, skew: 200ms }
  - { node: n3, skew: -200ms }
  - { node: n4, skew: 200ms }
workload:
  target: keyspace
  clients: 10
  duration: 10s
  rate: 400/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 50, write: 50 }
  coordinators: outsiders
  consistency: { read: quorum, write: quorum }
expect:
  lost_final_writes: ">= 1"
  lost_writes: ">= 1"
  stale_reads: ">= 1"
  linearizable: false
  converged: true
