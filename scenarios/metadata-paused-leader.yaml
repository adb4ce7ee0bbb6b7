name: a leader that resumes after a pause steps down
about: >-
  The leader's process pauses for seconds, as in a GC pause or a VM migration. It resumes with reads and writes in
  flight, still acting as leader. There are no leases, so safety does not depend on elapsed time: its next message is
  answered with a newer term. Such pauses recur in Jepsen's reports on lease-based systems.
seed: 13
cluster: { nodes: 3 }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 4s..6s, for: 1500ms..3s, metadata: pause_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 40%"
  converged: true
at_least: { delete: 10 }
