name: voter changes survive leader crashes
about: >-
  A node is drained, which changes the three voters of a four-node group: both the old and the new set must agree until
  the change commits (joint consensus, Ongaro, section 4.3). The drain is then cancelled, and the voters change back.
  Leaders lose power at any step. Naive single-server changes once elected two leaders in one term (Ongaro's 2015
  correction), and CockroachDB and etcd have both lost quorum during such changes.
seed: 14
cluster: { nodes: 4, replication: 3 }
disk: { latency: { median: 500us, p99: 5ms }, survival: random }
workload:
  target: settings
  clients: 6
  duration: 40s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 3s..5s, for: 1s..2s, metadata: drain }
  - { every: 4s..7s, for: 500ms..1500ms, metadata: crash_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 50%"
  converged: true
at_least: { delete: 10 }
