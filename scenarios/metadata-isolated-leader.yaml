name: an isolated leader serves no read
about: >-
  The metadata leader is partitioned from all other nodes, but not from its clients. It does not yet know that the
  others have elected a new leader and continue to write. It must not serve reads from local state until a majority
  confirms its leadership (Ongaro, section 6.4). Jepsen found such stale reads in Consul, etcd 0.4 and MongoDB.
seed: 12
cluster: { nodes: 3 }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 3s..5s, for: 1s..2500ms, metadata: isolate_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 45%"
  converged: true
at_least: { delete: 10 }
