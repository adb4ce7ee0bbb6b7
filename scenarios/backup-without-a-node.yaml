name: a backup without a node restores what it claims to cover
about: >-
  While n3 is down the operator backs up with `--without n3`, and now and then a node of another cluster answers at a member's address.
  The restored cluster, in which n3 starts empty, must have every quorum write of keyspaces of all kinds.
seed: 2
cluster: { nodes: 3, replication: 3, partitions: 8 }
keyspaces: [{ kind: siblings }, { kind: linearizable }, { kind: document }, { kind: wide }]
operator: { backups: true, foreign_node: true }
workload: { clients: 3, duration: 14s, rate: 40/s, keys: { count: 64, distribution: uniform } }
faults:
  - { at: 4s, crash: { node: n3, down: 9s } }
expect: { lost_writes: 0 }
at_least: { read: 50, write: 50 }
