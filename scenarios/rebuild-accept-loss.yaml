name: accepting the loss of one keyspace keeps the others
about: >-
  n3 loses its disk, which held the only replica of a cold keyspace, and the operator runs `accept-loss`. The registers have three
  replicas, and n2 missed their writes. When n1 is cut off, n2 and n3 are a quorum: n3 must have copied the registers all the same.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
keyspaces: [{ kind: lww, replication: 1 }]
operator: { accepts_loss: true }
workload: { clients: 3, duration: 14s, rate: 60/s, target: registers, keys: { count: 200, distribution: uniform } }
faults:
  - { at: 1ms, drop: { message: replica_hints } }
  - { at: 500ms, for: 3s, isolate: { node: n2 } }
  - { at: 3500ms, wipe: { node: n3, down: 100ms } }
  - { at: 9s, for: 4s, isolate: { node: n1 } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
at_least: { read: 50, write: 50 }
