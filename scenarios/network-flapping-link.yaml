name: a partition that comes and goes every second loses no write
about: >-
  A loose cable or a flapping route causes partitions that heal before the system reacts and return while it recovers.
  Each side repeatedly receives only some of the other's writes. Operations that span a partition must be counted
  correctly, and a system that changed membership at every flap would make no progress.
seed: 7
cluster: { nodes: 5, replication: 3, partitions: 128 }
network: { latency: { median: 1ms, p99: 10ms } }
workload:
  clients: 15
  duration: 25s
  rate: 200/s
  keys: { count: 16, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: quorum, write: quorum }
faults:
  - { every: 1s..2s, until: 23s, for: 300ms..900ms, partition: [[n1, n2], [n3, n4, n5]] }
expect:
  lost_writes: 0
  stale_reads: 0
  monotonic_reads: 0
  read_your_writes: 0
  linearizable: true
  availability: ">= 60%"
  converged: true
