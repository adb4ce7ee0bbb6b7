name: a partition that blocks one direction only leaves quorums intact
about: >-
  Firewalls and failing switches often block only one direction: n1 receives everything, but its own messages are
  dropped. It cannot coordinate requests. It still executes the requests of others, but its responses are lost, so it
  may hold writes that no coordinator counted. Every quorum must find every acknowledged write; unacknowledged writes
  are `unknown` and may appear later.
seed: 7
cluster: { nodes: 3, replication: 3, partitions: 64 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 6
  duration: 20s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 4s, for: 5s, partition_one_way: { from: [n1], to: [n2, n3] } }
  - { at: 12s, for: 5s, partition_one_way: { from: [n1, n3], to: [n2] } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability:
    - { through: [n2, n3], during: 4s..9s, is: ">= 95%" }
    - { is: ">= 60%" }
  converged: true
