name: power lost on every node, one after the other, loses nothing
about: >-
  Each node loses power once, and restarts before the next one goes down. At most one replica of a key is down at a
  time, so a quorum is always available, and clients notice only the loss of their own coordinator. A node gets the
  writes that it missed from read repair and the final repair.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 2ms, p99: 10ms }, survival: random }
workload:
  clients: 10
  duration: 25s
  rate: 200/s
  keys: { count: 64, distribution: uniform }
  mix: { read: 45, write: 50, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 3s, crash: { node: n1, power: lost, down: 1s..2s } }
  - { at: 7s, crash: { node: n2, power: lost, down: 1s..2s } }
  - { at: 11s, crash: { node: n3, power: lost, down: 1s..2s } }
  - { at: 15s, crash: { node: n4, power: lost, down: 1s..2s } }
  - { at: 19s, crash: { node: n5, power: lost, down: 1s..2s } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 80%"
  converged: true
