name: a recreated keyspace has no data of the dropped one
about: >-
  Keyspaces are created, written, dropped during writes and recreated, while data is rebalanced, metadata leaders lose
  power, links fail and a disk is lost. Some nodes learn of a drop late and accept writes until then. The recreated
  keyspace must start empty on every node, and clients of another keyspace must be unaffected.
cluster: { nodes: 5, replication: 3, partitions: 32 }
workload:
  clients: 8
  duration: 20s
  target: defaults
  keys: { count: 60 }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 5s..7s, for: 3s..4s, metadata: rebalance }
  - { every: 3s..5s, until: 9s, for: 500ms..1s, metadata: crash_leader }
  - { every: 4s..7s, for: 500ms..2s, isolate: { node: any } }
  - { at: 11s, wipe: { node: n2, down: 500ms } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, linearizable: true, converged: true }
at_least: { read: 100, write: 100, delete: 10 }
