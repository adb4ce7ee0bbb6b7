name: a cluster of five at quorum withstands a crash and a partition with every check on
about: >-
  The baseline scenario, also used to benchmark the simulator: twelve thousand operations in one minute on five nodes
  with three replicas, with one power loss, one partition and every check. Read it before you write your own scenario,
  because it uses each section once.
seed: 42
cluster: { nodes: 5, replication: 3, partitions: 128, durability: always }
network: { latency: { median: 1ms, p99: 10ms }, loss: 0.1%, duplicate: 0.1% }
disk: { latency: { median: 80us, p99: 2ms } }
workload:
  clients: 6
  duration: 60s
  rate: 200/s
  keys: { count: 100, distribution: { zipf: 0.99 } }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { at: 12s, crash: { node: any, power: lost, down: 2s..4s } }
  - { at: 30s, for: 10s, partition: [[n1, n2], [n3, n4, n5]] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 80%"
  latency: { kind: read, percentile: p50, is: "<= 20ms" }
  converged: true
