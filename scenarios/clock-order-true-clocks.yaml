name: a keyspace that clocks order is linearizable while they are right
about: >-
  With `order: clock` a write asks no replica for its timestamp, and these coordinators hold no copy of the key. Writes follow
  each other within a millisecond, so timestamps must be finer than that.
seed: 1
cluster: { nodes: 6, replication: 3, order: clock }
network: { latency: { median: 100us, p99: 300us } }
workload:
  target: keyspace
  clients: 8
  duration: 1s
  rate: 1000/s
  keys: { count: 2 }
  coordinators: outsiders
expect: { lost_writes: 0, stale_reads: 0, linearizable: true }
