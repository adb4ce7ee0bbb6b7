name: a slow node does no more harm than a dead one
about: >-
  Everything that n3 sends arrives 400 ms late. It answers every probe, so the failure detector keeps it, but the
  linearizable writes that it proposes time out: a grey failure. The other nodes compare it with each other and take
  its roles. Their clients must then do as well as in the same run with n3 cut off.
seed: 1
cluster: { nodes: 3, partitions: 8 }
operator: { backups: false }
workload:
  clients: 9
  duration: 10s
  rate: 60/s
  target: registers
  keys: { count: 64, distribution: uniform }
  mix: { read: 30, write: 70 }
faults:
  - { at: 1s, slow_link: { from: [n3], to: [n1, n2], latency: 400ms } }
expect:
  linearizable: true
  grey_failure: 5s
