name: a leadership transfer under load loses no change
about: >-
  An operator transfers leadership to another voter every second, as before each restart in a rolling upgrade. The old
  leader accepts no new proposals until its successor has the whole log and has started its election. Requests that
  arrive meanwhile are retried and applied once. etcd served stale reads in this window until it rejected reads during a
  transfer.
seed: 15
cluster: { nodes: 3 }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 120/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { every: 1s..2s, for: 500ms, metadata: transfer_leader }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 85%"
  converged: true
at_least: { delete: 10 }
