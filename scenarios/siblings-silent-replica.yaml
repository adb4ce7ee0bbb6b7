name: sibling writes avoid a silent replica
about: >-
  A write to a sibling keyspace starts on one replica, and cannot be retried on another. The failure detector takes seconds to mark a
  crashed node as down, so a coordinator must notice sooner that the other replicas reply and this one does not.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 8, timeout: 500ms }
workload: { target: carts, clients: 10, duration: 8s, rate: 100/s, keys: { count: 64, distribution: uniform } }
faults:
  - { at: 4s, crash: { node: n2, down: 3s } }
expect:
  lost_writes: 0
  availability: [{ kind: write, through: [n1, n3, n4, n5], during: 4.5s..6.5s, is: "100%" }]
