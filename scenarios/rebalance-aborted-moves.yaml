name: aborted and reversed moves lose no write
about: >-
  Node weights are raised and then lowered while data is still streaming. Moves are abandoned halfway, and receiving
  nodes crash and return during the next move. One node joins, another is removed, and nodes shut down and restart at
  new addresses. A node that takes over a key must have the version that a majority of its replicas had.
seed: 1
cluster: { nodes: 5, replication: 3, partitions: 32, buggify: true }
workload: { target: keyspace, clients: 8, duration: 10s, rate: 100/s, keys: { count: 16 } }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
# The simulated operator runs only when no minimum of operations is required, because nodes may be down.
at_least: { read: 0, write: 0, delete: 0 }
