name: a clock that steps back before a restart hides no write
about: >-
  Clocks repeatedly step back by 400 ms, and processes are killed often. A node's hybrid logical clock is monotonic
  while the process runs, but its last timestamp is lost in a crash. The coordinator therefore reads its stored version
  of the row and assigns a higher timestamp. Each key has one replica, which coordinates its own writes, so nothing else
  can stop an older write with a higher timestamp from shadowing a new one.
seed: 7
cluster: { nodes: 3, replication: 1, partitions: 64, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
clocks:
  - { node: n1, skew: 400ms }
workload:
  clients: 6
  duration: 15s
  rate: 200/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  coordinators: owners
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 500ms..1s, until: 14s, clock_step: { node: any, by: -400ms } }
  - { every: 300ms..600ms, until: 14s, crash: { node: any, power: kept, down: 20ms..50ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 80%"
