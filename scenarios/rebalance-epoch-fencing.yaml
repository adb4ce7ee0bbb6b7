name: an old epoch is fenced, and its coordinator catches up
about: >-
  Every request carries the placement epoch. The epoch changes every second or two, while nodes are partitioned and
  return with an old one. Replicas reject their requests and report the newer epoch; the coordinator fetches it from the
  rejecting replica and resumes without intervention. Cassandra's nodes routed by gossip and disagreed about ownership
  for minutes, which lost writes (CASSANDRA-15264 and related issues led to transactional metadata).
seed: 22
cluster: { nodes: 5, replication: 3 }
workload:
  clients: 8
  duration: 30s
  rate: 200/s
  keys: { count: 24, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 1s..2s, for: 500ms, metadata: new_epoch }
  - { every: 3s..5s, for: 500ms..2s, isolate: { node: any } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 70%"
  converged: true
