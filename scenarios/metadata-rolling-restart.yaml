name: a rolling restart keeps every setting
about: >-
  Every node of the metadata group is restarted in turn, as for an upgrade, with and without a power loss. A majority is
  always up, so requests are always answered within the duration of an election.
seed: 21
cluster: { nodes: 3 }
workload:
  target: settings
  clients: 6
  duration: 30s
  rate: 60/s
  keys: { count: 8, distribution: uniform }
  mix: { read: 50, write: 45, delete: 5 }
faults:
  - { at: 5s, rolling_restart: { power: kept, down: 1s, between: 2s } }
  - { at: 16s, rolling_restart: { power: lost, down: 500ms, between: 2s } }
expect:
  lost_writes: 0
  stale_reads: 0
  linearizable: true
  availability: ">= 70%"
  converged: true
at_least: { delete: 10 }
