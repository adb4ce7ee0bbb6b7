name: a keyspace is usable through every node as soon as it is created
about: >-
  Clients write to a keyspace as soon as it is created, through nodes that do not know it yet, while metadata leaders
  lose power and epochs change. A node looks up an unknown name in the metadata group instead of rejecting it, and a
  name resolves to the same keys everywhere, so no write is lost and no read is stale. Cassandra let two nodes create
  one table with two ids, and rows went to the losing one (CASSANDRA-9424, -10699).
cluster: { nodes: 5, replication: 3 }
workload:
  clients: 6
  duration: 12s
  target: keyspace
  keys: { count: 8 }
  mix: { read: 50, write: 50 }
  consistency: { read: quorum, write: quorum, delete: quorum }
faults:
  - { every: 2s..4s, for: 500ms..1s, metadata: crash_leader }
  - { every: 1s..3s, for: 500ms, metadata: new_epoch }
expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }
