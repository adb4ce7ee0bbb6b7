name: a paused and isolated leader serves no stale read
about: >-
  The leader is paused while partitioned from the others, which elect a new leader and keep writing. It resumes, still
  partitioned, and by its own clock it heard from a majority a moment ago. A leader that trusts a lease now serves stale
  reads; one that first confirms with a majority does not answer. TiDB, YugabyteDB and others let leases outlive a
  pause; etcd 3 confirms.
seed: 23
cluster: { nodes: 3 }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 4, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 5s..7s, for: 4s..4900ms, metadata: strand_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  converged: true
at_least: { read: 50, write: 50, delete: 5 }
