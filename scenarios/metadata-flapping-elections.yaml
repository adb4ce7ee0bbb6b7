name: elections finish on a flapping, lossy network
about: >-
  A node is partitioned and reconnected several times a second, and a tenth of all messages are dropped, duplicated or
  delayed. A node that returned with a higher term would repeatedly depose a healthy leader. Candidates therefore use
  pre-vote, and a leader steps down if no majority responds. In 2020 a partly failed switch stopped etcd at Cloudflare
  for six hours in this way.
seed: 20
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
