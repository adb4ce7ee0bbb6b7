name: a node whose clock is ten seconds slow loses no acknowledged write
about: >-
  A slow clock timestamps a write below one acknowledged long before, and every replica reports the new write as
  superseded. That counts as success for concurrent writes, but would lose the write here. The coordinator detects this
  from the response: the winning timestamp is ahead of its own clock. Its first write, and the first after ten idle
  seconds, are timestamped before it has a sample of any other clock.
seed: 1
cluster: { nodes: 4, replication: 3, partitions: 64 }
clocks: [{ node: n4, skew: -10s }]
workload:
  clients: 4
  duration: 40s
  operations:
    - { at: 1s, client: c0, kind: write, key: k0, through: n1 }
    - { at: 2s, client: c3, kind: write, key: k0, through: n4 }
    - { at: 3s, client: c3, kind: write, key: k0, through: n4 }
    - { at: 4s, client: c1, kind: read, key: k0, through: n1 }
    - { at: 20s, client: c0, kind: write, key: k0, through: n1 }
    - { at: 21s, client: c3, kind: write, key: k0, through: n4 }
    - { at: 22s, client: c1, kind: read, key: k0, through: n1 }
    - { at: 35s, client: c0, kind: write, key: k0, through: n1 }
    - { at: 36s, client: c3, kind: write, key: k0, through: n4 }
    - { at: 37s, client: c1, kind: read, key: k0, through: n1 }
expect: { lost_writes: 0, stale_reads: 0 }
at_least: { read: 1, write: 1 }
