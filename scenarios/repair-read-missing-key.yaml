name: a read repairs a replica that lacks the key
about: >-
  n3 misses the only write of a key, and gets no hint. A read at `all` finds the row on a majority, so it need not wait for a write-back.
  It must still repair n3, which then serves the row alone.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
workload:
  clients: 2
  duration: 3s
  consistency: { read: one, write: quorum }
  read_all_one_in: 2
  operations:
    - { at: 1s, client: c0, kind: write, key: k0, through: n1 }
    - { at: 1400ms, client: c0, kind: read, key: k0, through: n2 }
    - { at: 1500ms, client: c1, kind: read, key: k0, through: n2 }
    - { at: 2s, client: c0, kind: read, key: k0, through: n3 }
    - { at: 2s, client: c1, kind: read, key: k0, through: n3 }
faults:
  - { at: 900ms, drop: { from: n1, to: n3 } }
expect: { stale_reads: 0 }
at_least: { read: 3, write: 1 }
