name: requests without a consistency level use their keyspace's
about: >-
  Clients specify no consistency level. Their keyspace defaults to reads at one and writes at all, so any replica has
  the latest write, and it is altered repeatedly but never to weaker levels. Such reads would miss writes made at any
  level other than the keyspace's. After the run, every node must apply the latest settings.
cluster: { nodes: 5, replication: 3 }
workload:
  clients: 6
  duration: 12s
  target: defaults
  keys: { count: 12 }
  mix: { read: 50, write: 45, delete: 5 }
  consistency: { read: one, write: all }
faults:
  - { every: 2s..4s, for: 300ms..800ms, metadata: crash_leader }
  - { every: 3s..5s, for: 300ms..800ms, isolate: { node: any } }
expect: { lost_writes: 0, stale_reads: 0, resurrections: 0, converged: true }
at_least: { read: 100, write: 50, delete: 1 }
