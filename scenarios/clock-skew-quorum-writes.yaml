name: quorum writes are linearizable whatever the clocks say
about: >-
  The clocks are 400 ms apart, and clients use coordinators that do not hold the key. Each write first asks a majority for its
  highest timestamp, so it supersedes every earlier one. A restart loses what a node knew in memory, and a clock steps back.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128, max_clock_offset: 500ms }
network: { latency: { median: 1ms, p99: 5ms } }
clocks:
  - { node: n1, skew: -200ms }
  - { node: n2, skew: 200ms }
  - { node: n3, skew: -200ms }
  - { node: n4, skew: 200ms }
workload:
  clients: 10
  duration: 6s
  rate: 400/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 45, write: 45, delete: 10 }
  coordinators: outsiders
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 2s, crash: { node: n2, power: lost, down: 100ms } }
  - { at: 4s, clock_skew: { node: n4, by: -300ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
