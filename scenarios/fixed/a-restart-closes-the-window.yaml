name: a restart is not an overload
about: >-
  Requests wait until the disk of a restarted node is confirmed. That must not close its admission windows, which left half of them failing.
seed: 10
cluster: { nodes: 3, replication: 1, partitions: 64, durability: always }
network: { latency: { median: 1ms, p99: 10ms } }
disk: { latency: { median: 20ms, p99: 60ms }, survival: random }
workload:
  clients: 8
  duration: 20s
  rate: 350/s
  keys: { count: 32, distribution: uniform }
  mix: { read: 30, write: 65, delete: 5 }
  value_bytes: 16..2000
  coordinators: owners
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 500ms..1s, until: 19s, crash: { node: any, power: lost, down: 100ms..700ms } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 55%"
at_least: { torn_tails: 1 }
