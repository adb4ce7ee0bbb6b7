name: a backup begins over a lossy link
about: >-
  The client reads the topology in many pages, and a tenth of its requests get no reply.
seed: 3
cluster: { nodes: 5, replication: 3 }
network: { latency: { median: 2ms, p99: 30ms }, loss: 5%, duplicate: 5% }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { at: 5s, for: 15s, flapping: { groups: [[n1], [n2, n3, n4, n5]], cut: 100ms..400ms, whole: 100ms..400ms } }
  - { at: 8s, for: 10s, partition_one_way: { from: [n2], to: [n1, n3, n4, n5] } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 70%"
  converged: true
at_least: { delete: 10 }
