name: a clock two seconds slow loses no write that closely follows another
about: >-
  A node with a slow clock timestamps its write 300 ms below one that was acknowledged 1.7 s earlier. The winning
  version is within the maximum clock offset of the node's clock, so the version alone does not reveal the skew. The
  replica's clock reading, sent in the same response, does.
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 64 }
clocks: [{ node: n4, skew: -2s }]
workload:
  clients: 4
  duration: 30s
  operations:
    - { at: 1s, client: c0, kind: write, key: k0, through: n1 }
    - { at: 2700ms, client: c3, kind: write, key: k0, through: n4 }
    - { at: 4s, client: c1, kind: read, key: k0, through: n1 }
    - { at: 20s, client: c0, kind: write, key: k0, through: n1 }
    - { at: 21700ms, client: c3, kind: write, key: k0, through: n4 }
    - { at: 23s, client: c1, kind: read, key: k0, through: n1 }
expect: { lost_writes: 0, stale_reads: 0 }
at_least: { read: 1, write: 1 }
