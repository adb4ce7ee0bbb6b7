name: a read at all writes back a version that only one replica has
about: >-
  A write reaches only its coordinator and times out. A scan at `all` may return it only once a majority has it, although write-backs are
  slow. Otherwise a quorum read of the other two replicas would go back in time.
seed: 1
cluster: { nodes: 3, replication: 3, partitions: 8 }
network: { links: [{ from: [n1], to: [n2, n3], latency: 50ms }] }
workload:
  clients: 3
  duration: 4s
  read_all_one_in: 2
  read_by: scan
  operations:
    - { at: 500ms, client: c2, kind: write, key: k0, through: n1 }
    - { at: 1100ms, client: c2, kind: write, key: k0, through: n1 }
    - { at: 1300ms, client: c0, kind: read, key: k0, through: n1 }
    - { at: 1500ms, client: c1, kind: read, key: k0, through: n2 }
faults:
  - { at: 1s, drop: { message: replica_put, from: n1 } }
  - { at: 1s, delay: { latency: 600ms, message: write_back } }
expect: { linearizable: true }
at_least: { read: 2, write: 1 }
